/** Recognizes the admin port of a node. If a node tries to join there, gRPC reports only "Protocol error". */
import { request } from "node:http";
import { targetOf } from "../../wire/index.js";

const ANSWER_MS = 1_000;

/** Whether the address answers the health check in plain HTTP/1, which no peer port does. Never rejects. */
export function answersHealthCheck(address: string): Promise<boolean> {
  return new Promise((done) => {
    const signal = AbortSignal.timeout(ANSWER_MS);
    const asking = request({ ...targetOf(address), path: "/livez", method: "HEAD", agent: false, signal });
    asking
      .once("response", ({ statusCode }) => {
        // A proxy whose server is away answers with an error.
        done(statusCode === 200);
        asking.destroy();
      })
      .on("error", () => done(false))
      .end();
  });
}
