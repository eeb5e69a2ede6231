/** The token of the client's session. Each request has it read and renewed by the code with which a server does that. */
import { clusterFingerprint, encodeSession } from "../../../src/codec/index.js";
import type { NodeApi } from "../../../src/node/index.js";
import type { Operation, OperationOptions, Outcome } from "../../../src/replication/index.js";
import { CallSession } from "../../../src/server/requests/call-session.js";

export class Session {
  #token: Buffer;

  constructor(clusterId: string) {
    this.#token = encodeSession(new Map(), clusterFingerprint(clusterId));
  }

  execute(
    api: NodeApi,
    operation: Operation,
    options: OperationOptions,
    done: (outcome: Outcome) => void,
  ): void {
    const call = CallSession.of(this.#token, "options", { layout: api.layout, present: api });
    if (!(call instanceof CallSession)) throw new Error(`the token is refused: ${call?.message}`);
    api.execute(operation, call.optionsFor(operation, options), (outcome) => {
      call.saw(operation, outcome);
      // A call that fails adds nothing to the session (consistency.md, "Sessions").
      if (outcome.kind !== "failed") this.#token = call.token;
      done(outcome);
    });
  }
}
