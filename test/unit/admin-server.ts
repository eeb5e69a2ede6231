/** A gRPC server with some methods of AdminService, which ends with the test. */
import { promisify } from "node:util";
import {
  Server,
  ServerCredentials,
  type ServerOptions,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import { type AdminClient, connectAdmin } from "../../src/client/index.js";
import { adminService } from "../../src/wire/index.js";

/** Resolves to the address. */
export async function serveAdmin(
  handlers: UntypedServiceImplementation,
  options?: ServerOptions,
): Promise<string> {
  const server = new Server(options);
  server.addService(adminService, handlers);
  onTestFinished(() => server.forceShutdown());
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  return `127.0.0.1:${port}`;
}

/** Resolves to a client of such a server. */
export async function adminOf(
  handlers: UntypedServiceImplementation,
  options?: ServerOptions,
): Promise<AdminClient> {
  const client = connectAdmin(await serveAdmin(handlers, options));
  onTestFinished(() => client.close());
  return client;
}
