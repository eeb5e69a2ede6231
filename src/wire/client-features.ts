/**
 * The fields of requests that a node of the first release ignores, each with the level from which nodes know it. A node tells its
 * highest level in `GetLayoutResponse`. A new field that must not be ignored takes the next level.
 */
export const CLIENT_FEATURES = { order: 1, share: 1 } as const;
export const CLIENT_FEATURE_LEVEL = Math.max(...Object.values(CLIENT_FEATURES));

export type ClientFeature = keyof typeof CLIENT_FEATURES;
