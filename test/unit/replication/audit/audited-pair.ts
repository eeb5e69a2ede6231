/** Two nodes that audit each other. A test may change or lose each message between them. */
import type { AuditReplyMessage, AuditRequestMessage, Message, RowKey } from "../../../../src/codec/index.js";
import { Audit } from "../../../../src/replication/audit/audit.js";
import type { Scrubber } from "../../../../src/replication/audit/scrubber.js";
import type { AuditResult } from "../../../../src/replication/audit/session.js";
import { DamageVotes, type RowRepair } from "../../../../src/replication/index.js";
import { alike, ScriptedNode } from "../scripted-node.js";

export const INTERVAL_MS = 10_000;
export const NOTHING_FOUND: AuditResult = { isComplete: true, busy: [], unequal: [], repaired: 0 };
const WAY_MS = 5;

export class AuditedPair {
  readonly ours: ScriptedNode;
  readonly theirs: ScriptedNode;
  /** The audit of our node, which is member 1. */
  readonly audit: Audit;
  /** The partitions that either node was to scrub, and the rows that it was to heal. */
  readonly scrubbed: number[] = [];
  readonly healed: RowKey[] = [];
  /** The nodes that are in the middle of a catch-up. */
  readonly catchingUp = new Set<ScriptedNode>();
  /** The nodes that fetch a backlog from the other one, in whichever partitions. */
  readonly withBacklog = new Set<ScriptedNode>();
  /** Is called when a message arrives, and returns what the receiver gets in its place. */
  tamper: (message: Message) => Message | undefined = (message) => message;

  constructor(partitions = 1) {
    this.ours = new ScriptedNode(alike(partitions, [1, 2]));
    this.theirs = new ScriptedNode(alike(partitions, [1, 2]), { number: 2, world: this.ours.world });
    this.audit = this.#auditAt(this.ours, this.theirs);
    this.#auditAt(this.theirs, this.ours);
  }

  /** Both nodes apply the same puts. */
  write(partition: number, keys: readonly string[], value = "v"): void {
    for (const node of [this.ours, this.theirs]) node.write(partition, keys, value);
  }

  /** Our node compares with the other one. The result is undefined if that does not end. */
  run(isForced = false): AuditResult | undefined {
    let result: AuditResult | undefined;
    this.audit.runWith(2, isForced, (outcome) => {
      if (result !== undefined) throw new Error("an audit ended twice");
      result = outcome;
    });
    this.ours.world.time.runUntil(() => result !== undefined, 60_000);
    this.ours.settle();
    return result;
  }

  /** The types of our requests since the last call. */
  requests(): string[] {
    return this.ours.sent.splice(0).map(({ message }) => message.type);
  }

  #auditAt(node: ScriptedNode, peer: ScriptedNode): Audit {
    const { environment } = node;
    const rowRepair: Pick<RowRepair, "repair"> = {
      repair: (_replica, rowKey) => this.healed.push(rowKey) > 0,
    };
    const scrubber: Pick<Scrubber, "request"> = {
      request: (partition) => void this.scrubbed.push(partition),
    };
    const { catchingUp, withBacklog } = this;
    const healers = {
      catchUp: {
        isBringing: () => false,
        get isBusy() {
          return withBacklog.has(node);
        },
        isMidway: () => catchingUp.has(node),
        isServing: () => withBacklog.has(peer),
      },
      rowRepair: rowRepair as RowRepair,
      votes: new DamageVotes(environment),
    };
    const audit = new Audit(environment, healers, scrubber as Scrubber, INTERVAL_MS);
    peer.onSend = (to, sent) => {
      if (to !== environment.self.number) return;
      environment.timers.after(WAY_MS, () => {
        const message = this.tamper(sent);
        const from = peer.environment.self.number;
        if (isRequest(message)) audit.serve(from, message);
        else if (isReply(message)) environment.calls.reply(from, message);
      });
    };
    return audit;
  }
}

function isRequest(message: Message | undefined): message is AuditRequestMessage {
  return /^audit-.*request$/.test(message?.type ?? "");
}

function isReply(message: Message | undefined): message is AuditReplyMessage {
  return /^audit-.*reply$/.test(message?.type ?? "");
}
