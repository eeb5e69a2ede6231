/**
 * The protos of KvService and AdminService with their comments, and those of gRPC's health service and of ErrorInfo. Each is an encoded
 * google.protobuf.FileDescriptorProto, which is what gRPC's reflection answers with. Loaded when asked for, because few servers need it.
 */
export async function describedFiles(): Promise<readonly Buffer[]> {
  const { fileDescriptors } = await import("./generated/file-descriptors.js");
  return fileDescriptors.map((file) => Buffer.from(file, "base64"));
}
