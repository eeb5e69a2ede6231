/** The rule for the name of a bucket, which the SDK, the command line, requests and the configuration share. */
export const BUCKET_NAME = /^[A-Za-z0-9._-]{1,64}$/;
