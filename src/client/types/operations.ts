/** The changes of counters, flags and sets are checked and built here, for single calls, for batches and inside maps. */
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { given } from "../options/given.js";
import type { Key } from "../values/key.js";
import type { MemberCodec } from "./members.js";

/** @throws AtollError INVALID_ARGUMENT for anything but a whole number that is exact */
export function counterAdd(amount: number): kv.Operation {
  return { counterAdd: checkAmount(amount) };
}

/** @throws AtollError INVALID_ARGUMENT for anything but a whole number that is exact */
export function counterSubtract(amount: number): kv.Operation {
  return { counterAdd: -checkAmount(amount) };
}

export function flagSet(isOn: boolean): kv.Operation {
  return { flagSet: isOn };
}

/** @throws AtollError INVALID_ARGUMENT for a member that the codec refuses */
export function setAdd<M extends Key>(codec: MemberCodec<M>, members: readonly M[]): kv.Operation {
  return { setAdd: encoded(codec, members) };
}

/** @throws AtollError INVALID_ARGUMENT for a member that the codec refuses */
export function setRemove<M extends Key>(codec: MemberCodec<M>, members: readonly M[]): kv.Operation {
  return { setRemove: encoded(codec, members) };
}

function checkAmount(amount: number): number {
  if (Number.isSafeInteger(amount)) return amount;
  throw AtollError.invalid(
    "amount",
    `the amount is ${given(amount)}: use a whole number from -(2^53 - 1) to 2^53 - 1`,
  );
}

function encoded<M extends Key>(codec: MemberCodec<M>, members: readonly M[]): { members: Buffer[] } {
  return { members: members.map((member) => codec.encode(member)) };
}
