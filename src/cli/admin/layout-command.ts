/** `atoll admin layout`: shows who holds the data, and moves it to other nodes while they serve. */
import { setTimeout as pause } from "node:timers/promises";
import { Command } from "commander";
import { type AdminClient, AtollError, type LayoutEdit, type LayoutReport } from "../../client/index.js";
import { MAX_CAPACITY, MAX_MBPS, MAX_REPLICAS_PER_REGION } from "../../topology/index.js";
import { ANY_NODE, addEndpointOptions, type EndpointOptions, LAYOUT_TIMEOUT_MS } from "../client-options.js";
import { failureOf, withAnyAdmin } from "../client-session.js";
import { CommandFailure, EXIT, failed, printDocument, usageError } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import { ProgressBar } from "../progress-bar.js";
import { tellOnSignals } from "../stop-on-signals.js";
import { counted } from "../table.js";
import { failUnconfirmedFirst, type RemovalOptions, removeDead } from "./dead-removal.js";
import { type AskedNode, askedNode, isMember, layoutElsewhere } from "./layout-departure.js";
import { adding, checkNames, nodesNamed, replacing } from "./layout-edits.js";
import {
  abandonedOf,
  hasEmptyPlan,
  hearsEnough,
  isUnderWay,
  type LayoutGoal,
  plannedShares,
  type Shares,
  sharesAfterMoves,
  unmovedOf,
} from "./layout-outcome.js";
import { awaitedText, layoutText, roomText, underWayText, unknownRoomText } from "./layout-text.js";

/** A busy node may miss a look at the move. */
const FAILURES_MAX = 4;
const HEARING_PAUSE_MS = 250;
/** Without a terminal there is no bar, and a line tells this often how far a move is. */
const PROGRESS_LINE_MS = 10_000;
/** A node that leaves has to wait for the same members so long before the command says so. */
const LAST_MOMENTS_MS = 5_000;
const VERSION_MAX = 999_999_999;

const HELP = `
A change is planned first. Nothing moves before it is applied:

  atoll admin layout add NODE       plan data for a node that waits
  atoll admin layout plan           show what would move
  atoll admin layout apply          move it, while all nodes serve

With --json: {version, partitionCount, replicasPerRegion, members: [{nodeId, region, zone, host, capacity, isAlive, isLeaving,
partitions, dataBytes}], plan: {replicasPerRegion, partitionsMoved, estimatedMs, problem, members: [{nodeId, capacity, isLeaving,
partitions, partitionsReceived, bytesReceived, bytesLacking}], flows: [{from, to, partitions, bytes}]}, moving: {copy, both, leave},
progress: {partitions, partitionsDone, partitionsPerSecond, leftMs, sinceStepMs}, moves: [{partition, step, from: [nodeId],
to: [nodeId]}], waitsFor: [nodeId], maxMbps}. plan is left out if nothing is planned, progress if nothing moves, and a figure of
progress if it is unknown. A flow has an empty from for new copies, and an empty to for dropped ones. maxMbps is 0 if only the
configuration of each node bounds the pace.`;

const WAIT_HELP = `
Exits with 0 once nothing moves, and with 1 if the change is aborted meanwhile. It cannot tell of an abort that was over before it began:
"atoll admin layout" shows what came of that. A node that hears fewer than half of the members may have missed a change. If it knows of
none, the command waits up to --timeout for it to hear more, and then exits with 4.
With --json: the layout, as "atoll admin layout --json" prints it.`;

const GOES_ON = "The change that was applied goes on. To end it, run `atoll admin layout abort`.";
const ONLY_WAIT_ENDED =
  "interrupted: only the waiting has ended, not the move. `atoll admin layout wait` follows it again, and `atoll admin layout abort` ends it";
const HAS_LEFT =
  "the node that was asked has left the cluster; to see the layout, run `atoll admin layout` with the address of a node that stays";
const MAY_HAVE_LEFT =
  "the node that was asked was about to leave, and does not answer any more. No other member could be asked whether it has left or has " +
  "crashed: keep its data folder until `atoll admin layout` at a node that stays no longer lists it";
const KEEP_FOLDER =
  "Keep its data folder, which may have writes that no other node has. Start the node again, and run `atoll admin layout wait` at a node that stays.";

/** What the command has learnt last. */
interface LastLook {
  readonly layout: LayoutReport;
  /** The node that was asked was to leave, and is gone. This text says what is known of it, in place of the layout. */
  readonly farewell?: string;
}

