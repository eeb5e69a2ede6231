/** What an operator does in a run: it takes nodes in and changes the layout, and asks one node after the other until one has done it. */
import type { LayoutOutcome, LayoutRequest } from "../../node/index.js";
import type { Layout, Member } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import type { FaultStage } from "./fault.js";

/** How often the operator asks the next node. Nodes refuse while another change is under way, or if they reach too few others. */
export const ASK_EVERY_MS = 400;
const JOIN_AGAIN_MS = 1_000;
/**
 * What becomes of a join that is refused for long after the faults of the run. The node stops asking, the operator gives it up once its last
 * requests have ended, and then it asks again. This repeats, because a disk may still stutter at the first time. All count in intervals of
 * `JOIN_AGAIN_MS`, and the last three from the beginning of a cycle.
 */
const IN_VAIN = { beginsAt: 75, isGivenUpAt: 10, asksAgainAt: 20, cycle: 40 };

interface Joining {
  readonly name: string;
  /** Whom the node asks, in turns. */
  readonly asked: readonly RunningNode[];
}

/** Makes a new node a member, and then what the operator plans for it. */
export function takeIn(
  stage: FaultStage,
  fault: PlannedFault,
  region: string,
  planned: (nodeId: string) => readonly LayoutRequest[],
  { name, asked: members }: Joining = { name: `${region}-at-${fault.atMs}`, asked: stage.nodes },
): void {
  const newcomer = { nodeId: name, region, zone: "a", host: name, ...addressesOn(name) };
  let isMember = false;
  let latest: Layout | undefined;
  // It may have started as a member of a side that is lost, and have become one of the other side, too. A second process takes that place.
  const startAgain = (): void => {
    const member = latest?.members.find(({ nodeId }) => nodeId === name);
    const isStarted = stage.nodes.some((node) => node.member.number === member?.number);
    if (isMember && latest !== undefined && member !== undefined && !isStarted) stage.join(member, latest);
  };
  stage.watchLayouts((_maker, layout) => {
    latest = layout;
    stage.time.soon(startAgain);
  });
  const take = (outcome: LayoutOutcome): void => {
    if (isMember || outcome.kind === "failed") return;
    const joined = outcome.layout.members.find(({ nodeId }) => nodeId === name);
    if (joined === undefined) return;
    isMember = true;
    // Two faults of one moment ask for the same node.
    if (stage.nodes.some(({ member }) => member.number === joined.number)) return;
    stage.join(joined, outcome.layout);
    startAgain();
    stage.fired(fault);
    operate(stage, fault, planned(name), 0);
  };
  const ask = (attempt: number): void => {
    if (isMember) return;
    const asked = members[(fault.peer + attempt) % members.length];
    const api = asked?.isUp === true ? asked.api : undefined;
    const inCycle = (attempt - IN_VAIN.beginsAt) % IN_VAIN.cycle;
    if (attempt < IN_VAIN.beginsAt || inCycle >= IN_VAIN.asksAgainAt)
      api?.changeLayout({ kind: "join", newcomer, number: undefined }, take);
    // Members that never started cannot tell an emptied one how it voted, so too few may be left to vote. The manual has this way out.
    else if (inCycle >= IN_VAIN.isGivenUpAt && !isNameTaken())
      api?.changeLayout({ kind: "give-up", nodeIds: [name] }, () => undefined);
    // It goes on also when faults stop: whoever was asked may have made it a member, and died before the answer.
    stage.time.schedule(JOIN_AGAIN_MS, () => ask(attempt + 1));
  };
  // Another fault may have brought a node of this name in.
  const isNameTaken = (): boolean => {
    const member = latest?.members.find(({ nodeId }) => nodeId === name);
    return stage.nodes.some((node) => node.member.number === member?.number);
  };
  // A cluster in which faults have stopped takes the node in sooner or later, and the changes that follow may remove any member.
  stage.holdsOffRest(() => !isMember && !isNameTaken() && members.some(({ isRemoved }) => !isRemoved));
  ask(0);
}

export function addressesOn(host: string): Pick<Member, "adminAddress" | "clientAddress" | "peerAddress"> {
  return { clientAddress: `${host}:1000`, peerAddress: `${host}:2000`, adminAddress: `${host}:3000` };
}

/** Plans a change, and begins it. That is refused until the change before is over. */
export function applied(edit: Extract<LayoutRequest, { kind: "stage" }>["edit"]): readonly LayoutRequest[] {
  return [
    { kind: "stage", edit },
    { kind: "apply", version: undefined },
  ];
}

/** Makes one request after the other, and asks the next node until one has done it. */
export function operate(
  stage: FaultStage,
  fault: PlannedFault,
  requests: readonly LayoutRequest[],
  first: number,
  nodes = stage.nodes,
): void {
  const endMs = stage.time.nowMs + fault.forMs;
  const ask = ([request, ...rest]: readonly LayoutRequest[], attempt: number): void => {
    if (request === undefined) return;
    const asked = nodes[(fault.peer + attempt) % nodes.length];
    const askNext = (): void => {
      if (stage.time.nowMs < endMs) stage.later(ASK_EVERY_MS, () => ask([request, ...rest], attempt + 1));
    };
    if (asked?.isUp !== true) return askNext();
    askOne(stage, asked, request, (isDone) => {
      if (!isDone) return askNext();
      stage.fired(fault);
      ask(rest, attempt);
    });
  };
  ask(requests, first);
}

/** Calls back once. A process that dies gives no answer, and the operator notices that its connection has ended. */
function askOne(
  stage: FaultStage,
  node: RunningNode,
  request: LayoutRequest,
  done: (isDone: boolean) => void,
): void {
  const { api } = node;
  let isOver = false;
  const end = (isDone: boolean): void => {
    if (isOver) return;
    isOver = true;
    done(isDone);
  };
  const watch = (): void => {
    if (!node.isUp || node.api !== api) end(false);
    else if (!isOver) stage.later(ASK_EVERY_MS, watch);
  };
  stage.holdsOffRest(() => !isOver && node.isUp && node.api === api);
  api.changeLayout(request, ({ kind }) => end(kind !== "failed"));
  watch();
}
