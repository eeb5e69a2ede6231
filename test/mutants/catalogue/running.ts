/** The bugs of real disks and connections: LevelDB, files, names, sockets and pipelines. The simulator has none of these, so tests catch them. */
import type { Mutant } from "../mutant.js";

export const RUNNING: readonly Mutant[] = [
  {
    name: "snapshot-left-open",
    rule: "snapshots",
    why: "a snapshot of LevelDB costs nothing but room on the disk",
    edits: [
      {
        file: "src/runtime/node/level/level-moment.ts",
        find: "    snapshot.close().catch(doNothing);\n",
        replace: "",
      },
    ],
  },
  {
    name: "cleared-range-not-compacted",
    rule: "25",
    why: "LevelDB frees the room of removed keys by itself",
    edits: [
      {
        file: "src/node/held-partitions.ts",
        find: " else commit.compact([...markedRowRanges(partition), ...logRanges(partition, false)]);\n",
        replace: "\n",
      },
    ],
  },
  {
    name: "own-flush-beside-compaction",
    rule: "2",
    why: "LevelDB reports a failed flush as an error, whatever else it is doing",
    edits: [
      {
        file: "src/runtime/node/level/level-store.ts",
        find: " && !this.#compactor.isCompacting;",
        replace: ";",
      },
    ],
  },
  {
    name: "no-flush-beside-compaction",
    rule: "1",
    why: "a compaction writes the memory to a table, so the log needs no flush",
    edits: [
      {
        file: "src/runtime/node/level/level-store.ts",
        find: "if (flushesAllLogs) await",
        replace: "if (flushesAllLogs && !this.#compactor.isCompacting) await",
      },
    ],
  },
  {
    name: "empty-log-lost-nothing",
    rule: "12",
    why: "a gap in the numbers of changes lies between two batches",
    edits: [
      {
        file: "src/runtime/node/level/level-log.ts",
        find: "let next = manifest === undefined ? undefined : manifest.lastChange + 1;",
        replace: "let next: number | undefined;",
      },
    ],
  },
  {
    name: "lookup-for-each-dial",
    rule: "links",
    why: "a lookup of a name ends with the dial that began it",
    edits: [
      {
        file: "src/runtime/node/grpc/grpc-peer-name.ts",
        find: "if (!this.#isLookingUp) void",
        replace: "void",
      },
    ],
  },
  {
    name: "silent-socket-closes-itself",
    rule: "links",
    why: "gRPC closes the socket of a session that it has ended",
    edits: [
      {
        file: "src/runtime/node/grpc/grpc-sockets.ts",
        find: "      if (seen.silentLooks >= SILENT_LOOKS_MAX) socket.destroy();\n",
        replace: "",
      },
    ],
  },
  {
    name: "stalled-link-is-full",
    rule: "pipelines",
    why: "requests that wait to be sent say nothing about their node",
    edits: [
      {
        file: "src/client/connection/pipelined-operation.ts",
        find: "this.backlog?.isMoving === true",
        replace: "this.backlog !== undefined",
      },
    ],
  },
  {
    name: "writes-expect-large-answers",
    rule: "pipelines",
    why: "each operation under way may have an answer of the average size",
    edits: [
      {
        file: "src/server/pipeline/call.ts",
        find: "hasRoomBeside(this.#readsUnderWay)",
        replace: "hasRoomBeside(this.#underWay)",
      },
    ],
  },
  {
    name: "unfinished-store-is-damaged",
    rule: "12",
    why: "LevelDB flushes each MANIFEST before CURRENT names it",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: "(await removeUnfinishedStore(this.#storeFolder))",
        replace: "false",
      },
    ],
  },
  {
    name: "id-written-in-place",
    rule: "12",
    why: "a file that is flushed right after it was made is never found empty",
    edits: [
      {
        file: "src/runtime/node/durable-files.ts",
        find: "    writeFileSync(partial, text, { flush: true });\n    if (!linkUnlessTaken(partial, path)) return false;\n",
        replace: '    writeFileSync(path, text, { flag: "wx", flush: true });\n',
      },
    ],
  },
  {
    name: "full-page-not-verified",
    rule: "snapshots",
    why: "a scan that has filled its page need not end its iterator",
    edits: [
      {
        file: "src/runtime/node/level/level-iterator.ts",
        find: "while (entries.length <= count)",
        replace: "while (entries.length < count)",
      },
    ],
  },
  {
    name: "second-attempt-unlocks",
    rule: "12",
    why: "LevelDB refuses a second lock of its own process, and keeps the first",
    edits: [
      {
        file: "src/runtime/node/folder-lock.ts",
        find: "    claimed.add(this.#folder);\n",
        replace: "",
      },
    ],
  },
  {
    name: "low-disk-not-compacted",
    rule: "full disks",
    why: "deletes make room by themselves, also where no value is written after them",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    this.#environment.commit.setDiskLow(isLow);\n",
        replace: "",
      },
    ],
  },
  {
    name: "low-disk-compacted-for-ever",
    rule: "full disks",
    why: "a disk that is still nearly full needs another compaction",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "    this.#removedBytes = 0;\n",
        replace: "",
      },
    ],
  },
  {
    name: "live-part-needs-no-room",
    rule: "full disks",
    why: "a part with live data takes no more room than a cleared one",
    edits: [
      {
        file: "src/runtime/node/level/level-compactor.ts",
        find: "this.roomNeeded() + partBytes",
        replace: "this.roomNeeded()",
      },
    ],
  },
  {
    name: "low-disk-stops-subscriptions",
    rule: "full disks",
    why: "the lease of a consumer is a value like any other",
    edits: [
      {
        file: "src/replication/gossip/disk-room.ts",
        find: "write.address.bucket !== SUBSCRIPTION_BUCKET",
        replace: 'write.address.bucket !== ""',
      },
    ],
  },
  {
    name: "low-disk-not-told-on-new-link",
    rule: "full disks",
    why: "a peer that comes back hears of the disk soon enough with the next repetition",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    this.room.peerUp(peer);\n",
        replace: "",
      },
    ],
  },
  {
    name: "low-disk-takes-sloppy-copies",
    rule: "full disks",
    why: "the copies for others have a bound of their own",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "this.#room.isLow || ",
        replace: "",
      },
    ],
  },
  {
    name: "low-disk-begins-copies",
    rule: "full disks",
    why: "it is enough that a move does not end on a disk that is nearly full",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (this.awaitsRoom(replica)) {",
        replace: "if (false) {",
      },
    ],
  },
  {
    name: "snapshot-fills-the-disk",
    rule: "full disks",
    why: "a snapshot takes room only once tables were replaced, so there is time to end it then",
    edits: [
      {
        file: "src/runtime/node/level/level-open-snapshots.ts",
        find: "this.#owner.isCompacting() || ",
        replace: "",
      },
    ],
  },
  {
    name: "low-newcomer-takes-deltas",
    rule: "full disks",
    why: "a copy that is finished does not grow any more",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "    if (this.#hooks.awaitsRoom(replica)) return;\n",
        replace: "",
      },
    ],
  },
  {
    name: "growth-not-set-against-shrinking",
    rule: "full disks",
    why: "a value that shrinks leaves room to free, whatever others gain",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "+= before.length - value.length;",
        replace: "+= Math.max(0, before.length - value.length);",
      },
    ],
  },
  {
    name: "futile-rounds-as-often",
    rule: "full disks",
    why: "a round over all keys costs only what has changed",
    edits: [
      {
        file: "src/runtime/node/level/level-compactor.ts",
        find: "2 * this.#dueBytes",
        replace: "this.#dueBytes",
      },
    ],
  },
  {
    name: "message-refused-for-one-text",
    rule: "calls",
    why: "the texts of a message are UTF-8",
    edits: [{ file: "src/wire/message-types.ts", find: "skipUtf8Validation(this.#root);", replace: "" }],
  },
  {
    name: "young-generation-unbounded",
    rule: "memory",
    why: "V8 knows best how large the young generation should be",
    edits: [{ file: "src/cli/start/collector.ts", find: "isEnough ? 1 : 2", replace: "isEnough ? 2 : 1" }],
  },
  {
    name: "histogram-in-pieces",
    rule: "metrics",
    why: "the order of the lines does not matter to a scraper",
    edits: [
      {
        file: "src/server/admin/metrics-registry.ts",
        find: "this.#counts.durations.values(name);",
        replace:
          "this.#counts.durations.values(name).sort((a, b) => a.metricName.localeCompare(b.metricName));",
      },
    ],
  },
  {
    name: "address-as-server-name",
    rule: "links",
    why: "TLS takes any host as the name of the server",
    edits: [
      {
        file: "src/wire/wrapping-credentials.ts",
        find: "isIP(servername) === 0",
        replace: "isIP(servername) >= 0",
      },
    ],
  },
  {
    name: "log-waits-for-a-line",
    rule: "full disks",
    why: "the next line brings the waiting ones out",
    edits: [
      {
        file: "src/server/server-log.ts",
        find: 'target.write("");',
        replace: "",
      },
    ],
  },
  {
    name: "any-renewal-is-taken",
    rule: "links",
    why: "a certificate that fits its key is better than the old one",
    edits: [
      {
        file: "src/server/config/certificates.ts",
        find: "return isWorthKeeping ? certificateRefusal(next, nowMs) : undefined;",
        replace: "return undefined;",
      },
    ],
  },
  {
    name: "older-layout-ends-the-wait",
    rule: "links",
    why: "one address is one node, whose layout only gets later",
    edits: [
      {
        file: "src/cli/admin/layout-command.ts",
        find: "if (layout.version >= version) return layout;",
        replace: "if (version >= 0) return layout;",
      },
    ],
  },
  {
    name: "full-line-is-a-wrong-clock",
    rule: "21",
    why: "both ways of a heartbeat take equally long",
    edits: [
      {
        file: "src/membership/clock-filter.ts",
        find: "const formerMs = this.#best?.offsetMs ?? ownOffsetMs;",
        replace: "const formerMs = offsetMs;",
      },
    ],
  },
  {
    name: "first-heartbeat-never-waits",
    rule: "21",
    why: "a line is free when a node measures it first",
    edits: [
      {
        file: "src/membership/clock-filter.ts",
        find: "  #shortestMs = FREE_ROUND_TRIP_MS_MAX;",
        replace: "  #shortestMs = Number.POSITIVE_INFINITY;",
      },
    ],
  },
  {
    name: "buffered-counts-as-sent",
    rule: "links",
    why: "gRPC keeps no request for a retry if retries are off",
    edits: [
      {
        file: "src/client/channels/channel.ts",
        find: '"grpc.per_rpc_retry_buffer_size": SMALL_REQUEST_BYTES_MAX,',
        replace: "",
      },
    ],
  },
  {
    name: "reopening-makes-a-store",
    rule: "2",
    why: "a store that is opened again is opened as at a start",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: "await this.#history.place.check();",
        replace: "",
      },
    ],
  },
  {
    name: "deleted-store-takes-writes",
    rule: "1",
    why: "LevelDB fails by itself when its files are gone",
    edits: [
      {
        file: "src/runtime/node/store-place.ts",
        find: "if (await this.#isGone(opened)) gone(this.#gone());",
        replace: "await this.#isGone(opened);",
      },
    ],
  },
  {
    name: "probe-of-one-core",
    rule: "stops",
    why: "the first core speaks for itself at /startupz",
    edits: [
      {
        file: "src/server/admin/http.ts",
        find: "probePage(ofOthers === undefined, ",
        replace: "probePage(true, ",
      },
    ],
  },
  {
    name: "frozen-core-counts-as-well",
    rule: "stops",
    why: "a core that names no problem has none",
    edits: [
      {
        file: "src/cli/start/core-probe.ts",
        find: "resolve(this.#silence)",
        replace: "resolve(undefined)",
      },
    ],
  },
  {
    name: "probe-answered-from-memory",
    rule: "stops",
    why: "a core that was well once stays so",
    edits: [
      {
        file: "src/cli/start/core-probe.ts",
        find: "    this.#open = undefined;\n",
        replace: "",
      },
    ],
  },
  {
    name: "crashed-core-is-no-problem",
    rule: "stops",
    why: "only cores that run can have a problem",
    edits: [
      {
        file: "src/cli/start/core-group.ts",
        find: "child.startProblem()));\n",
        replace:
          "child.startProblem()));\n    if (problems.every((problem) => problem === undefined)) return undefined;\n",
      },
    ],
  },
  {
    name: "unseen-node-counts-as-stopped",
    rule: "stops",
    why: "a node whose pid is not found does not run",
    edits: [
      {
        file: "cluster/local-cluster.ts",
        find: "if (unseen.length > 0)",
        replace: "if (unseen.length < 0)",
      },
    ],
  },
  {
    name: "renewed-key-is-roots",
    rule: "users",
    why: "a new file is as good as the one that it replaces",
    edits: [
      {
        file: "src/cli/open-replacement.ts",
        find: "if (before !== undefined)",
        replace: "if (before !== undefined && mode === undefined)",
      },
    ],
  },
  {
    name: "open-tables-not-passed-on",
    rule: "large stores",
    why: "the usual number of open tables suits every store",
    edits: [
      {
        file: "src/server/host/node-builder.ts",
        find: "log, history, config);",
        replace: "log, history);",
      },
    ],
  },
  {
    name: "open-tables-keep-no-files",
    rule: "large stores",
    why: "LevelDB maps every open table, and closes its file",
    edits: [
      {
        file: "src/runtime/node/level/level-options.ts",
        find: "Math.max(0, openTables - MAPPED_TABLES_MAX)",
        replace: "Math.max(0, Math.min(openTables, MAPPED_TABLES_MAX) - MAPPED_TABLES_MAX)",
      },
    ],
  },
  {
    name: "gets-never-seem-to-compact",
    rule: "large stores",
    why: "a few gets are enough to show whether LevelDB compacts",
    edits: [
      {
        file: "src/cli/leveldb/seek-compaction.ts",
        find: "const GETS = 200;",
        replace: "const GETS = 20;",
      },
    ],
  },
  {
    name: "compilers-outlive-a-rebuild",
    rule: "large stores",
    why: "the compilers end with node-gyp",
    edits: [
      { file: "src/cli/leveldb/node-gyp.ts", find: "process.kill(-pid, ", replace: "process.kill(pid, " },
    ],
  },
];
