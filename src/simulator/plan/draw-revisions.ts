/**
 * Draws clients that revise a key after another client has changed it. The change comes at a moment at which faults aim
 * at a node, and many of the revisions go through that node, which may have missed the change.
 */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import type { PlannedRevision } from "./plan.js";
import type { RevisionStep } from "./revisions.js";
import { type Focus, nodesOf, type Shape } from "./shape.js";

const STORY_CHANCE = 0.35;
const REMOVE_CHANCE = 0.4;
/** The times of the steps before and after the focus. */
const CREATED_BEFORE_MS = 900;
const READ_BEFORE_MS = 450;
const CHANGED_AFTER_MS = [100, 900] as const;
/** A node that was away comes back within seconds, and fetches for some seconds more. */
const REVISIONS = 8;
const REVISED_AFTER_MS = [1_200, 9_000] as const;

export function drawRevisions(random: SeededRandom, shape: Shape): PlannedRevision[] {
  return shape.focuses.flatMap((focus, story) => {
    const own = random.split(`story/${story}`);
    return own.chance(STORY_CHANCE) ? storyOf(own, shape, focus, story) : [];
  });
}

function storyOf(
  random: SeededRandom,
  shape: Shape,
  { atMs, node }: Focus,
  story: number,
): PlannedRevision[] {
  const elsewhere = (node + 1 + random.below(nodesOf(shape) - 1)) % nodesOf(shape);
  const call = (step: RevisionStep, at: number, afterMs: number): PlannedRevision => ({
    kind: "revise",
    step,
    key: story,
    client: random.below(shape.clients),
    node: at,
    atMs: Math.max(0, Math.round(atMs + afterMs)),
    level: "QUORUM",
    timeoutMs: 2_000,
    isSloppy: false,
    isOrdered: true,
    retries: [],
    lingersMs: 0,
    isOfSession: false,
  });
  const isRemoved = random.chance(REMOVE_CHANCE);
  const kinds = isRemoved
    ? (["put-if-unchanged"] as const)
    : (["put-if-absent", "put-if-unchanged", "delete-as-read"] as const);
  const kind = random.oneOf(kinds);
  const through = [node, node, shape.victim, random.below(nodesOf(shape))];
  return [
    call("create", elsewhere, -CREATED_BEFORE_MS),
    call("read", elsewhere, -READ_BEFORE_MS),
    call(isRemoved ? "remove" : "change", elsewhere, random.between(...CHANGED_AFTER_MS)),
    ...Array.from({ length: REVISIONS }, () =>
      call(kind, through[random.below(through.length)] ?? node, random.between(...REVISED_AFTER_MS)),
    ),
  ];
}
