/** Nodes that answer about the layout of their cluster, and move no data. */
import { Server, ServerCredentials, type ServiceError, type sendUnaryData, status } from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import { describeLayout, layoutRequestOf } from "../../../src/server/admin/layout-calls.js";
import type { MemberReport } from "../../../src/server/admin/status/member-report.js";
import { encodeLayout } from "../../../src/server/requests/reply-encoding.js";
import {
  advanceMoves,
  applyChange,
  type Layout,
  type LayoutEdit,
  LayoutError,
  stageChange,
  unstageChange,
} from "../../../src/topology/index.js";
import { type admin, adminService, type kv, kvService } from "../../../src/wire/index.js";

const member = (nodeId: string, capacity: number) => ({ nodeId, region: "eu", capacity, isAlive: true });

/**
 * Of a cluster that begins every change of its layout, and of which somebody ends each before anything has moved. n1 holds the data; to put
 * n2 in its place is planned.
 */
export function nodeOfEndedChange(isPlanned = true): Promise<string> {
  return nodeWithLayout(
    "n1",
    () => (isPlanned ? planned() : { ...planned(), plan: null }),
    undefined,
    () => 4,
  );
}

/**
 * Of a cluster that has the next of these layouts at each look, and stays with the last one.
 * @param heard names the peers that the node hears, by the number of looks before
 */
export function nodeThatGoesThrough(
  layouts: readonly Layout[],
  heard: (looks: number) => readonly string[] = () => [],
): Promise<string> {
  let looks = 0;
  let layout: Layout | undefined;
  const describe = () => {
    const peers = heard(looks).map((nodeId) => ({ nodeId, isAlive: true }));
    layout = layouts[Math.min(looks++, layouts.length - 1)];
    if (layout === undefined) throw new Error("no layout was given");
    return describeLayout({ layout, status: () => ({ peers }) as never }, "n1", new Map());
  };
  return nodeWithLayout("n1", describe, undefined, undefined, () =>
    layout === undefined ? {} : encodeLayout(layout),
  );
}

/** Of a cluster that takes plans and applies none. @param asked gets what it is asked for */
export function nodeThatAppliesNothing(asked: unknown[]): Promise<string> {
  return nodeWithLayout(
    "n1",
    () => ({ ...planned(), plan: null }),
    ({ action }) => {
      asked.push(action);
      return action === "LAYOUT_ACTION_APPLY" ? { code: status.FAILED_PRECONDITION, details: "no" } : null;
    },
  );
}

/** Of a cluster with these reports of its members, which refuses every change. */
export function nodeThatHasHeard(
  layout: Layout,
  reports: ReadonlyMap<string, MemberReport>,
): Promise<string> {
  return nodeWithLayout(
    "n1",
    () => describeLayout({ layout, status: () => ({ peers: [] }) as never }, "n1", reports),
    () => ({ code: status.FAILED_PRECONDITION, details: "the node was asked" }),
  );
}

/** Of a cluster in which n1 has capacity 3, n2 waits, and capacity 2 is planned for n3. @param asked gets the changes */
export function nodeThatTakesPlans(asked: admin.ChangeLayoutRequest__Output[]): Promise<string> {
  const members = [member("n1", 3), member("n2", 0), member("n3", 0)];
  const plan = { replicasPerRegion: 1, members: [member("n1", 3), member("n2", 0), member("n3", 2)] };
  return nodeWithLayout(
    "n1",
    () => ({ ...planned(), members, plan }),
    (change) => {
      asked.push(change);
      return null;
    },
  );
}

/**
 * Of a cluster that adds to its plan and forgets it as a real one does.
 * @param kept has its layout at any time
 * @param meanwhile what another operator plans just before each revert
 */
export function nodeThatKeepsPlans(kept: { layout: Layout }, meanwhile?: LayoutEdit): Promise<string> {
  return nodeWithLayout(
    "n1",
    () => describeLayout({ layout: kept.layout, status: () => ({ peers: [] }) as never }, "n1", new Map()),
    (change) => {
      const asked = layoutRequestOf(change);
      try {
        if (asked.kind === "unstage" && meanwhile !== undefined)
          kept.layout = stageChange(kept.layout, meanwhile);
        if (asked.kind === "unstage" && (asked.version ?? kept.layout.version) !== kept.layout.version)
          throw new LayoutError("the layout has another version by now");
        kept.layout =
          asked.kind === "stage" ? stageChange(kept.layout, asked.edit) : unstageChange(kept.layout);
        return null;
      } catch (error) {
        if (!(error instanceof LayoutError)) throw error;
        return { code: status.FAILED_PRECONDITION, details: error.message };
      }
    },
    () => kept.layout.version,
  );
}

