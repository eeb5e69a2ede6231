/** Who may use the cluster: changes of users and rights that are made apart from each other, and reach everybody. */
import type { Mutant } from "../mutant.js";

export const ADMITTING: readonly Mutant[] = [
  {
    name: "users-by-the-clock",
    rule: "users",
    why: "of two changes of the same user, the later one counts",
    edits: [
      {
        file: "src/access/grants.ts",
        find: "(isAware(entry, revoked) ? entry.grant : undefined)",
        replace: "(revoked.size >= 0 ? entry.grant : undefined)",
      },
    ],
  },
  {
    name: "users-told-once",
    rule: "users",
    why: "a change is sent to all members when it is made",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "if (!this.#hasOurs(peer)) this.#tell(peer, NOTHING, true);",
        replace: "if (peer < 0) this.#tell(peer, NOTHING, true);",
      },
    ],
  },
  {
    name: "users-in-memory",
    rule: "users",
    why: "the others have the change as well, so the disk need not",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "    this.#environment.commit.putFlushed(ACCESS_KEY, record);",
        replace: "    if (record.length === 0) this.#environment.commit.putFlushed(ACCESS_KEY, record);",
      },
    ],
  },
  {
    name: "old-users-count-at-once",
    rule: "users",
    why: "a node that has users on its disk knows who may do what",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "clock.monotonicMs() + OLD_USERS_WAIT_MS;",
        replace: "clock.monotonicMs() + 0 * OLD_USERS_WAIT_MS;",
      },
    ],
  },
  {
    name: "cores-confirm-their-own-users",
    rule: "users",
    why: "any half of the other members knows what a node has missed",
    edits: [
      {
        file: "src/topology/layout-view.ts",
        find: "this.machines.length === 1",
        replace: "this.machines.length > 0",
      },
    ],
  },
  {
    name: "reset-is-a-revocation",
    rule: "users",
    why: "a setting of a bucket is taken back like a right",
    edits: [
      {
        file: "src/access/access-list.ts",
        find: 'grants.grant(name, value === "" ? RESET_VALUE : value, author);',
        replace: 'if (value === "") grants.revoke(name, author); else grants.grant(name, value, author);',
      },
    ],
  },
  {
    name: "remains-count-as-users",
    rule: "users",
    why: "a list that is too long gets shorter when users are removed",
    edits: [
      {
        file: "src/access/list-limits.ts",
        find: "after.bytesInUse > Math.max(IN_USE_BYTES_MAX, before.bytesInUse)",
        replace: "after.bytes > IN_USE_BYTES_MAX",
      },
    ],
  },
  {
    name: "users-before-the-level",
    rule: "users",
    why: "the feature level was checked when the change came",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "this.#featureLevel.askFor(FEATURES.access,",
        replace: "this.#featureLevel.askFor(0,",
      },
    ],
  },
  {
    name: "asked-addresses-forgotten",
    rule: "joining",
    why: "a node that got no answer has changed nothing",
    edits: [
      {
        file: "src/server/host/joining.ts",
        find: "{ ...kept, isInDoubt: true }",
        replace: "{ ...kept, isInDoubt: false }",
      },
    ],
  },
  {
    name: "users-told-before-their-flush",
    rule: "users",
    why: "a node has the users that it has in memory",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "commit.isDurable(this.#lastBatch)",
        replace: "this.#lastBatch >= 0",
      },
    ],
  },
];