/** A change that a command is to follow. */
interface Begun {
  /** This command has applied the change itself. */
  readonly isOwn: boolean;
  readonly planned: LayoutGoal | undefined;
  readonly shares: Shares;
  /** The layout of this version has the change. Versions only rise, also when members are given up. */
  readonly version: number;
}

/** The connection has broken, and a balancer has given the next one to a member that lags or is cut off. */
class OlderLayoutError extends Error {}

interface ShowOptions extends EndpointOptions {
  readonly all?: boolean;
}

interface AddOptions extends EndpointOptions {
  readonly capacity?: number;
}

interface ApplyOptions extends EndpointOptions {
  /** commander keeps what --version means for itself. */
  readonly only?: number;
  readonly maxMbps?: number;
  readonly force?: boolean;
  readonly wait: boolean;
}

export function layoutCommand(): Command {
  const command = new Command("layout")
    .description("show who holds the data, and move it to other nodes")
    .addHelpText("after", HELP);
  const capacity = wholeNumberIn(0, MAX_CAPACITY);

  addEndpointOptions(
    command
      .command("plan", { isDefault: true })
      .description("show who holds the data, what is planned, and how far a move is (default)")
      .option("--all", "list every partition that moves, and every flow of the plan")
      // A word that is no other command arrives here.
      .allowExcessArguments(),
    undefined,
    ANY_NODE,
  ).action((options: ShowOptions, { args: [word] }: Command) => {
    if (word === undefined) return show(options);
    const known = command.commands.map((each) => each.name()).join(", ");
    throw usageError(`there is no command "layout ${word}"; the commands are ${known}`);
  });

  verb(command, "add", "plan data for nodes that hold none")
    .argument("<NODE...>", "their ids; the name of a host with cores stands for all its nodes")
    .option(
      "--capacity <N>",
      "how much they take, compared with the others (default: 1, or what they have already)",
      capacity,
    )
    .action((nodes: string[], options: AddOptions) =>
      plan(options, (layout) => adding(layout, nodesNamed(layout, nodes), options.capacity)),
    );

  verb(command, "remove", "plan to empty nodes, which then leave the cluster")
    .argument(
      "<NODE...>",
      "their ids, or names of hosts with cores; for a dead node, use `atoll admin remove-member`",
    )
    .action((nodes: string[], options: EndpointOptions) =>
      plan(options, (layout) => ({ leaving: nodesNamed(layout, nodes) })),
    );

  verb(command, "replace", "plan to put a node in the place of another one, which leaves")
    .argument("<OLD>", "the node that leaves")
    .argument("<NEW>", "a node of the same region that waits")
    .action((old: string, next: string, options: EndpointOptions) =>
      plan(options, (layout) => replacing(layout, old, next)),
    );

  verb(command, "add-region", "plan data for all nodes of a region")
    .argument("<REGION>", "its name")
    .action((region: string, options: EndpointOptions) =>
      plan(options, (layout) => adding(layout, nodesIn(layout, region))),
    );

  verb(command, "remove-region", "plan to give regions up: their nodes are emptied and leave")
    .argument("<REGION...>", "their names")
    .option("--lost", "they are gone for good: remove their nodes at once, with what only they have")
    .option("--yes", "with --lost: do not ask")
    .action((regions: string[], options: RemovalOptions) =>
      options.lost === true
        ? giveUp(regions, options)
        : plan(options, (layout) => ({ leaving: regions.flatMap((region) => nodesIn(layout, region)) })),
    );

  verb(command, "capacity", "plan how much a node takes, compared with the others")
    .argument("<NODE>", "its id, or the name of a host with cores for each of its nodes")
    .argument("<N>", "0 to 1,000; 0 empties the node, which stays a member", capacity)
    .action((node: string, size: number, options: EndpointOptions) =>
      plan(options, (layout) => adding(layout, nodesNamed(layout, [node]), size)),
    );

  verb(command, "replicas", "plan how many copies of the data each region has")
    .argument("<N>", "1 to 16", wholeNumberIn(1, MAX_REPLICAS_PER_REGION))
    .action((count: number, options: EndpointOptions) => plan(options, () => ({ replicasPerRegion: count })));

  verb(command, "apply", "begin what is planned, and wait until it is done")
    .option("--only <VERSION>", "only if the layout still has this version", wholeNumberIn(1, VERSION_MAX))
    .option(
      "--max-mbps <N>",
      "megabits that each node may take in during a second while the data moves (default: what its configuration allows)",
      wholeNumberIn(1, MAX_MBPS, ", in megabits a second"),
    )
    .option("--force", "begin although a disk seems too small for what its node is to get")
    .option("--no-wait", "return once the move has begun")
    .action((options: ApplyOptions) => apply(options));

  verb(command, "wait", "wait until the change that is under way is done")
    .addHelpText("after", WAIT_HELP)
    .action((options: EndpointOptions) =>
      follow(options, async (admin) => {
        const planned = await informedLook(admin, options);
        return { isOwn: false, planned, shares: sharesAfterMoves(planned), version: planned.version };
      }),
    );

  verb(command, "abort", "end a change that is under way; what has moved by then stays").action(
    (options: EndpointOptions) =>
      change(
        options,
        (admin) => abort(admin, options),
        "the change is ended",
        "What has moved stays where it is. `atoll admin layout` shows who holds the data now, and what is still planned.",
      ),
  );

  verb(command, "revert", "forget what is planned").action((options: EndpointOptions) =>
    change(options, (admin) => revert(admin, options), "the plan is forgotten"),
  );
  return command;
}

