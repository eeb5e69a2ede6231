/** The clusters of the runs, and how the client calls in each. */
import type { CONSISTENCY_LEVELS } from "../../../src/replication/index.js";

type Level = (typeof CONSISTENCY_LEVELS)[number];

export interface Shape {
  readonly regions: readonly string[];
  readonly nodesPerRegion: number;
  /** In each region. */
  readonly replicas: number;
  /** Each request has one of these. Without a session, they must overlap. */
  readonly levels: readonly Level[];
  /**
   * A session reads its own writes and writes after what it saw, at any level and in any region (consistency.md,
   * "Sessions"). As the only writer it must therefore get the same results as a client whose levels overlap.
   */
  readonly hasSession: boolean;
  /** Whether an operator changes the layout during the run. */
  readonly hasMoves: boolean;
}

export const PARTITIONS: readonly number[] = [0, 1];

const ONE_REGION = { regions: ["eu"], nodesPerRegion: 4, replicas: 3 };
const FIVE_COPIES = { regions: ["eu"], nodesPerRegion: 6, replicas: 5 };
const TWO_SMALL_REGIONS = { regions: ["eu", "us"], nodesPerRegion: 3, replicas: 2 };
const TWO_REGIONS = { regions: ["eu", "us"], nodesPerRegion: 4, replicas: 3 };
const THREE_SINGLE_COPIES = { regions: ["ap", "eu", "us"], nodesPerRegion: 2, replicas: 1 };

/** Each region has a node without a replica of the key. The most common shape is listed twice. */
const SHAPES: readonly Omit<Shape, "hasMoves">[] = [
  { ...ONE_REGION, levels: ["LOCAL_QUORUM"], hasSession: false },
  { ...TWO_SMALL_REGIONS, levels: ["QUORUM"], hasSession: false },
  { ...ONE_REGION, levels: ["LOCAL_QUORUM"], hasSession: false },
  { ...FIVE_COPIES, levels: ["LOCAL_QUORUM"], hasSession: false },
  { ...TWO_REGIONS, levels: ["QUORUM"], hasSession: false },
  { ...ONE_REGION, levels: ["LOCAL_ONE"], hasSession: true },
  { ...TWO_SMALL_REGIONS, levels: ["LOCAL_ONE"], hasSession: true },
  { ...TWO_REGIONS, levels: ["LOCAL_ONE", "LOCAL_QUORUM"], hasSession: true },
  { ...THREE_SINGLE_COPIES, levels: ["ONE", "LOCAL_QUORUM", "QUORUM"], hasSession: true },
];

/** The seeds take the shapes in turn, first without moves and then with them. */
export function shapeOf(seed: number): Shape {
  const hasMoves = Math.floor(seed / SHAPES.length) % 2 === 1;
  return { ...SHAPES[seed % SHAPES.length], hasMoves } as Shape;
}
