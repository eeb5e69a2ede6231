/** Regions, nodes, partitions, placement and layout versions: who holds what. Pure. */
export { awaitedMembers } from "./awaited-members.js";
export { changeLayout, createLayout, nextMemberNumber } from "./build-layout.js";
export { continueLayout, isJoinedAgain, readdressed, withListedAddresses } from "./continue-layout.js";
export { decodeLayout, encodeLayout, layoutHash } from "./encode-layout.js";
export { withBytesLacking } from "./lacking-room.js";
export type { Layout, Member, Move } from "./layout.js";
export { hasSameReplicaSets, layoutDifferences } from "./layout-differences.js";
export { LayoutError } from "./layout-error.js";
export { MAX_CAPACITY, MAX_MBPS, MAX_PARTITION_COUNT, MAX_REPLICAS_PER_REGION } from "./layout-fields.js";
export {
  abortChange,
  advanceMoves,
  applyChange,
  type LayoutEdit,
  letGo,
  type Newcomer,
  planOf,
  stageChange,
  tellsOfRemoval,
  unstageChange,
  withMember,
} from "./layout-steps.js";
export { LayoutView, standInFor, viewOf } from "./layout-view.js";
export { hostIdOf, hostOfAddress, hostsInTurn, machineKeyOf } from "./machines.js";
export { groupsOf, isMajority, meetsMajority } from "./majorities.js";
export { filledAnew, partitionsToDoubt, takenOverEarly, withReturned } from "./missed-steps.js";
export { partitionOf, partitionOfPrefix } from "./partition.js";
export { EPOCH_NUMBERS, EPOCH_VERSIONS, giveUpMembers, hasTakenOver, removeMember } from "./remove-member.js";
export { type LayoutName, nameOf, succeeds, successorFault } from "./succession.js";