function verb(command: Command, name: string, description: string): Command {
  return addEndpointOptions(command.command(name).description(description), LAYOUT_TIMEOUT_MS, ANY_NODE);
}

function nodesIn({ members }: LayoutReport, region: string): string[] {
  const nodes = members.filter((member) => member.region === region).map(({ nodeId }) => nodeId);
  if (nodes.length > 0) return nodes;
  const known = [...new Set(members.map((member) => member.region))].join(", ");
  throw usageError(`no member is in region ${region}; the regions are ${known}`);
}

async function show(options: ShowOptions): Promise<void> {
  const layout = await withAnyAdmin(options, (admin) => describe(admin, options));
  if (!hearsEnough(layout)) process.stderr.write(`warning: ${cutOffText(layout)}\n`);
  if (options.json === true) printDocument(layout);
  else process.stdout.write(`${layoutText(layout, options.all)}\n`);
}

function describe(admin: AdminClient, { timeout }: EndpointOptions): Promise<LayoutReport> {
  return admin.layout.describe({ timeoutMs: timeout });
}

function cutOffText({ members }: LayoutReport): string {
  const heard = members.filter(({ isAlive }) => isAlive).length;
  return `this node hears only ${heard} of ${members.length} members, itself included, so it may have missed changes of the layout. If it is cut off, name a node of the larger side with --endpoint.`;
}

/** A node refuses a change by the layout that it has. One that is cut off may thus deny a plan or a move that the others have. */
async function withChangingAdmin<Result>(
  options: EndpointOptions,
  work: (admin: AdminClient) => Promise<Result>,
): Promise<Result> {
  let refusedUnder: LayoutReport | undefined;
  try {
    return await withAnyAdmin(options, (admin) =>
      work(admin).catch(async (error: unknown) => {
        if (error instanceof AtollError && error.code === "FAILED_PRECONDITION")
          refusedUnder = await describe(admin, options).catch(() => undefined);
        throw error;
      }),
    );
  } catch (error) {
    if (refusedUnder === undefined || hearsEnough(refusedUnder) || !(error instanceof CommandFailure))
      throw error;
    throw error.followedBy(`Note that ${cutOffText(refusedUnder)}`);
  }
}

/** A node that is cut off may have missed the beginning of a change, so its word that nothing moves does not count. */
async function informedLook(admin: AdminClient, options: EndpointOptions): Promise<LayoutReport> {
  const deadlineMs = performance.now() + options.timeout;
  for (; ; await pause(HEARING_PAUSE_MS)) {
    const layout = await describe(admin, options);
    if (isUnderWay(layout) || hearsEnough(layout)) return layout;
    if (performance.now() < deadlineMs) continue;
    const heard = layout.members.filter(({ isAlive }) => isAlive).length;
    throw new CommandFailure({
      exitCode: EXIT.unavailable,
      code: "UNAVAILABLE",
      message: `the node that was asked hears only ${heard} of ${layout.members.length} members, itself included, so it cannot tell whether data moves`,
      advice: "Name another node with --endpoint. `atoll admin status` shows which members this one misses.",
    });
  }
}

