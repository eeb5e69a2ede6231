/** All planted bugs, in the order of the rules that they break. */
import type { Mutant } from "../mutant.js";
import { ADMITTING } from "./admitting.js";
import { ANSWERING } from "./answering.js";
import { AUDITING } from "./auditing.js";
import { CALLING } from "./calling.js";
import { COMPARING } from "./comparing.js";
import { DELETING } from "./deleting.js";
import { DOUBTING } from "./doubting.js";
import { EXPIRING } from "./expiring.js";
import { GUARDING } from "./guarding.js";
import { LISTING } from "./listing.js";
import { MERGING } from "./merging.js";
import { MOVING } from "./moving.js";
import { PREFETCHING } from "./prefetching.js";
import { READING } from "./reading.js";
import { REMOVING } from "./removing.js";
import { REPORTING } from "./reporting.js";
import { RUNNING } from "./running.js";
import { SENDING } from "./sending.js";
import { STANDING_IN } from "./standing-in.js";
import { TYPING } from "./typing.js";
import { WRITING } from "./writing.js";

export const MUTANTS: readonly Mutant[] = [
  ...WRITING,
  ...MERGING,
  ...SENDING,
  ...DELETING,
  ...REMOVING,
  ...DOUBTING,
  ...AUDITING,
  ...STANDING_IN,
  ...ANSWERING,
  ...COMPARING,
  ...TYPING,
  ...EXPIRING,
  ...READING,
  ...LISTING,
  ...ADMITTING,
  ...MOVING,
  ...RUNNING,
  ...PREFETCHING,
  ...CALLING,
  ...GUARDING,
  ...REPORTING,
];
