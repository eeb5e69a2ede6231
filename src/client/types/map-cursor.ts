/**
 * Cursors into a map. A cursor stands for one register, counter, flag or set, and creates the changes that its type
 * allows.
 */

import type { Key } from "../values/key.js";
import { type Codec, encodeValue } from "../values/value-codec.js";
import { wireValue } from "../values/values.js";
import {
  changeAt,
  clearAt,
  type LeafPlace,
  type LeafRef,
  type MapChange,
  type MapRef,
  PLACE,
  type Place,
} from "./map-place.js";
import type { MemberCodec } from "./members.js";
import { counterAdd, counterSubtract, flagSet, setAdd, setRemove } from "./operations.js";

/** A register in a map. */
export class RegisterCursor<T> implements LeafRef<T | undefined> {
  /** @internal */
  readonly [PLACE]: LeafPlace<T | undefined>;
  readonly #codec: Codec<T>;

  /** @internal */
  constructor(place: LeafPlace<T | undefined>, codec: Codec<T>) {
    this[PLACE] = place;
    this.#codec = codec;
  }

  /** Writes the value. Of concurrent writes, the last one wins. */
  put(value: T): MapChange {
    const { location } = this[PLACE];
    return changeAt(location, { put: wireValue(encodeValue(this.#codec, value, location.bucket)) });
  }

  /** Removes everything at and below this path. */
  clear(): MapChange {
    return clearAt(this[PLACE].location);
  }
}

/** A counter in a map. */
export class CounterCursor implements LeafRef<number> {
  /** @internal */
  readonly [PLACE]: LeafPlace<number>;

  /** @internal */
  constructor(place: LeafPlace<number>) {
    this[PLACE] = place;
  }

  /** Adds a whole number; a negative one subtracts. */
  add(amount = 1): MapChange {
    return changeAt(this[PLACE].location, counterAdd(amount));
  }

  /** Subtracts a whole number. */
  subtract(amount = 1): MapChange {
    return changeAt(this[PLACE].location, counterSubtract(amount));
  }

  /** Resets the counter to 0, and removes everything else at and below this path. */
  clear(): MapChange {
    return clearAt(this[PLACE].location);
  }
}

/** A flag in a map. */
export class FlagCursor implements LeafRef<boolean> {
  /** @internal */
  readonly [PLACE]: LeafPlace<boolean>;

  /** @internal */
  constructor(place: LeafPlace<boolean>) {
    this[PLACE] = place;
  }

  /** Switches the flag on. */
  enable(): MapChange {
    return changeAt(this[PLACE].location, flagSet(true));
  }

  /** Switches the flag off. */
  disable(): MapChange {
    return changeAt(this[PLACE].location, flagSet(false));
  }

  /** Removes everything at and below this path. */
  clear(): MapChange {
    return clearAt(this[PLACE].location);
  }
}

/** A set in a map. */
export class SetCursor<Member extends Key> implements MapRef<ReadonlySet<Member>> {
  /** @internal */
  readonly [PLACE]: Place<ReadonlySet<Member>>;
  /** @internal */
  readonly codec: MemberCodec<Member>;

  /** @internal */
  constructor(place: Place<ReadonlySet<Member>>, codec: MemberCodec<Member>) {
    this[PLACE] = place;
    this.codec = codec;
  }

  /** Adds members. */
  add(...members: readonly Member[]): MapChange {
    return changeAt(this[PLACE].location, setAdd(this.codec, members));
  }

  /** Removes members. */
  remove(...members: readonly Member[]): MapChange {
    return changeAt(this[PLACE].location, setRemove(this.codec, members));
  }

  /** Removes all members, and everything else at and below this path. */
  clear(): MapChange {
    return clearAt(this[PLACE].location);
  }
}