/** Adds to the plan, and shows it. Only the cluster can tell whether a plan moves anything, so an empty one is taken back afterwards. */
async function plan(options: EndpointOptions, editOf: (layout: LayoutReport) => LayoutEdit): Promise<void> {
  const layout = await withChangingAdmin(options, async (admin) => {
    const before = await describe(admin, options);
    const edit = editOf(before);
    checkNames(before, edit);
    const { layoutVersion } = await admin.layout.plan(edit, { timeoutMs: options.timeout });
    try {
      const after = await describe(admin, options);
      // In a later layout, the plan may be somebody else's.
      if (after.version !== layoutVersion || !hasEmptyPlan(after)) return after;
      await dropEmptyPlan(admin, layoutVersion, options);
      return await describe(admin, options);
    } catch (error) {
      throw failureAfter(`the plan is changed, by layout ${layoutVersion}`, error);
    }
  });
  if (options.json === true) printDocument(layout);
  else process.stdout.write(`${layoutText(layout)}\n`);
}

/** A call that fails after the change knows nothing of it, and may say that nothing was done. */
function failureAfter(done: string, thrown: unknown): CommandFailure {
  if (thrown instanceof CommandFailure) return thrown.afterChange();
  const { code, message, metadata, reason } = AtollError.from(thrown);
  const error = new AtollError({
    code,
    reason,
    metadata,
    message: `${done}. As for the next call: ${message}`,
  });
  return failureOf(error, "`atoll admin layout` shows how things are.").afterChange();
}

/** Somebody may have added to the plan since it was empty. Then the cluster refuses, and the plan stays. */
async function dropEmptyPlan(admin: AdminClient, version: number, options: EndpointOptions): Promise<void> {
  try {
    await admin.layout.revert({ timeoutMs: options.timeout, version });
    process.stderr.write("nothing changes: the cluster is like that already, so there is nothing to apply\n");
  } catch (error) {
    if (!(error instanceof AtollError) || error.code !== "FAILED_PRECONDITION") throw error;
  }
}

/** Removes all nodes of regions that are lost, in one step: none of them counts among those that have to agree. */
async function giveUp(regions: readonly string[], options: RemovalOptions): Promise<void> {
  const names = regions.join(" ");
  await change(
    options,
    async (admin) => {
      const layout = await describe(admin, options);
      const nodes = regions.flatMap((region) => nodesIn(layout, region));
      return await removeDead(admin, names, { ...options, areRegions: true }, () =>
        admin.layout.giveUp(nodes, { timeoutMs: options.timeout }),
      );
    },
    `given up: ${names}`,
  ).catch((error) => failUnconfirmedFirst(options, error));
}

/** Former replicas hand their data over after an abort, too. If one of them is away, the next change has to wait for it. */
async function abort(
  admin: AdminClient,
  options: EndpointOptions,
): Promise<{ readonly layoutVersion: number }> {
  const changed = await admin.layout.abort({ timeoutMs: options.timeout });
  // The abort is made, whether or not the node answers again.
  const awaited = await describe(admin, options).then(awaitedText, () => "");
  if (awaited !== "")
    process.stderr.write(`the handover of partitions is not over: it waits for ${awaited}\n`);
  return changed;
}

/** Whoever reverts during a move may mean to end that. */
async function revert(
  admin: AdminClient,
  options: EndpointOptions,
): Promise<{ readonly layoutVersion: number }> {
  const isMoving = isUnderWay(await describe(admin, options));
  try {
    const changed = await admin.layout.revert({ timeoutMs: options.timeout });
    if (isMoving) process.stderr.write(`${GOES_ON}\n`);
    return changed;
  } catch (error) {
    const isRefused = error instanceof AtollError && error.code === "FAILED_PRECONDITION";
    throw isMoving && isRefused ? failureOf(error, GOES_ON) : error;
  }
}

async function change(
  options: EndpointOptions,
  act: (admin: AdminClient) => Promise<{ readonly layoutVersion: number }>,
  said: string,
  advice?: string,
): Promise<void> {
  const { layoutVersion } = await withChangingAdmin(options, act);
  if (options.json === true) printDocument({ layoutVersion });
  else
    process.stdout.write(`${said}, by layout ${layoutVersion}${advice === undefined ? "" : `. ${advice}`}\n`);
}

