/** Mistakes in reading rows ahead of the operations that need them. */
import type { Mutant } from "../mutant.js";

export const PREFETCHING: readonly Mutant[] = [
  {
    name: "frames-overtake-a-waiting-one",
    rule: "large stores",
    why: "a frame that names no row has nothing to wait for",
    edits: [
      {
        file: "src/replication/links/waiting-frames.ts",
        find: "    this.#frames.add(waiting);\n",
        replace:
          "    if (waiting.prefetch === undefined) return this.#deliver(frame, 0);\n    this.#frames.add(waiting);\n",
      },
    ],
  },
  {
    name: "frames-outlive-a-reset",
    rule: "large stores",
    why: "the end of the link drops them soon enough",
    edits: [
      {
        file: "src/replication/links/peer-links.ts",
        find: "    this.#waiting.get(peer)?.drop();\n    this.#transport.reset",
        replace: "    this.#transport.reset",
      },
    ],
  },
  {
    name: "comparisons-not-prefetched",
    rule: "large stores",
    why: "a comparison has only digests",
    edits: [
      {
        file: "src/replication/links/waiting-frames.ts",
        find: "return message.rows;",
        replace: "return [];",
      },
    ],
  },
  {
    name: "log-pages-not-prefetched",
    rule: "large stores",
    why: "the rows of the log were written lately, so they are in memory",
    edits: [
      {
        file: "src/replication/catch-up/sender.ts",
        find: ".take(this.#logPageEntries)",
        replace: ".take(0)",
      },
    ],
  },
  {
    name: "indexes-not-prefetched",
    rule: "large stores",
    why: "the scan of an index has read its rows",
    edits: [
      {
        file: "src/storage/key-scan.ts",
        find: "if (row !== undefined) yield row;",
        replace: "if (row === key) yield row;",
      },
    ],
  },
  {
    name: "shed-write-goes-on",
    rule: "large stores",
    why: "a prefetch that ends late does no harm",
    edits: [
      {
        file: "src/replication/prefetch-wait.ts",
        find: "      prefetcher.cancel(prefetch);\n",
        replace: "",
      },
    ],
  },
  {
    name: "queued-until-the-deadline",
    rule: "large stores",
    why: "a request may use all of its time",
    edits: [
      {
        file: "src/replication/prefetch-wait.ts",
        find: "fromMs + timeoutMs * QUEUED_PART",
        replace: "endMs",
      },
    ],
  },
  {
    name: "forwarded-write-forgets-its-wait",
    rule: "large stores",
    why: "a deadline counts from when the request is read",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "options.timeoutMs - links.waitedMs",
        replace: "options.timeoutMs",
      },
    ],
  },
  {
    name: "store-closed-under-starting-threads",
    rule: "large stores",
    why: "threads end with their store",
    edits: [
      {
        file: "src/runtime/node/level/read-threads.ts",
        find: "    await Promise.all(this.#exits);\n",
        replace: "",
      },
    ],
  },
  {
    name: "read-threads-without-a-shared-store",
    rule: "large stores",
    why: "threads of one process can open the same LevelDB",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: "multithreading: readThreads > 0",
        replace: "multithreading: false",
      },
    ],
  },
  {
    name: "cancelled-row-stays-queued",
    rule: "large stores",
    why: "the row has left its queue, and the next load forgets it",
    edits: [
      {
        file: "src/storage/prefetcher.ts",
        find: "      row.place.queue.delete(row.place.link);\n      this.#rows.delete(row.key);\n",
        replace: "      row.place.queue.delete(row.place.link);\n",
      },
    ],
  },
  {
    name: "waiting-frame-forgets-a-pause",
    rule: "large stores",
    why: "the coordinator asks the clock about pauses",
    edits: [
      {
        file: "src/replication/links/waiting-frames.ts",
        find: "    waiting.unreadMs = this.#clock.unreadMs?.() ?? 0;\n",
        replace: "",
      },
    ],
  },
  {
    name: "frames-wait-for-ever-longer",
    rule: "large stores",
    why: "credit bounds the frames that wait",
    edits: [
      {
        file: "src/replication/links/peer-links.ts",
        find: "const BACKLOG_MS_MAX = 3_000;",
        replace: "const BACKLOG_MS_MAX = 3_000_000;",
      },
    ],
  },
  {
    name: "clients-queue-behind-a-backlog",
    rule: "large stores",
    why: "a client is refused after a quarter of its time anyway",
    edits: [
      {
        file: "src/replication/prefetch-wait.ts",
        find: "const USUAL_BACKLOG_MS = 500;",
        replace: "const USUAL_BACKLOG_MS = 500_000;",
      },
    ],
  },
  {
    name: "expiry-entries-are-read-first",
    rule: "large stores",
    why: "an entry of the index is written like a row",
    edits: [
      {
        file: "src/replica/expirations.ts",
        find: "this.#commit.put(expirationKey(",
        replace: "this.#commit.write(expirationKey(",
      },
    ],
  },
];
