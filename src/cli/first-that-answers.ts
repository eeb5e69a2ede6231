/** Chooses the node for a command that any node can answer. The command itself is sent once, because it may change something. */
import { AtollError } from "../client/index.js";

/** A node in another region needs several round trips for TLS, and then checks a password. */
const PATIENCE_MS = 2_000;

/**
 * The first endpoint whose node answers, or else the first one, which then says what is wrong. This passes over a node that hangs, and
 * over one whose certificate is refused. Rejects if a node does not know who asks, so that a wrong password is tried only once.
 * A node that is cut off may not know new credentials, so its refusal counts only if no other node answers.
 *
 * @param ask makes a call that changes nothing
 */
export async function firstThatAnswers(
  endpoints: readonly string[],
  ask: (endpoint: string, timeoutMs: number) => Promise<unknown>,
): Promise<string> {
  const [first = ""] = endpoints;
  if (endpoints.length < 2) return first;
  let refusal: AtollError | undefined;
  for (const endpoint of endpoints) {
    try {
      await ask(endpoint, PATIENCE_MS);
      return endpoint;
    } catch (error) {
      if (!(error instanceof AtollError)) throw error;
      if (error.metadata.users === "unconfirmed") refusal ??= error;
      else if (error.code === "UNAUTHENTICATED") throw error;
      // The rights for the command may be others than those for this call.
      if (error.code === "PERMISSION_DENIED") return endpoint;
    }
  }
  if (refusal !== undefined) throw refusal;
  return first;
}
