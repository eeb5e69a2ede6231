/**
 * Keeps a second history of a cluster apart from the first (rule 26). A node with an empty folder goes by the first layout, which its
 * configuration describes. Where all replicas of that layout are empty, they take the partition for new, and take writes. If the cluster
 * has a later layout by then, the two must not meet: the node would drop partitions that it has handed to nobody, and the incarnations
 * that it has closed would claim rows that it never had.
 *
 * The proof is an incarnation of this member from before its folder began. Every Hello has it (see `Origins`), so the node knows before
 * it takes a layout or sends a clock. With writes, it ends. Without any, it doubts its replicas and is filled like any emptied member.
 * It also votes for no layout before it has asked what it may have voted for.
 */
import { type Actor, actorIncarnation } from "../causality/index.js";
import { mayCoordinate, type PartitionReplica } from "../replica/index.js";
import type { Environment } from "../replication/index.js";
import type { PeerHello } from "../runtime/index.js";
import { ORIGINS_KEY, type Origins, openOrigins, sealOrigins } from "./folder/origins.js";

type Surroundings = Pick<
  Environment,
  "actor" | "commit" | "links" | "replicaPeers" | "self" | "timers" | "view"
>;

interface HistoryCheckParts {
  readonly replicas: () => Iterable<PartitionReplica>;
  /** The replica has to hear the others before it votes or coordinates. */
  readonly distrust: (partition: number) => void;
  /** The member has had another folder, whose votes are lost. Called once. */
  readonly forgetVotes: () => void;
  readonly isFolderNew: boolean;
  /** Called with the latest version of the layout that a peer has shown, after each Hello and each change of the layout. */
  readonly heard: (version: number) => void;
  /** The member has had another folder. May be called again. */
  readonly wasEmptied: () => void;
  /** The folder has writes of a second history. Called once. */
  readonly end: (message: string) => void;
}

export class HistoryCheck {
  readonly #environment: Surroundings;
  readonly #parts: HistoryCheckParts;
  readonly #earliest: Map<number, number>;
  /** By peer, its earliest incarnation as our last Hello to it had it. */
  readonly #told = new Map<number, number>();
  /** By peer, `begunIn` of its last Hello. */
  readonly #claimed = new Map<number, number>();
  #begunIn: number;
  #heardVersion: number;
  /** The partitions that took requests, and had no write, when the proof came. Undefined unless the node waits for the later layout. */
  #founded: ReadonlySet<number> | undefined;
  #isSecond = false;
  #hasHadAnotherFolder = false;
  #isSaved = true;

  /** @param known incarnations of other members. Its own counts only once a peer has accepted it, because its clock may be wrong */
  constructor(
    environment: Surroundings,
    parts: HistoryCheckParts,
    stored: Origins,
    known: Iterable<readonly [member: number, incarnation: number]>,
  ) {
    this.#environment = environment;
    this.#parts = parts;
    this.#begunIn = stored.begunIn;
    this.#heardVersion = stored.layoutVersion;
    this.#earliest = new Map(stored.earliest);
    for (const [member, incarnation] of known) this.note(member, incarnation);
  }

  /** The node has ended, because its folder has writes of a second history. */
  get isSecond(): boolean {
    return this.#isSecond;
  }

  /** The node has the proof, and still goes by the first layout, by which its empty replicas are in no doubt. */
  get awaitsLayout(): boolean {
    return this.#founded !== undefined;
  }

  /** A peer has told of a later layout than the node has. */
  get isBehind(): boolean {
    return this.#heardVersion > this.#environment.view.layout.version;
  }

