/** Chooses the node for a command that any node can answer. The command itself is sent once, because it may change something. */
import { AtollError, type NodeState } from "../client/index.js";
import { hostOfAddress, hostsInTurn } from "../topology/index.js";

/** A node in another region needs several round trips for TLS, and then checks a password. */
const PATIENCE_MS = 2_000;

/**
 * The first endpoint whose node answers, or else the first one, which then says what is wrong. This passes over a node that hangs, and
 * over one whose certificate is refused. Rejects if a node does not know who asks, so that a wrong password is tried only once.
 * A node that is cut off may not know new credentials or rights, so its refusal counts only if no other node answers.
 * A node that recovers or drains refuses most commands, so it is taken only if no other node would take this one.
 * One endpoint of each host is asked before a second one of any.
 *
 * @param ask makes a call that changes nothing
 */
export async function firstThatAnswers(
  endpoints: readonly string[],
  ask: (endpoint: string, timeoutMs: number) => Promise<{ readonly state: NodeState }>,
): Promise<string> {
  const [first = ""] = endpoints;
  if (endpoints.length < 2) return first;
  let refusal: AtollError | undefined;
  let lastResort: string | undefined;
  /** This node could not even check the credentials. It still says more than one that is away. */
  let notReady: string | undefined;
  for (const endpoint of hostsInTurn(endpoints, hostOfAddress)) {
    try {
      const { state } = await ask(endpoint, PATIENCE_MS);
      if (state !== "recovering" && state !== "draining") return endpoint;
      lastResort ??= endpoint;
    } catch (error) {
      if (!(error instanceof AtollError)) throw error;
      const isCutOff = error.metadata.users === "unconfirmed";
      // The rights for the command may be others than those for this call.
      if (error.code === "PERMISSION_DENIED" && !isCutOff) return endpoint;
      if (error.code === "PERMISSION_DENIED") lastResort ??= endpoint;
      else if (isCutOff) refusal ??= error;
      else if (error.code === "UNAUTHENTICATED") {
        refusal = error;
        break;
      }
      if (error.reason === "NOT_READY") notReady ??= endpoint;
    }
  }
  // That node has taken the credentials, which may be its own admin token.
  if (lastResort !== undefined) return lastResort;
  if (refusal !== undefined) throw refusal;
  return notReady ?? first;
}
