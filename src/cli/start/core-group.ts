/**
 * Runs the nodes of one host as a unit: they start together and end together. When one ends unexpectedly, the others
 * are stopped in order, and none is restarted. One that has left the cluster or was removed from it ends alone: the others
 * may be members still, or have to save their own writes.
 *
 * Each node holds data that no other node of the host has, so a host that runs only some of them would fail for some
 * of its keys. The supervisor sees the host end, and restarts it whole.
 *
 * Nodes that are new to a cluster join it one after the other. Each has to vote on the next one, and the first refusal ends the host
 * before the others have become members.
 *
 * The host is restarted as a unit, too. So `/startupz` of the first core also answers for the others, which the group asks for it.
 */
import { CoreChild, type CoreEnd } from "./core-child.js";
import type { CoreStart } from "./core-messages.js";

/** Longer than a node takes that abandons whatever does not end: then it hangs. */
const STOP_LIMIT_MS = 30_000;
/** Each node of a second history has to hear of the first one by itself, and then saves its writes. Members dial every two seconds. */
const HEARING_MS = 10_000;

/** Why a host ended although nobody stopped it. */
export interface GroupFailure extends CoreEnd {
  readonly nodeId: string;
}

export class CoreGroup {
  readonly children: readonly CoreChild[];
  /** Resolves when all that are members take requests; never, when one of them ends before, or when none is a member. */
  readonly ready: Promise<void>;
  /** Resolves when no process is left; with the first failure when there was one. */
  readonly ended: Promise<GroupFailure | undefined>;
  readonly #left: (nodeId: string, message: string) => void;
  /** The newcomers that do not listen yet. Only the first of them has been started. */
  readonly #joining: CoreChild[];
  #resolveReady: () => void = () => {};
  #resolveEnded: (failure: GroupFailure | undefined) => void = () => {};
  #isStopping = false;
  #failure: GroupFailure | undefined;
  /** The first node that was removed. The host fails with it if no member is left. */
  #removed: GroupFailure | undefined;
  #limit: NodeJS.Timeout | undefined;
  #hearing: NodeJS.Timeout | undefined;

  /**
   * Starts them.
   *
   * @param nodes by id
   * @param newcomers the ids of those that still have to join
   * @param left is told of each node that has left the cluster or was removed, and of each one of a second history but the first
   */
  constructor(
    nodes: ReadonlyMap<string, CoreStart>,
    newcomers: ReadonlySet<string>,
    left: (nodeId: string, message: string) => void,
  ) {
    this.#left = left;
    this.ready = new Promise((resolve) => {
      this.#resolveReady = resolve;
    });
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
    this.children = [...nodes].map(
      ([id, start]) =>
        new CoreChild(id, start, {
          listens: () => this.#joinAfter(id),
          ready: () => this.#lookWhetherReady(),
          signalled: () => this.stop(),
          probes: () => this.#startProblemBeside(id),
          ended: (end) => this.#oneEnded(id, end),
        }),
    );
    this.#joining = this.children.filter(({ id }) => newcomers.has(id));
    for (const child of this.children) if (this.#joining.indexOf(child) <= 0) child.start();
  }

  /** The nodes that have not ended. */
  get running(): readonly CoreChild[] {
    return this.children.filter(({ hasEnded }) => !hasEnded);
  }

  /** Asks all processes to stop, and kills those that hang. Idempotent; `ended` resolves when all have ended. */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const child of this.children) child.stop();
    this.#limit = setTimeout(() => this.kill(), STOP_LIMIT_MS);
  }

  /** At once. */
  kill(): void {
    for (const child of this.children) child.kill();
  }

  /** Starts the next newcomer, if it has waited for this node. */
  #joinAfter(nodeId: string): void {
    if (this.#isStopping || this.#joining[0]?.id !== nodeId) return;
    this.#joining.shift();
    this.#joining.at(0)?.start();
  }

  #lookWhetherReady(): void {
    const { running } = this;
    const isWell = !this.#isStopping && this.#failure === undefined;
    if (isWell && running.length > 0 && running.every(({ waitsFor }) => waitsFor === ""))
      this.#resolveReady();
  }

  /** Names the first other core that has to be waited for, and why. One that has ended as no member does not count. */
  async #startProblemBeside(nodeId: string): Promise<string | undefined> {
    const others = this.running.filter(({ id }) => id !== nodeId);
    const problems = await Promise.all(others.map((child) => child.startProblem()));
    if (this.#failure !== undefined)
      return `${this.#failure.nodeId}: it has failed, so this host is shutting down`;
    if (this.#isStopping) return "this host is shutting down";
    const at = problems.findIndex((problem) => problem !== undefined);
    return at < 0 ? undefined : `${others[at]?.id}: ${problems[at]}`;
  }

  /** A stop would cut a long quarantine off, and would do so again after each start. */
  #stopOnceSaved(): void {
    this.#hearing = setTimeout(() => {
      if (this.running.some(({ isSaving }) => isSaving)) this.#stopOnceSaved();
      else this.stop();
    }, HEARING_MS);
  }

  #oneEnded(nodeId: string, end: CoreEnd): void {
    if (end.isRemoved === true) this.#removed ??= { ...end, nodeId };
    if (end.isRemoved === true || (end.hasLeft && end.isOrderly)) {
      this.#left(nodeId, end.message);
      this.#joinAfter(nodeId);
      this.#lookWhetherReady();
    } else if (end.isSecondHistory === true) {
      if (this.#failure === undefined) this.#failure = { ...end, nodeId };
      else this.#left(nodeId, end.message);
      if (this.#hearing === undefined) this.#stopOnceSaved();
    } else {
      if (!this.#isStopping || !end.isOrderly) this.#failure ??= { ...end, nodeId };
      this.stop();
    }
    if (this.running.length > 0) return;
    clearTimeout(this.#limit);
    clearTimeout(this.#hearing);
    this.#resolveEnded(this.#failure ?? (this.#isStopping ? undefined : this.#removed));
  }
}
