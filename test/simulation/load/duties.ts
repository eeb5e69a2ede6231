/**
 * What a healthy cluster has to get done while it is written to. A busy cluster never comes to rest, so each duty notes what there is to do
 * when it begins, and waits for that alone.
 */
import { type Actor, actorIncarnation, actorMember, VersionVector } from "../../../src/causality/index.js";
import type { RepairStep } from "../../../src/replication/index.js";
import { putOf, type RunningNode } from "../../../src/simulator/index.js";
import { expirationOf, type StoreKey } from "../../../src/storage/index.js";
import { risksAt } from "../risks.js";
import { WatchReader } from "../watch-reader.js";
import type { Scene } from "./scene.js";

/** Begins a duty. The function that it returns says what is left to do, or nothing once all is done. It throws if the duty has failed. */
type Duty = (scene: Scene) => () => string | undefined;

const CURRENT_WITHIN_MS = 2_000;

/** A duty of each node. */
function atEach(begin: (node: RunningNode, scene: Scene) => () => string | undefined): Duty {
  return (scene) => {
    let open = scene.nodes.map((node) => ({ node, left: begin(node, scene) }));
    return () => {
      open = open.filter(({ left }) => left() !== undefined);
      return open.map(({ left, node }) => `${node.member.nodeId} ${left()}`).join(", ") || undefined;
    };
  };
}

/** The records of one kind that are on the disk now have to go. */
function recordsGo(kind: string, isDue: (key: string, node: RunningNode) => boolean = () => true): Duty {
  return atEach((node) => {
    const { disk } = node.host;
    const end = String.fromCharCode(kind.charCodeAt(0) + 1);
    const marks = disk.snapshot().bytes.range(kind, end, Number.POSITIVE_INFINITY, false);
    let keys = marks.filter((key) => isDue(key, node));
    return () => {
      keys = keys.filter((key) => disk.peek(key) !== undefined);
      return keys.length === 0 ? undefined : `keeps ${keys.length}`;
    };
  });
}

/** Each replica has to reach, with the clock of this name, what any replica of its partition has now. */
function clocksReach(name: "durableClock" | "floor"): Duty {
  return atEach(({ api }, { nodes }) => {
    const present = nodes.flatMap((node) => node.api.inspect()?.partitions ?? []);
    return () => {
      const behind = api.inspect()?.partitions.filter(({ durableClock, partition, ...clocks }) => {
        const ours = VersionVector.from(name === "floor" ? clocks.floor : durableClock);
        const closed = new Map(clocks.closed);
        const isGone = (actor: Actor): boolean =>
          !durableClock.some(([other]) => other === actor) &&
          actorIncarnation(actor) <= (closed.get(actorMember(actor)) ?? 0);
        return present
          .filter((theirs) => theirs.partition === partition)
          .flatMap((theirs) => theirs.durableClock)
          .some(([actor, counter]) => ours.counterOf(actor) < counter && !isGone(actor));
      });
      return behind?.length === 0 ? undefined : `lags in ${behind?.map(({ partition }) => partition)}`;
    };
  });
}

/** The replicas have to do that again and again, until they are so near that it takes hardly longer than the way. */
const becomeCurrent: Duty = (scene) => {
  const { time } = scene.cluster.world;
  let [left, beganAtMs] = [clocksReach("durableClock")(scene), time.nowMs];
  return () => {
    const lagging = left();
    if (lagging !== undefined || time.nowMs - beganAtMs <= CURRENT_WITHIN_MS) return lagging;
    const tookMs = time.nowMs - beganAtMs;
    [left, beganAtMs] = [clocksReach("durableClock")(scene), time.nowMs];
    return `the last round took ${tookMs} ms`;
  };
};

function counterRises(name: string, by: number): Duty {
  return atEach(({ api }) => {
    const goal = (api.counters()[name] ?? 0) + by;
    const isIdle = api.status().partitionsHeld === 0;
    return () => (isIdle || (api.counters()[name] ?? 0) >= goal ? undefined : "has not");
  });
}