/** What happens beside the calls of a command. */
interface Mishaps {
  /** Another operator plans this just before a plan. */
  readonly ahead?: LayoutEdit;
  /** Another operator plans this just before an apply. */
  readonly meanwhile?: LayoutEdit;
  /** An apply is made, and its answer is lost. */
  readonly losesAnswer?: boolean;
  /** The node stops once it has answered a change. */
  readonly stops?: boolean;
}

/** Of a cluster that plans, applies and reverts as a real one does. Its moves end at once. @param kept has its layout at any time */
export function nodeThatApplies(kept: { layout: Layout }, mishaps: Mishaps = {}): Promise<string> {
  const first = kept.layout;
  return nodeWithLayout(
    "n1",
    () =>
      mishaps.stops === true && kept.layout !== first
        ? undefined
        : describeLayout({ layout: kept.layout, status: () => ({ peers: [] }) as never }, "n1", new Map()),
    (change) => {
      const asked = layoutRequestOf(change);
      try {
        if (asked.kind === "stage" && mishaps.ahead !== undefined)
          kept.layout = stageChange(kept.layout, mishaps.ahead);
        if (asked.kind === "apply" && mishaps.meanwhile !== undefined)
          kept.layout = stageChange(kept.layout, mishaps.meanwhile);
        if (![0, kept.layout.version].includes(Number(change.version)))
          throw new LayoutError("the layout has another version by now");
        if (asked.kind === "stage") kept.layout = stageChange(kept.layout, asked.edit);
        if (asked.kind === "unstage") kept.layout = unstageChange(kept.layout);
        if (asked.kind !== "apply") return null;
        kept.layout = [1, 2, 3].reduce((at) => advanceMoves(at, () => true) ?? at, applyChange(kept.layout));
        return mishaps.losesAnswer === true
          ? { code: status.UNAVAILABLE, details: "Connection dropped" }
          : null;
      } catch (error) {
        if (!(error instanceof LayoutError)) throw error;
        return { code: status.FAILED_PRECONDITION, details: error.message };
      }
    },
    () => kept.layout.version,
  );
}

/**
 * Of a cluster with these members, which removes each one that it is asked to, except `refused`.
 * @param removed gets their ids
 */
export function nodeThatRemoves(
  members: NonNullable<admin.DescribeLayoutResponse["members"]>,
  removed: string[],
  refused?: string,
): Promise<string> {
  const describe = () => ({ version: 4, partitionCount: 16, replicasPerRegion: 1, members, moving: [] });
  return nodeWithLayout("n1", describe, undefined, undefined, undefined, (nodeId) => {
    if (nodeId === refused) return { code: status.FAILED_PRECONDITION, details: "not now" };
    removed.push(nodeId);
    return null;
  });
}

function planned(): admin.DescribeLayoutResponse {
  return {
    version: 4,
    partitionCount: 16,
    replicasPerRegion: 1,
    members: [member("n1", 1), member("n2", 0)],
    plan: {
      replicasPerRegion: 1,
      members: [
        { nodeId: "n1", capacity: 0, isLeaving: true },
        { nodeId: "n2", capacity: 1 },
      ],
    },
    moving: [],
  };
}

/**
 * Of a cluster in which n2 gets its capacity, and copies one partition until the layout was asked for so many times.
 * @param onLook hears of each of these questions
 * @param fetching what the node says that it fetches
 */
export function nodeThatCopies(
  looks: number,
  onLook: () => void,
  fetching: () => admin.GetStatusResponse,
): Promise<string> {
  let left = looks;
  return nodeWithLayout(fetching, () => {
    onLook();
    const isBeforePlan = left-- === looks;
    const moving = !isBeforePlan && left > 0 ? [{ partition: 0, step: "MOVE_STEP_COPY" } as const] : [];
    return { ...planned(), plan: null, members: [member("n1", 1), member("n2", 1)], moving };
  });
}

