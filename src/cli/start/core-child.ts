/** The parent's handle on the process of one core. */
import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { type CoreCommand, CoreEvent, type CoreStart } from "./core-messages.js";
import { CORE_ANSWER_MS, CoreProbe } from "./core-probe.js";
import { relayLines } from "./relay-lines.js";

const CORE_PROCESS = new URL("./core-process.js", import.meta.url);

/** How a process came to its end. */
export interface CoreEnd {
  /** Its node has left the cluster, and the other members have all that it held. */
  readonly hasLeft: boolean;
  /** It stopped in order. */
  readonly isOrderly: boolean;
  /** For people: what it said, or else `exit code 1`, `SIGKILL`. */
  readonly message: string;
  /** Its settings cannot be used. */
  readonly isMisuse: boolean;
  /** The others have removed its node, which had not handed its data over, or does not know that it has. */
  readonly isRemoved?: boolean | undefined;
  /** Its node has begun the cluster a second time. The other nodes of the host have most likely done so, too. */
  readonly isSecondHistory?: boolean | undefined;
}

/** Where a node listens. */
interface CoreAddresses {
  readonly endpoint: string;
  readonly peer: string;
  readonly admin: string;
}

interface CoreEvents {
  /** Its node is a member, and its ports are open. */
  listens(): void;
  /** It takes requests. */
  ready(): void;
  /** It was sent a signal to stop. */
  signalled(): void;
  /** It asks what the other cores have to be waited for. The promise never rejects. */
  probes(): Promise<string | undefined>;
  /** Its process is gone. Once, and nothing after it. */
  ended(end: CoreEnd): void;
}

export class CoreChild {
  readonly id: string;
  readonly #child: ChildProcess;
  readonly #start: CoreStart;
  readonly #events: CoreEvents;
  readonly #probe = new CoreProbe(
    () => this.#send({ kind: "probe" }),
    CORE_ANSWER_MS,
    "its process does not answer",
  );
  #addresses: CoreAddresses | undefined;
  /** Why it does not take requests yet; empty when it does. */
  #waitsFor = "it joins after the cores before it";
  #isEmpty = false;
  #peers: readonly string[] = [];
  /** What it said of its end. */
  #last: Omit<CoreEnd, "isOrderly"> | undefined;
  #hasBegunToSave = false;
  #hasEnded = false;

  /** Starts the process. Its node waits for `start`. */
  constructor(id: string, start: CoreStart, events: CoreEvents) {
    this.id = id;
    this.#start = start;
    this.#events = events;
    // Its id is for `ps`: the process is told everything else.
    const child = fork(fileURLToPath(CORE_PROCESS), [id], { stdio: ["ignore", "pipe", "pipe", "ipc"] });
    this.#child = child;
    for (const output of [child.stdout, child.stderr]) if (output !== null) relayLines(output, id);
    child.on("message", (message) => this.#hear(CoreEvent.parse(message)));
    child.once("error", (error) => this.#over(error.message, false));
    // Not "exit": what it said last may still be on its way then.
    child.once("close", (code, signal) => {
      // These signals end the process only while it loads its code, before it has a node.
      const isStopped = signal === "SIGINT" || signal === "SIGTERM";
      if (isStopped) events.signalled();
      this.#over(signal ?? `exit code ${code}`, code === 0 || isStopped);
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Undefined until its ports are open. */
  get addresses(): CoreAddresses | undefined {
    return this.#addresses;
  }

  get waitsFor(): string {
    return this.#waitsFor;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Whether its node is writing its quarantine. */
  get isSaving(): boolean {
    return this.#hasBegunToSave && this.#last === undefined;
  }

  /** Whether its node held no partition when it became ready. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** The other members, when its node became ready. */
  get peers(): readonly string[] {
    return this.#peers;
  }

  /** Resolves with why its node has to be waited for before the next host is restarted, or with undefined. Never rejects. */
  async startProblem(): Promise<string | undefined> {
    return this.#waitsFor === "" ? await this.#probe.ask() : this.#waitsFor;
  }

  /** Starts its node. */
  start(): void {
    this.#waitsFor = "it is starting";
    this.#send({ kind: "start", ...this.#start });
  }

  /** It reads its certificates again, and reaches peers there from now on. */
  reread(peerAddresses: Readonly<Record<string, string>>): void {
    this.#send({ kind: "reread", peerAddresses });
  }

  /** In order. Does not wait for it. */
  stop(): void {
    this.#send({ kind: "stop" });
  }

  /** At once. */
  kill(): void {
    if (!this.#hasEnded) this.#child.kill("SIGKILL");
  }

  #send(command: CoreCommand): void {
    // A failed send means that the process has ended or is ending; its exit is handled elsewhere.
    if (this.#child.connected) this.#child.send(command, () => {});
  }

  #hear(event: CoreEvent): void {
    if (event.kind === "listens") {
      this.#addresses = event;
      this.#events.listens();
    } else if (event.kind === "waits") this.#waitsFor = event.reason;
    else if (event.kind === "probe")
      void this.#events.probes().then((problem) => this.#send({ kind: "probed", problem }));
    else if (event.kind === "probed") this.#probe.settle(event.problem);
    else if (event.kind === "signalled") this.#events.signalled();
    else if (event.kind === "saves") this.#hasBegunToSave = true;
    else if (event.kind === "failed") {
      const { isMisuse, isRemoved, isSecondHistory, message } = event;
      this.#last = { hasLeft: false, isMisuse, isRemoved, isSecondHistory, message };
    } else if (event.kind === "left") this.#last = { hasLeft: true, isMisuse: false, message: event.message };
    else {
      this.#waitsFor = "";
      this.#isEmpty = event.isEmpty;
      this.#peers = event.peers;
      this.#events.ready();
    }
  }

  #over(how: string, isOrderly: boolean): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    // The group decides whether this end is a problem.
    this.#probe.settle(undefined);
    const last = this.#last ?? {
      hasLeft: false,
      isMisuse: false,
      message: `its process ended with ${how}`,
    };
    this.#events.ended({ ...last, isOrderly });
  }
}
