/** The bugs of the SDK's batches, watches and subscriptions. The simulator has clients of its own, so tests catch most of them. */
import type { Mutant } from "../mutant.js";

export const CALLING: readonly Mutant[] = [
  {
    name: "lost-session-is-no-resync",
    rule: "watches",
    why: "the next watch from the same token begins another session",
    edits: [
      {
        file: "src/client/calls/watch-snapshot.ts",
        find: 'if (isResumed && error.reason === "SESSION_LOST") throw positionLost(error);',
        replace: "",
      },
    ],
  },
  {
    name: "read-ahead-holds-the-position",
    rule: "watches",
    why: "a share has no position while a change is read ahead",
    edits: [
      {
        file: "src/client/subscriptions/share-feed.ts",
        find: "this.#watch?.token : this.#next.before.token;",
        replace: "this.#watch?.token : undefined;",
      },
    ],
  },
  {
    name: "position-covers-what-is-ahead",
    rule: "watches",
    why: "the token of a watch covers no existing value whose work may not be done",
    edits: [
      {
        file: "src/client/calls/watch.ts",
        find: "this.#pass = () => {\n            this.#givenUpTo = upTo;\n          };",
        replace: "this.#givenUpTo = upTo;",
      },
    ],
  },
  {
    name: "closed-client-refuses-the-token",
    rule: "watches",
    why: "only nodes refuse the position of a subscription",
    edits: [
      {
        file: "src/client/subscriptions/share-feed.ts",
        find: 'reason === "WRONG_CLUSTER" || code === "INVALID_ARGUMENT"',
        replace: 'code === "FAILED_PRECONDITION" || code === "INVALID_ARGUMENT"',
      },
    ],
  },
  {
    name: "share-drains-for-ever",
    rule: "watches",
    why: "every change is acknowledged in the end",
    edits: [
      {
        file: "src/client/subscriptions/share-feed.ts",
        find: " || performance.now() >= this.#drainEndsMs",
        replace: "",
      },
    ],
  },
  {
    name: "changes-from-before-the-scan",
    rule: "watches",
    why: "what the first stream of a watch has brought is as new as the existing values",
    edits: [
      {
        file: "src/client/calls/watch.ts",
        find: "if (changes.length > 0) return;",
        replace: "",
      },
    ],
  },
  {
    name: "scan-ends-with-its-token",
    rule: "scans",
    why: "a stream that is not signed in any more cannot go on",
    edits: [
      {
        file: "src/client/calls/scan-calls.ts",
        find: "else if (!hasSignInExpired(error)) dispatcher",
        replace: "else dispatcher",
      },
    ],
  },
  {
    name: "silent-node-takes-all-lanes",
    rule: "batches",
    why: "every request of a batch ends soon",
    edits: [
      {
        file: "src/client/calls/batch-lanes.ts",
        find: "Math.ceil((CHUNKS_IN_FLIGHT_MAX * waiting.length) / chunks.length)",
        replace: "CHUNKS_IN_FLIGHT_MAX",
      },
    ],
  },
  {
    name: "refused-hedge-ends-the-batch",
    rule: "batches",
    why: "a reply with a result for each item is the answer",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: "(unanswered > 0 ? refusalOfNode",
        replace: "(unanswered < 0 ? refusalOfNode",
      },
    ],
  },
  {
    name: "silence-wakes-no-lane",
    rule: "batches",
    why: "a second attempt follows whenever a node is silent",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: "onSilent: onFailover,",
        replace: "",
      },
    ],
  },
  {
    name: "token-waits-for-the-reply",
    rule: "watches",
    why: "a loop takes all changes of a reply before it leaves",
    edits: [
      {
        file: "src/client/calls/watch.ts",
        find: "tellsStepsBack ? stepsOf(changes) : []",
        replace: "stepsOf(changes.slice(0, 0))",
      },
    ],
  },
  {
    name: "token-rises-at-earlier-nodes",
    rule: "watches",
    why: "the position of a watch never goes back unnoticed",
    edits: [
      {
        file: "src/client/calls/watch.ts",
        find: "tellsStepsBack ? stepsOf(changes) : []",
        replace: "stepsOf(changes)",
      },
    ],
  },
  {
    name: "token-passes-what-is-to-come",
    rule: "watches",
    why: "the dots of a change are lower than those of all later changes",
    edits: [
      {
        file: "src/causality/position-steps.ts",
        find: "bounds.set(name, Math.min(bound, Number(counter) - 1));",
        replace: "",
      },
    ],
  },
  {
    name: "step-back-is-not-told",
    rule: "watches",
    why: "the next token comes soon enough after a step back",
    edits: [
      {
        file: "src/replication/watches/watches.ts",
        find: "steppedBack: () => listener.steppedBack?.(),",
        replace: "",
      },
    ],
  },
  {
    name: "open-change-holds-those-before",
    rule: "watches",
    why: "a consumer acknowledges all that it has taken before it leaves",
    edits: [
      {
        file: "src/client/subscriptions/acknowledgements.ts",
        find: "this.#open.set(this.#taken, { writtenMs, before });",
        replace: "this.#open.set(this.#taken, { writtenMs, before: this.#latest });",
      },
    ],
  },
  {
    name: "deleted-generation-counts",
    rule: "watches",
    why: "no consumer writes the rows of a subscription after its deletion",
    edits: [
      {
        file: "src/codec/subscription-rows.ts",
        find: "return isStale ? rows.get(copyKey(key, deletion.id)) : row;",
        replace: "return isStale ? rows.get(key) : row;",
      },
    ],
  },
  {
    name: "copies-keep-the-first-position",
    rule: "watches",
    why: "the copies from the beginning of a subscription are enough",
    edits: [
      {
        file: "src/client/subscriptions/subscription-store.ts",
        find: 'if (generation.after !== "")\n',
        replace: "if (generation.sinceMs < 0)\n",
      },
    ],
  },
  {
    name: "members-share-their-dots",
    rule: "watches",
    why: "news of a set is news of each member",
    edits: [
      {
        file: "src/client/calls/known-dots.ts",
        find: "if (element === null) return",
        replace: "if (element === null || key.length > 0) return",
      },
    ],
  },
  {
    name: "steps-back-to-anybody",
    rule: "watches",
    why: "one replica that is behind is as good as another",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "position.countBeyond(one.held) - position.countBeyond(other.held)",
        replace: "position.countBeyond(other.held) - position.countBeyond(one.held)",
      },
    ],
  },
  {
    name: "large-requests-side-by-side",
    rule: "links",
    why: "HTTP/2 shares a connection fairly",
    edits: [
      {
        file: "src/client/connection/large-requests.ts",
        find: "this.#unsentBytes += bytes;",
        replace: "",
      },
    ],
  },
  {
    name: "layout-asked-of-one-host",
    rule: "layouts",
    why: "nodes fail one by one",
    edits: [
      {
        file: "src/client/routing/layout-source.ts",
        find: "hostIdOf(nodeId)).values()",
        replace: "hostIdOf(nodeId) && nodeId).values()",
      },
    ],
  },
  {
    name: "departure-asked-of-one-host",
    rule: "layouts",
    why: "one of eight members will answer",
    edits: [
      {
        file: "src/cli/admin/layout-departure.ts",
        find: "hostsInTurn(members, machineKeyOf)",
        replace: "hostsInTurn(members, (member) => machineKeyOf(member) && member.nodeId)",
      },
    ],
  },
  {
    name: "disk-compared-with-itself",
    rule: "layouts",
    why: "each node has a disk of its own",
    edits: [
      {
        file: "src/cli/admin/cluster-text.ts",
        find: "const [next] = apart;",
        replace: "const [next] = rest;",
      },
    ],
  },
  {
    name: "join-asked-of-one-host",
    rule: "layouts",
    why: "each address of a list is a host of its own",
    edits: [
      {
        file: "src/server/host/joining.ts",
        find: ", hostOfAddress)",
        replace: ", (each) => each)",
      },
    ],
  },
  {
    name: "command-asked-of-one-host",
    rule: "layouts",
    why: "each address of a list is a host of its own",
    edits: [
      {
        file: "src/cli/first-that-answers.ts",
        find: ", hostOfAddress)",
        replace: ", (each) => each)",
      },
    ],
  },
  {
    name: "connect-waits-for-each-core",
    rule: "layouts",
    why: "each address of a list is a host of its own",
    edits: [
      {
        file: "src/client/routing/layout-source.ts",
        find: "(endpoint, hostOfAddress(endpoint), ",
        replace: "(endpoint, endpoint, ",
      },
    ],
  },
  {
    name: "backup-waits-for-a-handshake",
    rule: "backups",
    why: "a node that accepts a connection will answer",
    edits: [
      {
        file: "src/client/admin/partition-reads.ts",
        find: "=> isConnecting(this.#stubs.get(node))",
        replace: '=> node.address === ""',
      },
    ],
  },
  {
    name: "backup-does-not-dial-ahead",
    rule: "backups",
    why: "the first read makes the connection",
    edits: [
      {
        file: "src/client/admin/partition-reads.ts",
        find: "      await Promise.all(this.#view.routeTo(partition).home.replicas.map((node) => this.#dial(node)));\n",
        replace: "",
      },
    ],
  },
  {
    name: "time-zone-as-node-reads-it",
    rule: "backups",
    why: "Node.js and the system agree on the local time",
    edits: [
      {
        file: "src/cli/backup/restoring/restore-time.ts",
        find: "WITH_ZONE.test(text) ?",
        replace: 'text !== "" ?',
      },
    ],
  },
  {
    name: "unread-generation-is-empty",
    rule: "backups",
    why: "a folder that gives no names has no backups",
    edits: [
      {
        file: "src/cli/backup/format/backup-listing.ts",
        find: "if (!isFileError(thrown)) throw thrown;\n    lost",
        replace: "if (isFileError(thrown) || !(thrown instanceof Error)) return [];\n    lost",
      },
    ],
  },
  {
    name: "echo-of-a-signal-is-second",
    rule: "signals",
    why: "each signal comes from a person",
    edits: [
      { file: "src/cli/stop-on-signals.ts", find: "first.atMs > ECHO_MS", replace: "first.atMs > -ECHO_MS" },
    ],
  },
  {
    name: "noted-segment-is-there",
    rule: "backups",
    why: "a segment that the progress file names is still on the disk",
    edits: [
      {
        file: "src/cli/backup/taking/create-backup.ts",
        find: "lost.add(segment.name)",
        replace: "lost.delete(segment.name)",
      },
    ],
  },
  {
    name: "followed-without-its-segments",
    rule: "backups",
    why: "a chain whose manifests can be read is whole",
    edits: [
      {
        file: "src/cli/backup/taking/followed-chain.ts",
        find: "if (fault !== undefined) throw",
        replace: 'if (fault?.path === "") throw',
      },
    ],
  },
  {
    name: "new-keys-go-unmentioned",
    rule: "backups",
    why: "a restore in place has begun when it writes its first row",
    edits: [
      {
        file: "src/cli/backup/restoring/restore-in-place.ts",
        find: 'onDeleting?.("new");',
        replace: "void onDeleting;",
      },
    ],
  },
  {
    name: "buffered-line-counts-as-printed",
    rule: "watches",
    why: "a line that the stream has room for is printed",
    edits: [
      {
        file: "src/cli/paced-output.ts",
        find: "if (output.destroyed) return;",
        replace:
          "if (output.destroyed) return;\n  if (output.writableLength + text.length < output.writableHighWaterMark) return void output.write(text);",
      },
    ],
  },
  {
    name: "old-reply-is-news-of-the-layout",
    rule: "watches",
    why: "a client that gets replies knows the present layout",
    edits: [
      {
        file: "src/client/routing/dispatcher.ts",
        find: "this.#view.noticedLayout(header, node)",
        replace: "this.#view.noticed(header, node)",
      },
    ],
  },
  {
    name: "scan-goes-on-by-the-budget",
    rule: "scans",
    why: "a scan that goes on at another node is a retry",
    edits: [
      {
        file: "src/client/routing/dispatcher.ts",
        find: 'if (scope === "answer") {',
        replace: 'if (scope === "answer" || !this.mayRetry(terms)) {',
      },
    ],
  },
  {
    name: "drop-ends-at-a-doubt",
    rule: "scans",
    why: "a delete that may have been applied must not be repeated",
    edits: [
      {
        file: "src/client/types/drop-bucket.ts",
        find: "const TRIES_MAX = 3;",
        replace: "const TRIES_MAX = 1;",
      },
    ],
  },
  {
    name: "import-goes-on-signed-out",
    rule: "backups",
    why: "credentials that are refused are the fault of one row",
    edits: [
      {
        file: "src/cli/data/row-importer.ts",
        find: 'error.code !== "UNAUTHENTICATED"',
        replace: 'error.code !== "CANCELLED"',
      },
    ],
  },
  {
    name: "lease-waits-behind-its-pages",
    rule: "watches",
    why: "the scan of a lease may share the connection of the pages that wait for it",
    edits: [
      {
        file: "src/client/connection/stream-connections.ts",
        find: "this.#usesSpare = !usesSpare",
        replace: "this.#usesSpare = usesSpare",
      },
    ],
  },
  {
    name: "consumer-keeps-all-its-streams",
    rule: "watches",
    why: "a node that has no room for a scan will have some later",
    edits: [
      {
        file: "src/client/subscriptions/consumer.ts",
        find: "if (!feed.isAtWork) this.#drop(index);",
        replace: "if (feed.isDrained) this.#drop(index);",
      },
    ],
  },
  {
    name: "leaving-node-is-not-asked-for-the-layout",
    rule: "layouts",
    why: "a node that serves no calls tells no layout",
    edits: [
      {
        file: "src/client/routing/cluster-view.ts",
        find: "avoided.length === 0 || isSignedOut(thrown)",
        replace: "avoided.length >= 0 || isSignedOut(thrown)",
      },
    ],
  },
  {
    name: "token-comes-before-its-lines",
    rule: "scans",
    why: "a pipeline ends when all has left the process",
    edits: [
      {
        file: "src/cli/paced-output.ts",
        find: "output.writableLength > 0",
        replace: "output.writableLength < 0",
      },
    ],
  },
  {
    name: "export-replaces-the-file-of-the-shell",
    rule: "backups",
    why: "/dev/stdout is a file like any other",
    edits: [
      {
        file: "src/cli/data/export-command.ts",
        find: "if (descriptor !== undefined) {",
        replace: "if (descriptor === -1) {",
      },
    ],
  },
  {
    name: "signed-out-export-replaces-a-whole-one",
    rule: "backups",
    why: "credentials that are refused are the fault of one key",
    edits: [
      {
        file: "src/cli/data/export-command.ts",
        find: 'read.error.code === "UNAUTHENTICATED"',
        replace: 'read.error.code === "CANCELLED"',
      },
    ],
  },
  {
    name: "heir-begins-anew-uncounted",
    rule: "watches",
    why: "the consumer that met the gap has counted it",
    edits: [
      {
        file: "src/client/subscriptions/share-feed.ts",
        find: "if (!this.#hasToken) void",
        replace: "if (!this.#hasToken && this.#failures !== undefined) void",
      },
    ],
  },
  {
    name: "count-of-gaps-is-no-news",
    rule: "watches",
    why: "only a new position has to be saved",
    edits: [
      {
        file: "src/client/subscriptions/consumer.ts",
        find: "progress.resyncs !== saved.resyncs",
        replace: "false",
      },
    ],
  },
  {
    name: "own-value-skips-its-siblings",
    rule: "backups",
    why: "a write that has failed has left no value",
    edits: [
      {
        file: "src/cli/data/import-command.ts",
        find: 'type === "multi" && maybeApplied',
        replace: 'type === "register" && maybeApplied',
      },
    ],
  },
  {
    name: "refused-scan-stays",
    rule: "calls",
    why: "a loop that repeats a refused scan makes room for it",
    edits: [
      {
        file: "src/client/connection/stream-connections.ts",
        find: "if (request.share) return",
        replace: "if (request.bucket !== SUBSCRIPTION_BUCKET) return",
      },
    ],
  },
  {
    name: "closed-admin-calls-on",
    rule: "calls",
    why: "a closed connection refuses calls clearly by itself",
    edits: [
      {
        file: "src/client/admin/admin.ts",
        find: "this.#isClosed = true;",
        replace: "this.#isClosed = false;",
      },
    ],
  },
  {
    name: "drop-takes-any-callback",
    rule: "calls",
    why: "nobody gives a drop options",
    edits: [
      {
        file: "src/client/types/drop-bucket.ts",
        find: 'typeof deleted !== "function"',
        replace: "deleted === undefined",
      },
    ],
  },
  {
    name: "quarantine-all-only-in-cores",
    rule: "layouts",
    why: "an operator asks each core for its rows",
    edits: [
      {
        file: "src/server/config/cores-folder.ts",
        find: "&& isAskedIn(host))",
        replace: "&& isAskedIn(folder))",
      },
    ],
  },
  {
    name: "item-named-by-its-request",
    rule: "batches",
    why: "a batch goes to one node in one request",
    edits: [
      {
        file: "src/client/calls/batch-calls.ts",
        find: "atPosition(next.value, index)",
        replace: "next.value",
      },
    ],
  },
  {
    name: "spare-connection-after-any-refusal",
    rule: "scans",
    why: "scans change to the spare connection only where it helps",
    edits: [
      {
        file: "src/client/connection/stream-connections.ts",
        find: "if (usesSpare || isTooMuchUnread(details)) this",
        replace: "if (usesSpare || isTooMuchUnread(details) || details !== undefined) this",
      },
    ],
  },
  {
    name: "object-as-a-password",
    rule: "users",
    why: "a password is a string",
    edits: [
      {
        file: "src/client/admin/access-admin.ts",
        find: 'typeof (password ?? "") !== "string"',
        replace: "password === null",
      },
    ],
  },
  {
    name: "empty-list-as-a-bucket",
    rule: "users",
    why: "a right is never wider than what was asked for",
    edits: [
      {
        file: "src/client/admin/access-admin.ts",
        find: 'typeof bucket !== "string" || bucket === ""',
        replace: 'bucket === ""',
      },
    ],
  },
  {
    name: "denied-export-replaces-a-whole-one",
    rule: "backups",
    why: "an export that may read nothing keeps the earlier file",
    edits: [
      {
        file: "src/cli/data/export-command.ts",
        find: "denial ??= read.error",
        replace: "denial ??= undefined",
      },
    ],
  },
  {
    name: "quarantine-written-again",
    rule: "layouts",
    why: "a quarantine that is saved needs no more room",
    edits: [
      {
        file: "src/server/host/quarantine-file.ts",
        find: "await countIfSame(known, lines)",
        replace: "await writeAll(partial, lines).then(() => countIfSame(known, lines))",
      },
    ],
  },
  {
    name: "founding-noted-in-a-missing-folder",
    rule: "layouts",
    why: "a core notes the founding before it has a folder",
    edits: [
      {
        file: "src/server/host/founding.ts",
        find: "renameSync(partial, file);",
        replace:
          "renameSync(partial, join(dataFolder, FOUNDING_FILE)); renameSync(join(dataFolder, FOUNDING_FILE), file);",
      },
    ],
  },
  {
    name: "promise-as-options",
    rule: "calls",
    why: "options that were not awaited are refused",
    edits: [
      {
        file: "src/client/options/option-names.ts",
        find: "options instanceof Promise",
        replace: "options instanceof Map",
      },
    ],
  },
  {
    name: "number-as-admin-options",
    rule: "calls",
    why: "an administrative call never takes its defaults for a wrong argument",
    edits: [
      {
        file: "src/client/admin/argument-types.ts",
        find: 'Object.prototype.toString.call(value) !== "[object Object]"',
        replace: "value === null",
      },
    ],
  },
  {
    name: "consumer-fails-at-a-rate-limit",
    rule: "watches",
    why: "the writes of a consumer wait for the limit of its user",
    edits: [
      {
        file: "src/client/subscriptions/subscription-store.ts",
        find: "const LIMIT_WAIT_MS = LEASE_MS / 2;",
        replace: "const LIMIT_WAIT_MS = 0;",
      },
    ],
  },
  {
    name: "lock-folder-left-to-level",
    rule: "full disks",
    why: "a disk without inodes for the lock counts as full",
    edits: [
      {
        file: "src/runtime/node/folder-lock.ts",
        find: "makeFolder(this.#folder);",
        replace: "void makeFolder;",
      },
    ],
  },
  {
    name: "store-folder-left-to-level",
    rule: "full disks",
    why: "a disk without inodes for a new store counts as full",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: 'if (found.kind === "none") makeFolder(this.#storeFolder);',
        replace: "",
      },
    ],
  },
  {
    name: "lag-by-a-wrong-clock",
    rule: "21",
    why: "lag is the own time minus the stamp",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "delta, this.#environment.liveness.expiryNowMs());",
        replace: "delta, this.#environment.clock.wallMs());",
      },
    ],
  },
  {
    name: "listed-keys-fail-at-a-limit",
    rule: "backups",
    why: "an export waits at the limit of its user",
    edits: [
      {
        file: "src/cli/data/export-command.ts",
        find: "isOverLimit(listed.read.error)",
        replace: "isOverLimit(listed.read.error) && pending.length === 0",
      },
    ],
  },
  {
    name: "refused-follower-leaves-a-generation",
    rule: "backups",
    why: "a refused backup does not look like an interrupted one",
    edits: [
      {
        file: "src/cli/backup/taking/follow-cluster.ts",
        find: "if (isRefusal(thrown) &&",
        replace: "if (!isRefusal(thrown) &&",
      },
    ],
  },
  {
    name: "refused-restore-leaves-its-file",
    rule: "backups",
    why: "a restore that has written nothing blocks no other",
    edits: [
      {
        file: "src/cli/backup/restoring/restore-backup.ts",
        find: "isRefusal(thrown) && !isResumed",
        replace: "isRefusal(thrown) && isResumed",
      },
    ],
  },
  {
    name: "backup-hides-an-expired-certificate",
    rule: "backups",
    why: "an error names its cause",
    edits: [
      {
        file: "src/client/admin/partition-reads.ts",
        find: "ownExpiryOf(terms.tls)",
        replace: "ownExpiryOf(undefined)",
      },
    ],
  },
  {
    name: "expired-token-signs-in",
    rule: "users",
    why: "a token ends at its time, also while it is still in the list",
    edits: [
      {
        file: "src/server/access/sign-in.ts",
        find: 'if (hasEnded) return this.#tokenRefused(user.name, credentials, "it has expired");',
        replace: "",
      },
    ],
  },
  {
    name: "running-region-removed-in-silence",
    rule: "calls",
    why: "an operator learns that a node runs before it is given up",
    edits: [
      {
        file: "src/cli/admin/dead-removal.ts",
        find: "!isAlive && heard.has(nodeId)",
        replace: "isAlive && heard.has(nodeId)",
      },
    ],
  },
  {
    name: "safe-hides-a-lost-majority",
    rule: "calls",
    why: "the status says when the layout cannot change",
    edits: [
      {
        file: "src/cli/admin/cluster-text.ts",
        find: "2 * away.length < members.length",
        replace: "away.length < members.length",
      },
    ],
  },
  {
    name: "cut-off-node-taken-at-its-word",
    rule: "calls",
    why: "a node that is cut off may have missed changes of the layout",
    edits: [
      {
        file: "src/cli/admin/layout-command.ts",
        find: "|| hearsEnough(refusedUnder) ||",
        replace: "|| !hearsEnough(refusedUnder) ||",
      },
    ],
  },
  {
    name: "cut-stalls-a-move-in-silence",
    rule: "calls",
    why: "the status says why a move stands still",
    edits: [
      {
        file: "src/server/admin/status/link-risks.ts",
        find: "return isCut && (needs(one, other) || needs(other, one));",
        replace: "return isCut && needs(one, other) && needs(other, one);",
      },
    ],
  },
  {
    name: "signal-keeps-an-unread-subscription",
    rule: "watches",
    why: "a signal may live as long as the program",
    edits: [
      {
        file: "src/client/subscriptions/subscription.ts",
        find: "this.#signal = signal;",
        replace: "this.#signal = signal; this.#heedSignal();",
      },
    ],
  },
  {
    name: "signal-keeps-a-failed-subscription",
    rule: "watches",
    why: "a signal may live as long as the program",
    edits: [
      {
        file: "src/client/subscriptions/subscription.ts",
        find: "onAbortUntil(this.#consumer.ending,",
        replace: "onAbortUntil(new AbortController().signal,",
      },
    ],
  },
  {
    name: "signal-keeps-a-closed-client",
    rule: "calls",
    why: "a signal may live as long as the program",
    edits: [
      {
        file: "src/client/routing/dispatcher.ts",
        find: "this.#closing.abort();",
        replace: "",
      },
    ],
  },
];