  /** An earlier life may have had the proof. The owner of the node hears of an end only after the start. */
  start(): void {
    if (this.#isPredated) this.#environment.timers.after(0, () => this.judge());
  }

  /** What the next Hello to a peer shows. */
  originsFor(peer: number): Buffer {
    this.#told.set(peer, this.#earliest.get(peer) ?? Number.POSITIVE_INFINITY);
    return this.#sealed();
  }

  /** Takes in the Hello of a member, or of a node of this cluster that may be one by a later layout. */
  meet({ number, origins }: Pick<PeerHello, "number" | "origins">): void {
    if (this.#isSecond) return;
    const theirs = origins && openOrigins(origins);
    if (this.#isMember(number)) this.#claimed.set(number, theirs?.begunIn ?? 0);
    // A peer of an earlier version may fill this node without a word. A proof that came later would count against the cluster's own writes.
    if (origins === undefined && !this.#isPredated) this.#continueFrom(0);
    if (theirs === undefined) return;
    if (theirs.layoutVersion > this.#heardVersion) {
      this.#heardVersion = theirs.layoutVersion;
      this.#isSaved = false;
    }
    for (const [member, incarnation] of theirs.earliest) this.note(member, incarnation);
    this.judge();
  }

  /** A member has had this incarnation. */
  note(member: number, incarnation: number): void {
    const known = this.#earliest.get(member) ?? Number.POSITIVE_INFINITY;
    if (incarnation === 0 || incarnation >= known || !this.#isMember(member)) return;
    this.#earliest.set(member, incarnation);
    this.#isSaved = false;
    this.passProofTo(member);
  }

  /** Only a Hello carries the proof. A peer whose link began without it gets another link, before it can get a layout from here. */
  passProofTo(peer: number): void {
    const { links, timers } = this.#environment;
    const isUntold = (): boolean => {
      const believed = Math.min(this.#told.get(peer) ?? 0, this.#claimed.get(peer) ?? 0);
      return links.isUp(peer) && (this.#earliest.get(peer) ?? believed) < believed;
    };
    if (!isUntold()) return;
    timers.after(0, () => {
      if (isUntold()) links.reset(peer, "it has to hear that it had another data folder before");
    });
  }

  /** Whether the node may go on to a later layout. Otherwise it has ended. */
  mayAdopt(): boolean {
    if (this.#founded !== undefined && this.#hasWrites()) this.#end();
    return !this.#isSecond;
  }

  /** Draws the conclusion, if there is a proof. Call it after each change of the layout, too. */
  judge(): void {
    if (!this.#isSecond && this.#isPredated) this.#conclude();
    if (this.#isSecond) return;
    // The folder of a node that has joined begins no history, so it is never predated.
    const incarnation = actorIncarnation(this.#environment.actor);
    const hasRejoined = this.#parts.isFolderNew && this.#hasRunBefore(incarnation);
    this.#parts.heard(this.#heardVersion);
    if (this.#hasHadAnotherFolder || hasRejoined) this.#parts.wasEmptied();
  }

  #conclude(): void {
    if (!this.#hasHadAnotherFolder) this.#parts.forgetVotes();
    this.#hasHadAnotherFolder = true;
    const { replicaPeers, self, view } = this.#environment;
    // Under the first layout, all replicas of a partition are those that this node has asked.
    if (this.#layoutVersion > 1) {
      if (this.#hasWrites()) return this.#end();
      const serving = [...this.#parts.replicas()]
        .filter(({ doubt, partition }) => mayCoordinate(doubt, replicaPeers(partition)))
        .map(({ partition }) => partition);
      if (view.layout.version === 1 && serving.length > 0) {
        // The proof goes to the disk, so that a restart does not end the wait.
        if (!this.#isSaved) this.#environment.commit.touch();
        this.#founded ??= new Set(serving);
        return;
      }
      for (const partition of serving) this.#parts.distrust(partition);
    }
    this.#founded = undefined;
    // From here on it has the writes of the first history. A peer that reaches further back must not make them count against it.
    this.#continueFrom(this.#layoutVersion > 1 ? 0 : (this.#earliest.get(self.number) ?? 0));
  }

  /** Adds what is new to the batch that is about to be written. So it is durable no later than what the node does because of it. */
  save(): void {
    if (this.#isSaved) return;
    this.#isSaved = true;
    this.#environment.commit.put(ORIGINS_KEY, this.#sealed());
  }

  /** The member has run before this folder began. */
  get #isPredated(): boolean {
    return this.#hasRunBefore(this.#begunIn);
  }

  #hasRunBefore(incarnation: number): boolean {
    return (this.#earliest.get(this.#environment.self.number) ?? incarnation) < incarnation;
  }

  get #layoutVersion(): number {
    return Math.max(this.#heardVersion, this.#environment.view.layout.version);
  }

  #isMember(member: number): boolean {
    return this.#environment.view.memberByNumber(member) !== undefined;
  }

  /** While the node waits for the later layout, writes of the first history may arrive. They do not count. */
  #hasWrites(): boolean {
    const founded = this.#founded;
    return [...this.#parts.replicas()].some((replica) =>
      founded === undefined
        ? replica.clock.size > 0
        : founded.has(replica.partition) && isWrittenBy(replica, this.#environment.actor),
    );
  }

  #continueFrom(incarnation: number): void {
    if (incarnation === this.#begunIn) return;
    this.#begunIn = incarnation;
    this.#isSaved = false;
  }

  #end(): void {
    this.#isSecond = true;
    // The proof goes to the disk, so that no later start serves from this folder.
    this.#environment.commit.touch();
    this.#parts.end(
      `this node has begun cluster ${this.#environment.view.layout.clusterId} anew on an empty data folder, and has taken writes; ` +
        "but the cluster existed before, and has changed its layout, so nothing of this folder is merged with its data",
    );
  }

  #sealed(): Buffer {
    const earliest = new Map([...this.#earliest].filter(([member]) => this.#isMember(member)));
    const writtenIn = actorIncarnation(this.#environment.actor);
    return sealOrigins({ begunIn: this.#begunIn, writtenIn, layoutVersion: this.#layoutVersion, earliest });
  }
}

function isWrittenBy({ clock }: PartitionReplica, actor: Actor): boolean {
  return clock.counterOf(actor) > 0 || clock.lastClosed.length > 0;
}