/** n1 leaves this cluster, and everything has moved. */
function leaving(): admin.DescribeLayoutResponse {
  const members = [{ ...member("n1", 0), isLeaving: true }, member("n2", 1)];
  return { version: 4, partitionCount: 16, replicasPerRegion: 1, members, moving: [] };
}

/**
 * Of a cluster that n1 leaves, where everything has moved. It answers three times.
 * @param others has the client address of n2, and the members for which the change waits
 */
export function nodeThatFallsSilent(
  nodeId: string,
  others: { readonly address?: string; readonly waitsFor?: string[] } = {},
): Promise<string> {
  let answers = 3;
  const { address, waitsFor = [] } = others;
  const describe = () => (answers-- <= 0 ? undefined : { ...leaving(), waitsFor });
  const listed = address === undefined ? [] : [{ nodeId: "n2", clientAddress: address }];
  return nodeWithLayout(
    nodeId,
    describe,
    undefined,
    () => 4,
    () => ({ members: listed }),
  );
}

/** This is n1, which leaves. Each question for a later layout lets the move take a step, and the node ends with the last one. */
export function nodeThatLeavesQuickly(moving: Layout): Promise<string> {
  let layout = moving;
  const describe = () =>
    layout.members.some(({ nodeId }) => nodeId === "n1")
      ? describeLayout({ layout, status: () => ({ peers }) as never }, "n1", new Map())
      : undefined;
  const peers = moving.members.map(({ nodeId }) => ({ nodeId, isAlive: true }));
  return nodeWithLayout("n1", describe, undefined, undefined, (knownVersion) => {
    if (knownVersion > 0) layout = advanceMoves(layout, () => true) ?? layout;
    return layout.version > knownVersion ? {} : undefined;
  });
}

/** This is n2 of that cluster, or a node with the same id in the cluster that is named. */
export function nodeThatStays(hasOtherLeft: boolean, clusterId = ""): Promise<string> {
  return nodeWithLayout(
    () => ({ nodeId: "n2", clusterId }),
    () => (hasOtherLeft ? { ...leaving(), version: 5, members: [member("n2", 1)] } : leaving()),
  );
}

/**
 * @param self its id, or what makes its whole status
 * @returns where it listens, until the test has ended. Undefined: it breaks the connection.
 */
async function nodeWithLayout(
  self: string | (() => admin.GetStatusResponse),
  describe: () => admin.DescribeLayoutResponse | undefined,
  refusalOf: (change: admin.ChangeLayoutRequest__Output) => Partial<ServiceError> | null = () => null,
  versionAfter = (): number => 5,
  forClients = (_knownVersion: number): kv.Layout | undefined => ({}),
  remove: (nodeId: string) => Partial<ServiceError> | null = () => ({ code: status.UNIMPLEMENTED }),
): Promise<string> {
  const server = new Server();
  server.addService(kvService, {
    GetLayout: (
      { request }: { readonly request: kv.GetLayoutRequest__Output },
      done: sendUnaryData<kv.GetLayoutResponse>,
    ) => done(null, { layout: forClients(Number(request.knownVersion)) ?? null }),
  });
  server.addService(adminService, {
    GetStatus: (_call: unknown, done: sendUnaryData<admin.GetStatusResponse>) =>
      done(null, typeof self === "string" ? { nodeId: self } : self()),
    DescribeLayout: (_call: unknown, done: sendUnaryData<admin.DescribeLayoutResponse>) => {
      const layout = describe();
      if (layout === undefined) server.forceShutdown();
      else done(null, layout);
    },
    ChangeLayout: (
      { request }: { readonly request: admin.ChangeLayoutRequest__Output },
      done: sendUnaryData<admin.ChangeLayoutResponse>,
    ) => done(refusalOf(request), { layoutVersion: versionAfter() }),
    RemoveMember: (
      { request }: { readonly request: admin.RemoveMemberRequest__Output },
      done: sendUnaryData<admin.RemoveMemberResponse>,
    ) => done(remove(request.nodeId), { layoutVersion: versionAfter() }),
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  onTestFinished(() => server.forceShutdown());
  return `127.0.0.1:${port}`;
}
