/** The messages between nodes that serve watches. `changes-codec.ts` encodes them. */
import type { Dot, Hlc, VersionVector } from "../causality/index.js";
import type { RowKeyRange } from "./row-key.js";
import type { RowSnapshot } from "./row-snapshot.js";

/** Asks what changed in a range since a position, for a watch. */
export interface ChangesRequest {
  readonly type: "changes-request";
  readonly id: number;
  readonly partition: number;
  readonly range: RowKeyRange;
  /** Undefined when the watch begins. The replica then replies with the position to begin at. */
  readonly since: VersionVector | undefined;
  /** Dots beyond the position whose effects the watch has already shown, from other replicas. */
  readonly seen: VersionVector;
  /** Whether the reply needs the rows, and not only whether there are any. */
  readonly hasRows: boolean;
  /** How long the replica may keep the request if there are no changes. With an empty range, any wait is one for its disk. */
  readonly waitMs: number;
}

export interface ChangesReply {
  readonly type: "changes-reply";
  readonly id: number;
  readonly body: ChangesBody;
}

export type ChangesBody =
  | {
      readonly kind: "changes";
      /** The replica's clock when it read the rows. Joined with a row's `ahead`, it is the context of that row. */
      readonly clock: VersionVector;
      readonly rows: readonly ChangedRow[];
      /** The position in the log that the watch has reached after these rows. */
      readonly position: VersionVector;
      /**
       * The log has more entries after the position. In the answer to a question without a position, it means that the replica is in the
       * middle of a catch-up. Earlier versions never say so there, and those that hear it only ask once more.
       */
      readonly isMore: boolean;
    }
  /** The replica has trimmed its log beyond the position. */
  | { readonly kind: "below-floor" }
  /**
   * The replica lacks something that the watch has already shown. The clock covers what it has, and what it can fetch
   * from live peers. Earlier versions send only what it has.
   */
  | { readonly kind: "behind"; readonly clock: VersionVector }
  | { readonly kind: "refused"; readonly reason: "damaged" | "in-doubt" | "not-held" };

/** A row in its present state, and the dots of the log that changed it. */
export interface ChangedRow extends RowSnapshot {
  readonly dots: readonly Dot[];
  /** The highest stamp of these dots. */
  readonly hlc: Hlc;
}
