/** Rule 15: sloppy writes, and the copies that fallbacks hold for replicas that are away. */
import type { Mutant } from "../mutant.js";

export const STANDING_IN: readonly Mutant[] = [
  {
    name: "copy-acked-before-durable",
    rule: "15, 1",
    why: "a fallback acknowledges a copy when it has it, because it is going to be written anyway",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "commit.whenDurable(() => reply(true));",
        replace: "void commit;\n    reply(true);",
      },
    ],
  },
  {
    name: "copy-in-memory",
    rule: "15",
    why: "a copy is there for a moment only, so it is not worth a write to the disk",
    edits: [
      {
        file: "src/replication/hints/fallback-copies.ts",
        find: "  #bytes = 0;\n\n  /** @param stored",
        replace: "  #bytes = 0;\n  readonly #held = new Map<StoreKey, Delta>();\n\n  /** @param stored",
      },
      {
        file: "src/replication/hints/fallback-copies.ts",
        find: "this.#commit.put(key, record);",
        replace: "this.#held.set(key, delta);",
      },
      {
        file: "src/replication/hints/fallback-copies.ts",
        find: "    const record = this.#commit.readPending(key);",
        replace:
          "    const held = this.#held.get(key);\n    if (held !== undefined) return held;\n    const record = this.#commit.readPending(key);",
      },
    ],
  },
  {
    name: "copy-not-kept",
    rule: "15",
    why: "the delta is on its way to its replica, so the fallback need only say that it has seen it",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "if (this.#room.isLow || !this.#isForUs(from, home, delta) || !this.#copies.hold(home, delta)) {",
        replace: "if (this.#room.isLow || !this.#isForUs(from, home, delta)) {",
      },
    ],
  },
  {
    name: "copies-not-read-at-start",
    rule: "15",
    why: "what a process before this one held for others is its affair",
    edits: [
      {
        file: "src/replication/hints/fallback-copies.ts",
        find: "for (const { key, bytes } of stored) this.#enter(key, bytes + COPY_OVERHEAD_BYTES);",
        replace: "void stored;",
      },
    ],
  },
  {
    name: "copy-left-with-a-leaver",
    rule: "15",
    why: "a copy is home as soon as any replica has taken it, also one that gives the partition up",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: " || !this.#staysAt(to, copy.partition))",
        replace: ")",
      },
    ],
  },
  {
    name: "copy-without-its-context",
    rule: "15",
    why: "a copy removes enough if it names the dots that its write replaced",
    edits: [
      {
        file: "src/replication/hints/copy-state.ts",
        find: "copy.announced.state.context.joined(state.context)",
        replace: "state.context",
      },
    ],
  },
  {
    name: "copy-forgotten-when-sent",
    rule: "15",
    why: "a copy goes when it was sent home, whether or not it came there",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "else if (!this.#send(to, key, copy, underWay)) return;",
        replace:
          "else if (!this.#send(to, key, copy, underWay)) return;\n      else this.#copies.remove(key);",
      },
    ],
  },
  {
    name: "copy-counts-as-replica",
    rule: "15",
    why: "a fallback that has the delta has acknowledged it for the replica",
    edits: [
      {
        file: "src/replication/writes/level-wait.ts",
        find: "tracker.addFallbackCopy(home);",
        replace: "tracker.succeed(home);",
      },
    ],
  },
  {
    name: "copy-counts-unasked",
    rule: "15",
    why: "whoever wants a quorum is glad of fallbacks, too",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "const fallbacks = alive < required && write.options.isSloppy ?",
        replace: "const fallbacks = alive < required ?",
      },
    ],
  },
  {
    name: "fallbacks-share-a-disk",
    rule: "15",
    why: "every node has a disk of its own",
    edits: [
      {
        file: "src/topology/layout-view.ts",
        find: "      taken.add(this.machineOf(number));\n",
        replace: "",
      },
    ],
  },
  {
    name: "fallback-on-the-disk-of-a-replica",
    rule: "15",
    why: "a node that holds no replica is on another machine than the replicas",
    fault: "few-have-it",
    edits: [
      {
        file: "src/topology/layout-view.ts",
        find: "if (!taken.has(this.machineOf(number))) fallbacks.push(number);",
        replace: "if (!this.isReplica(partition, number)) fallbacks.push(number);",
      },
    ],
  },
  {
    name: "one-fallback-for-all",
    rule: "15",
    why: "the first fallback of a region stands in for each of its replicas that are away",
    edits: [
      {
        file: "src/replication/hints/write-fallbacks.ts",
        find: "      if (!liveness.isAlive(member)) this.#choose(member);\n",
        replace: `      if (!liveness.isAlive(member)) {
        const before = [...this.#spare].map(([region, spare]) => [region, [...spare]] as const);
        this.#choose(member);
        for (const [region, spare] of before) this.#spare.set(region, spare);
      }
`,
      },
    ],
  },
  {
    name: "copies-not-reported",
    rule: "10, 15",
    why: "what a fallback holds concerns nobody but the replica that it is for",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "    this.#kept.add(delta.partition);\n",
        replace: "",
      },
      {
        file: "src/replication/hints/fallback.ts",
        find: "this.#kept = copies.partitions;",
        replace: "this.#kept = new Set();",
      },
    ],
  },
  {
    name: "copy-goes-to-one-replica",
    rule: "15",
    why: "any replica can take the place of the home of a copy",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "if (this.#lacking(key).length === 0) this.#delivered(key);",
        replace: "this.#delivered(key);",
      },
    ],
  },
  {
    name: "copies-starve-behind-a-moved-one",
    rule: "15",
    why: "all copies for one home wait for the same node",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "if (lacking.includes(home)) return;",
        replace: "if (!this.#takers.has(key)) return;",
      },
    ],
  },
  {
    name: "fallback-core-is-away",
    rule: "15",
    why: "the cores of a host are away together",
    edits: [
      {
        file: "src/replication/hints/write-fallbacks.ts",
        find: "region, (member) =>",
        replace: "region).filter((member) =>",
      },
    ],
  },
];
