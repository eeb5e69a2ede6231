/** Rows, their join, and the data types, whose operations compile to changes of rows. This folder is pure. */
export { compileDelete, compilePut, type Intent, type ReadToken, readToken, stamped } from "./compile.js";
export { type Conflict, conflictsOf } from "./conflict.js";
export { DataType, ValueEncoding } from "./data-type.js";
export { compileEdit, type RowEdit } from "./edit.js";
export { compileReclaim, expiryOfRow, isExpired, laterExpiryMs, unexpired } from "./expiry.js";
export { isShown, type Reading, readingOf, type ShownValue } from "./reading.js";
export {
  compareDots,
  contextMatters,
  dropLosers,
  type LiveDot,
  type Payload,
  type Row,
  type RowState,
} from "./row.js";
export {
  ABSENT_ROW,
  appliedIn,
  applyChange,
  applyNext,
  changeState,
  coveringState,
  damagedRow,
  isAbsent,
  isTombstone,
  joinRow,
  joinStates,
  type RowChange,
  rowState,
  stripped,
  withDots,
} from "./row-merge.js";
