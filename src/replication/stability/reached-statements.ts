/**
 * Finds a statement of a peer of which a replica holds all. Under continuous writes, a replica that lags may never hold all of the latest one.
 * So it keeps one until it does. To go by an earlier statement is as safe as if the later ones were still on their way, provided that
 * the link and both views are the same, and that the peer has taken nothing back since.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { holdsAll, type Statement } from "./statements.js";
import type { Views } from "./views.js";

/** The statements of one peer whose latest one the replica does not hold. */
interface Pursuit {
  /** Our view, and the link over which the statements came. */
  readonly view: number;
  readonly generation: number;
  awaited: Statement;
  reached: Statement | undefined;
}

export class ReachedStatements {
  readonly #links: Pick<Environment["links"], "generationOf">;
  readonly #views: Pick<Views, "version">;
  readonly #pursuits = new WeakMap<PartitionReplica, Map<number, Pursuit>>();

  constructor(links: Pick<Environment["links"], "generationOf">, views: Pick<Views, "version">) {
    this.#links = links;
    this.#views = views;
  }

  /** The latest statement or an earlier one, of which the replica holds all. Undefined if there is none yet. */
  of(replica: PartitionReplica, member: number, latest: Statement): Statement | undefined {
    if (holdsAll(replica, latest)) {
      this.#pursuits.get(replica)?.delete(member);
      return latest;
    }
    const pursuit = this.#pursuit(replica, member, latest);
    if (holdsAll(replica, pursuit.awaited)) [pursuit.reached, pursuit.awaited] = [pursuit.awaited, latest];
    return pursuit.reached !== undefined && holdsAll(replica, pursuit.reached) ? pursuit.reached : undefined;
  }

  #pursuit(replica: PartitionReplica, member: number, latest: Statement): Pursuit {
    const pursuits = this.#pursuits.get(replica) ?? new Map<number, Pursuit>();
    this.#pursuits.set(replica, pursuits);
    const [view, generation] = [this.#views.version, this.#links.generationOf(member)];
    const known = pursuits.get(member);
    if (known?.view === view && known.generation === generation && follows(latest, known.awaited))
      return known;
    const pursuit = { view, generation, awaited: latest, reached: undefined };
    pursuits.set(member, pursuit);
    return pursuit;
  }
}

function follows(later: Statement, earlier: Statement): boolean {
  return !later.isInDoubt && later.view === earlier.view && later.clock.includes(earlier.clock);
}