function apply(options: ApplyOptions): Promise<void> {
  const { maxMbps, only, timeout: timeoutMs } = options;
  const begin = async (admin: AdminClient): Promise<Begun> => {
    const layout = await describe(admin, options);
    const { plan: planned, version } = layout;
    const cramped = options.force === true ? "" : roomText(planned);
    if (cramped !== "")
      throw failed(
        `${cramped}; nothing was begun`,
        "Make room, or plan less for it with `atoll admin layout capacity`. If the estimate is wrong, add --force.",
      );
    const unknown = unknownRoomText(layout);
    if (unknown !== "") process.stderr.write(`warning: ${unknown}\n`);
    // Of no other version, so that it is known what was applied.
    const { layoutVersion } = await admin.layout.apply({
      timeoutMs,
      version: only ?? version,
      ...(maxMbps === undefined ? {} : { maxMbps }),
    });
    return { isOwn: true, planned, shares: plannedShares(layout), version: layoutVersion };
  };
  return follow(options, begin);
}

/**
 * Waits until a change is done, unless told not to, and shows the layout.
 *
 * @param begin resolves to what the change is to come to
 */
async function follow(
  options: EndpointOptions & { readonly wait?: boolean },
  begin: (admin: AdminClient) => Promise<Begun>,
): Promise<void> {
  const bar = ProgressBar.onStderr("partitions");
  try {
    const { farewell, layout } = await withChangingAdmin(options, async (admin): Promise<LastLook> => {
      const asked = await askedNode(admin, options);
      const begun = await begin(admin);
      const signals = tellOnSignals(() => {
        bar.clear();
        process.stderr.write(`${ONLY_WAIT_ENDED}\n`);
      });
      try {
        return options.wait === false
          ? { layout: await describe(admin, options) }
          : await moved(admin, options, bar, { asked, ...begun });
      } catch (error) {
        throw begun.isOwn ? failureAfter(`the move has begun, by layout ${begun.version}`, error) : error;
      } finally {
        signals.close();
      }
    });
    bar.clear();
    if (farewell !== undefined) process.stderr.write(`${farewell}\n`);
    if (options.json === true) printDocument(layout);
    else if (farewell === undefined) process.stdout.write(`${layoutText(layout)}\n`);
  } finally {
    bar.clear();
  }
}

/**
 * Resolves once all has moved as `planned`, and the members that were to leave are gone. Throws `CommandFailure` if nothing
 * moves any more and that is not so: after a success, somebody may switch off the machine of a node that was to be emptied.
 */
async function moved(
  admin: AdminClient,
  options: EndpointOptions,
  bar: ProgressBar,
  { asked, planned, shares, version }: Begun & { readonly asked: AskedNode },
): Promise<LastLook> {
  // The other commands of an operator start sooner without the code of local clusters.
  const { lastVersionUnderWay, movePollMs, pauseUntilLayout } = await import("../../../cluster/index.js");
  let total = 0;
  let last: LayoutReport | undefined;
  let moves = planned?.moves;
  let wait = { text: "", sinceMs: 0, isTold: false };
  let isHeldUp = false;
  const begunAtMs = performance.now();
  let lineAtMs = begunAtMs;
  const pauseAWhile = (): Promise<void> => {
    // A node that leaves cannot show the end of the move, so the command must not miss its last step.
    const known = last === undefined || isLeavingIn(last, asked) ? last?.version : lastVersionUnderWay(last);
    return pauseUntilLayout(admin, known ?? version, movePollMs(performance.now() - begunAtMs));
  };
  for (let failures = 0; ; await pauseAWhile()) {
    try {
      last = notOlder(await describe(admin, options), last?.version ?? version);
      moves ??= last.moves;
      const awaited = awaitedText(last);
      // The others stop talking to a node that has left, so in its last moments it may take them for dead.
      isHeldUp = awaited !== "" && awaited === wait.text && hearsEnough(last);
      if (awaited !== wait.text) wait = { text: awaited, sinceMs: performance.now(), isTold: false };
      const isSure = !isLeavingIn(last, asked) || performance.now() - wait.sinceMs >= LAST_MOMENTS_MS;
      if (awaited !== "" && isSure && !wait.isTold) {
        wait.isTold = true;
        bar.clear();
        process.stderr.write(`waits for ${awaited}\n`);
      }
      if (awaited !== "" || !isUnderWay(last)) {
        const abandoned = planned === undefined ? [] : abandonedOf(planned, last);
        const differences = abandoned.length > 0 ? abandoned : unmovedOf(shares, last);
        if (differences.length > 0) throw notAsPlanned(differences);
      }
      const { both, copy, leave } = last.moving;
      total = Math.max(total, both + copy + leave);
      // A partition has taken over two of its three steps when its next replicas serve alone.
      const done = total - copy - both - leave + both / 3 + (2 * leave) / 3;
      bar.update(Math.floor(done), total === 0 ? 1 : done / total);
      if (!isUnderWay(last)) {
        await checkArrival(admin, options, moves, last);
        return { layout: last };
      }
      if (process.stderr.isTTY !== true && performance.now() - lineAtMs >= PROGRESS_LINE_MS) {
        lineAtMs = performance.now();
        const seconds = Math.round((lineAtMs - begunAtMs) / 1_000);
        process.stderr.write(`after ${seconds} s: ${underWayText(last)}\n`);
      }
      failures = 0;
    } catch (error) {
      if (error instanceof CommandFailure) throw error;
      if (++failures > FAILURES_MAX) return await lastOf({ asked, isHeldUp, last, planned }, options, error);
    }
  }
}