/** A watch of the busy keys shows a put that comes after it has begun. */
const watch: Duty = ({ cluster, nodes, random }) => {
  const reader = new WatchReader(cluster, "");
  const key = `watched${cluster.world.time.nowMs}`;
  reader.watch(random.oneOf(nodes).member.nodeId);
  return () => {
    if (reader.failure !== undefined) throw new Error(`the watch has failed: ${reader.failure.message}`);
    if (!reader.hasBegun) return "it has not begun";
    if (reader.shown.has(key)) return void reader.close();
    cluster.begin(random.oneOf(nodes).member.nodeId, putOf(key, "v"));
    return "it has not shown the put";
  };
};

/** A repair misses a peer that still builds its sketches after a crash. The operator then runs another one. */
const repair: Duty = ({ nodes, random }) => {
  const [{ api }, isFull] = [random.oneOf(nodes), random.chance(0.5)];
  let last: RepairStep | undefined;
  const begin = (): void => {
    last = undefined;
    api.repair(isFull, (step) => (last = step));
  };
  begin();
  return () => {
    const left = JSON.stringify(last ?? "there is no progress");
    if (last === undefined || last.kind === "progress") return left;
    if (last.kind === "done" && last.progress.nodesMissed.length === 0) return undefined;
    begin();
    return left;
  };
};

/** A report that walks through all rows of a node. */
function reportEnds(ask: (node: RunningNode, done: () => void) => void): Duty {
  return ({ nodes, random }) => {
    let isDone = false;
    ask(random.oneOf(nodes), () => (isDone = true));
    return () => (isDone ? undefined : "there is no answer");
  };
}

/** Whoever has started or was cut off has to serve again. */
export const RECOVERY: Readonly<Record<string, Duty>> = {
  "become ready": atEach(({ api }) => () => {
    const { reason, startProblem, writeProblem } = api.status();
    return reason || startProblem || writeProblem || undefined;
  }),
  "catch up": becomeCurrent,
  "deliver copies of sloppy writes": recordsGo("h"),
  "settle rows that are ahead": recordsGo("a"),
  "be safe":
    ({ cluster, nodes, random }) =>
    () =>
      risksAt(cluster, random.oneOf(nodes).member.nodeId).join("; ") || undefined,
};

/** These begin once the cluster has recovered. */
export const UPKEEP: Readonly<Record<string, Duty>> = {
  "keep up": clocksReach("durableClock"),
  "trim the logs": clocksReach("floor"),
  "deliver hints": atEach(({ api }) => () => {
    const away = api.hints().filter(({ oldestAgeMs, pending }) => pending > 0 || oldestAgeMs > 0);
    return away.length === 0 ? undefined : `keeps ${JSON.stringify(away)}`;
  }),
  "purge tombstones": recordsGo("t"),
  "remove expired rows": recordsGo(
    "x",
    (key, { host }) => expirationOf(key as StoreKey).expiresAtMs < host.runtime.clock.wallMs(),
  ),
  "forget past incarnations": atEach(({ api }, { nodes }) => () => {
    const longest = Math.max(...(api.inspect()?.partitions ?? []).map((each) => each.durableClock.length));
    return longest <= nodes.length ? undefined : `has a clock of ${longest} entries`;
  }),
  "blame nobody": atEach(({ api }) => () => {
    const { purgeBlockers, reclaimBlockers } = api.status();
    return [...purgeBlockers, ...reclaimBlockers].map(({ nodeId }) => `blames ${nodeId}`)[0];
  }),
  audit: counterRises("audit_rounds", 2),
  watch,
  repair,
  "make a digest": reportEnds(({ api }, done) => api.digest(done)),
  "list the buckets": reportEnds(({ api }, done) => api.bucketContents(2_000, done)),
};
