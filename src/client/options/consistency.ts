/** Consistency levels: their names, their check, and their encoding for the wire. */
import { LEVELS } from "../../codec/index.js";
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { givenText } from "./given.js";

/** How many replicas a call waits for. Every replica gets every write; the level only says which ones to wait for. */
export type ConsistencyLevel =
  "ONE" | "TWO" | "THREE" | "LOCAL_ONE" | "LOCAL_QUORUM" | "QUORUM" | "EACH_QUORUM" | "ALL";

/** A named level, or a number of replicas in any regions. */
export type Consistency = ConsistencyLevel | number;

/** A level as the wire encodes it. */
export interface WireConsistency {
  /** For gRPC messages. Undefined leaves the choice to the server. */
  readonly message: kv.Consistency | undefined;
  /** For pipelines. See `PipelinedOptions.consistency`. */
  readonly number: number;
}

const SERVERS_CHOICE: WireConsistency = { message: undefined, number: 0 };

const LEVELS_BY_NAME: Readonly<Record<ConsistencyLevel, WireConsistency>> = {
  ONE: { message: { level: "CONSISTENCY_LEVEL_ONE" }, number: 1 },
  TWO: { message: { level: "CONSISTENCY_LEVEL_TWO" }, number: 2 },
  THREE: { message: { level: "CONSISTENCY_LEVEL_THREE" }, number: 3 },
  LOCAL_ONE: { message: { level: "CONSISTENCY_LEVEL_LOCAL_ONE" }, number: 4 },
  LOCAL_QUORUM: { message: { level: "CONSISTENCY_LEVEL_LOCAL_QUORUM" }, number: 5 },
  QUORUM: { message: { level: "CONSISTENCY_LEVEL_QUORUM" }, number: 6 },
  EACH_QUORUM: { message: { level: "CONSISTENCY_LEVEL_EACH_QUORUM" }, number: 7 },
  ALL: { message: { level: "CONSISTENCY_LEVEL_ALL" }, number: 8 },
};

/** No partition can have more replicas. The server knows the exact number. */
const REPLICAS_MAX = 1024;

/** Undefined leaves the choice to the server, which takes that of the bucket, and else LOCAL_QUORUM. */
export function wireConsistency(consistency: Consistency | undefined): WireConsistency {
  if (consistency === undefined) return SERVERS_CHOICE;
  if (typeof consistency === "number") {
    if (Number.isInteger(consistency) && consistency >= 1 && consistency <= REPLICAS_MAX) {
      return { message: { replicas: consistency }, number: LEVELS + consistency };
    }
  } else if (Object.hasOwn(LEVELS_BY_NAME, consistency)) {
    return LEVELS_BY_NAME[consistency];
  }
  throw AtollError.invalid(
    "consistency",
    `consistency ${givenText(consistency)} is unknown: use a number of replicas from 1, or one of ${Object.keys(LEVELS_BY_NAME).join(", ")}`,
  );
}