/** Nodes that exchange partitions have as many after an abort as after the move. Only the replica sets tell the two apart. */
async function checkArrival(
  admin: AdminClient,
  { timeout: timeoutMs }: EndpointOptions,
  moves: LayoutReport["moves"],
  { version }: LayoutReport,
): Promise<void> {
  if (moves.length === 0) return;
  const sets = await admin.replicaSets(version, { timeoutMs }).catch((error: unknown): string[][] => {
    // The node may just have left the cluster.
    if (error instanceof AtollError) return [];
    throw error;
  });
  const stayed = moves.filter(({ from, partition }) =>
    from.some((nodeId) => sets[partition]?.includes(nodeId)),
  );
  if (stayed.length > 0) throw notAsPlanned([`${counted(stayed.length, "partition")} did not move`]);
}

function isLeavingIn({ members }: LayoutReport, asked: AskedNode): boolean {
  return members.some(({ isLeaving, nodeId }) => isLeaving && nodeId === asked.nodeId);
}

function notOlder(layout: LayoutReport, version: number): LayoutReport {
  if (layout.version >= version) return layout;
  throw new OlderLayoutError(
    `the node that answers has layout ${layout.version}, and the cluster has had ${version}`,
  );
}

function notAsPlanned(differences: readonly string[]): CommandFailure {
  return failed(
    `nothing moves any more, and the change is not complete: ${differences.join(", ")}`,
    "Somebody has ended it, or has begun another one. `atoll admin layout` shows who holds the data now.",
  );
}

/** What a command knows when the node that it follows has fallen silent. */
interface Followed {
  readonly asked: AskedNode;
  readonly last: LayoutReport | undefined;
  readonly planned: LayoutGoal | undefined;
  /** The change waited for the same members at the last two looks. */
  readonly isHeldUp: boolean;
}

/** The node that was asked is gone. It may have been one of those that were to leave, which go all at once, or it may have crashed. */
async function lastOf(
  { asked, isHeldUp, last, planned }: Followed,
  options: EndpointOptions,
  error: unknown,
): Promise<LastLook> {
  const cause = error instanceof Error ? error.message : String(error);
  const silence = failed(
    error instanceof OlderLayoutError
      ? `${cause}; the move goes on, so run \`atoll admin layout wait\` at another node`
      : `the node that was asked does not answer any more; the move goes on, so ask another node (${cause})`,
  );
  if (last === undefined || !isLeavingIn(last, asked)) throw silence;
  const layout = await layoutElsewhere(asked, last, options);
  if (layout !== undefined) {
    if (isMember(layout, asked.nodeId))
      throw failed(`${asked.nodeId} does not answer any more, and is still a member (${cause})`, KEEP_FOLDER);
    const abandoned = planned === undefined ? [] : abandonedOf(planned, layout);
    if (abandoned.length > 0) throw notAsPlanned(abandoned);
    return { layout, farewell: HAS_LEFT };
  }
  if (last.moving.copy + last.moving.both > 0) throw silence;
  if (isHeldUp)
    throw failed(
      `${asked.nodeId} does not answer any more, and may not have left: it was waiting for ${last.waitsFor.join(", ")} (${cause})`,
      KEEP_FOLDER,
    );
  return { layout: last, farewell: MAY_HAVE_LEFT };
}
