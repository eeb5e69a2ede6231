import type { Mutant } from "../mutant.js";

const SEND = "  send(delta: Delta, parts: readonly QuorumPart[] = []): void {\n";

/**
 * The edits by which a coordinator believes that other replicas hold a delta as soon as it has sent it.
 * @param isBelieved an expression that says for which `member` it does
 */
export function sentCountsAsHeld(isBelieved: string): Mutant["edits"] {
  return [
    {
      file: "src/replication/deltas/sender.ts",
      find: SEND,
      replace: `  sent: (delta: Delta) => void = () => undefined;\n${SEND}    this.sent(delta);\n`,
    },
    {
      file: "src/replication/replicator.ts",
      find: "    this.deltaSender = deltaSender;\n",
      replace: `    this.deltaSender = deltaSender;
    deltaSender.sent = ({ partition, actor, counter }) => {
      for (const member of environment.replicaPeers(partition).others)
        if (${isBelieved}) this.peerClocks.raise(partition, member, actor, counter);
    };
`,
    },
  ];
}
