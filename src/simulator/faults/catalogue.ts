/** All kinds of faults, by family. Each run turns on a random subset. */
import { CLOCK_FAULTS } from "./clock-faults.js";
import { DISK_FAULTS } from "./disk-faults.js";
import type { FaultKind } from "./fault.js";
import { HANG_FAULTS } from "./hang-faults.js";
import { HOST_FAULTS } from "./host-faults.js";
import { LAG_FAULTS } from "./lag-faults.js";
import { MEMBER_FAULTS } from "./member-faults.js";
import { NETWORK_FAULTS } from "./network-faults.js";
import { PROCESS_FAULTS } from "./process-faults.js";
import { REGION_FAULTS } from "./region-faults.js";
import { REST_FAULTS } from "./rest-faults.js";
import { RETURN_FAULTS } from "./return-faults.js";
import { SOURCE_FAULTS } from "./source-faults.js";
import { STEP_FAULTS } from "./step-faults.js";

export const FAULTS: readonly FaultKind[] = [
  ...NETWORK_FAULTS,
  ...DISK_FAULTS,
  ...REST_FAULTS,
  ...CLOCK_FAULTS,
  ...PROCESS_FAULTS,
  ...LAG_FAULTS,
  ...MEMBER_FAULTS,
  ...REGION_FAULTS,
  ...SOURCE_FAULTS,
  ...RETURN_FAULTS,
  ...STEP_FAULTS,
  ...HOST_FAULTS,
  ...HANG_FAULTS,
];

/** With these faults, a node may notice late what happens. */
export const STALLING_FAULTS: readonly string[] = ["pause", "slow-node", "suspended", "wakes-behind"];

const BY_NAME = new Map(FAULTS.map((kind) => [kind.name, kind]));

export function faultNamed(name: string): FaultKind | undefined {
  return BY_NAME.get(name);
}
