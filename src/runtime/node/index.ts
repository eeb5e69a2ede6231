/** The real runtime: this machine's clocks, timers, randomness, disk and network. Only servers and embedders use it. */

export { createOnce, replaceDurably } from "./durable-files.js";
export { FolderHistory } from "./folder-history.js";
export { freeBytes, lackBesideRoom, lacksInodes, roomToOpen } from "./free-space.js";
export { JoinLaterError } from "./grpc/grpc-acceptor.js";
export { packLayout, unpackLayout } from "./grpc/grpc-hello.js";
export { limitsFor } from "./grpc/grpc-limits.js";
export { AcceptedSockets, listenersOf } from "./grpc/grpc-sockets.js";
export { GrpcTransport } from "./grpc/grpc-transport.js";
export { hasSeekCompactions } from "./level/level-addon.js";
export type { LevelDatabase } from "./level/level-database.js";
export { isManifest, isTable } from "./level/level-names.js";
export { findNeeds } from "./level/level-needs.js";
export { filesKeptBy } from "./level/level-options.js";
export { LevelStore } from "./level/level-store.js";
export { tablesIn } from "./level/level-tables.js";
export { makeFolder, refuseBrokenLink } from "./make-folder.js";
export { NodeClock } from "./node-clock.js";
export { mayStartWithoutFiles, NodeDisk } from "./node-disk.js";
export { NodeRandom } from "./node-random.js";
export { NodeTimers } from "./node-timers.js";
export { PauseWatchingClock } from "./pause-watching-clock.js";
export { cannotRead, codeOf, withWayOut } from "./store-files.js";
