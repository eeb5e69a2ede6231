/**
 * Removes dead members. The node that is asked makes the next layout if that is safe as far as it can see: the member
 * is down, and a majority of all members is alive and has this node's layout. Of two equal halves, only the one with the first
 * member may go on. So the two sides of a network partition cannot remove each other's members.
 *
 * The node cannot see whether the member is alive and only cut off from itself. Until the other members have the new
 * layout, such a member may still take part in their quorums.
 */

import { FEATURES } from "../../codec/index.js";
import {
  encodeLayout,
  giveUpMembers,
  type Layout,
  LayoutError,
  type Member,
  removeMember,
  withReturned,
} from "../../topology/index.js";
import type { Environment } from "../environment.js";
import type { FeatureLevel } from "../gossip/feature-level.js";
import { badRequest, failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { Views } from "../stability/views.js";
import type { Propose } from "./layout-votes.js";

/** A layout travels in one frame, and nodes of the first release end a link over one of more than 8 MiB. */
const FIRST_RELEASE_BYTES_MAX = 4 * 1024 * 1024;

type Known = Pick<Views, "hasOurLayout">;

interface Parts {
  readonly views: Known;
  readonly featureLevel: Pick<FeatureLevel, "refusalOf">;
}

/** The layout without the member, and who has to agree to it, or why there is none. */
export function layoutWithout(
  environment: Environment,
  { featureLevel, views }: Parts,
  nodeId: string,
): ReturnType<Propose> {
  const voters = votersOn(environment, views, [nodeId], false);
  if ("kind" in voters) return voters;
  return proposal(voters, () => {
    const layout = noted(environment, featureLevel, removeMember(environment.view.layout, nodeId));
    const isForFirstRelease = featureLevel.refusalOf(FEATURES.layouts) !== undefined;
    if (isForFirstRelease && encodeLayout(layout).length > FIRST_RELEASE_BYTES_MAX)
      throw new LayoutError(
        `the layout takes more than ${FIRST_RELEASE_BYTES_MAX} bytes, too many for nodes of the first release, to which the cluster can still go back`,
      );
    return layout;
  });
}

/** The same without several members that were lost at once. Those who stay decide alone, however few they are. */
export function layoutWithoutLost(
  environment: Environment,
  { featureLevel, views }: Parts,
  nodeIds: readonly string[],
): ReturnType<Propose> {
  const voters = votersOn(environment, views, nodeIds, true);
  if ("kind" in voters) return voters;
  return proposal(voters, () =>
    noted(environment, featureLevel, giveUpMembers(environment.view.layout, nodeIds)),
  );
}

/** Earlier versions refuse a layout with the note, so it is left out until the upgrade is finalized. */
function noted({ view }: Environment, featureLevel: Parts["featureLevel"], next: Layout): Layout {
  return featureLevel.refusalOf(FEATURES.returns) === undefined ? withReturned(view.layout, next) : next;
}

/** Who has to agree to the removal of these members, or why they cannot be removed, or not yet. */
function votersOn(
  { liveness, self, view }: Environment,
  views: Known,
  nodeIds: readonly string[],
  areLost: boolean,
): readonly Member[] | Exclude<ReturnType<Propose>, { kind: "next" }> {
  for (const nodeId of nodeIds) {
    const member = view.memberById(nodeId);
    const removal = view.removalOf(nodeId);
    if (member === undefined && removal !== undefined)
      return refused(
        `${nodeId} was removed by layout ${removal.layoutVersion}${stillToRemove(view, nodeIds)}`,
      );
    if (member === undefined) {
      const known = view.layout.members.map((each) => each.nodeId).join(", ");
      return badRequest("node_id", `${nodeId} is not a member; the members are ${known}`);
    }
    if (member.number === self.number)
      return refused(
        `node ${nodeId} cannot remove itself; stop it for good and ask another node, or let it hand its data over: atoll admin layout remove ${nodeId}`,
      );
    if (liveness.isAlive(member.number))
      return refused(
        `node ${nodeId} is alive; stop it for good before you remove it, or let it hand its data over: atoll admin layout remove ${nodeId}`,
      );
  }
  if (liveness.isDiscovering)
    return {
      kind: "later",
      why: refused(
        "this node has just started, and may not have met all members yet; try again in a few seconds",
      ),
    };
  if (liveness.hasStoodStill)
    return {
      kind: "later",
      why: refused(
        "this node has just stood still, and may not have met all members again; try again in a few seconds",
      ),
    };
  const staying = view.layout.members.filter((each) => !nodeIds.includes(each.nodeId));
  const present = staying.filter((each) => liveness.isAlive(each.number));
  const astray = present.filter((each) => each.number !== self.number && !views.hasOurLayout(each.number));
  if (astray.length > 0)
    return {
      kind: "later",
      why: refused(
        `${astray.map((each) => each.nodeId).join(", ")} has another layout than this node, or has not reported its layout yet; try again in a few seconds`,
      ),
    };
  const { members } = view.layout;
  const all = areLost ? staying : members;
  if (present.length * 2 > all.length) return all;
  const isFirstHalf = present.length * 2 === all.length && present.some((each) => each === members[0]);
  if (isFirstHalf && !areLost) return staying;
  const away = all.filter((each) => !present.includes(each) && !nodeIds.includes(each.nodeId));
  const names = [...nodeIds, ...away.map((each) => each.nodeId)].join(" ");
  return refused(
    `this node reaches ${present.length} of the ${all.length} members${areLost ? " that would stay" : ""}, itself included, and a majority is needed; ask a node that reaches more. If all that it does not reach are lost for good or have lost their disks, give them up together: \`atoll admin remove-member ${names} --lost\``,
  );
}

/** A list that names a former member is refused as a whole, which must not look like a harmless repetition. */
function stillToRemove(view: Environment["view"], nodeIds: readonly string[]): string {
  const members = nodeIds.filter((nodeId) => view.memberById(nodeId) !== undefined);
  return members.length === 0
    ? ""
    : `; to give up the others, run \`atoll admin remove-member ${members.join(" ")} --lost\``;
}

function proposal(members: readonly Member[], make: () => Layout): ReturnType<Propose> {
  try {
    const layout = withoutEmptyPlan(make());
    return { kind: "next", layout, voters: members.map(({ number }) => number) };
  } catch (error) {
    if (error instanceof LayoutError) return refused(error.message);
    throw error;
  }
}

/** A plan may have named nobody but the members that are gone. */
function withoutEmptyPlan(layout: Layout): Layout {
  const { staged, ...rest } = layout;
  const isEmpty = staged?.replicasPerRegion === undefined && staged?.capacities.length === 0;
  return isEmpty ? rest : layout;
}

function refused(why: string): Failure {
  return failure("REMOVAL_REFUSED", `${why}; nothing was done`);
}
