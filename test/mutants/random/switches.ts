/** What the sources that `switched.ts` writes ask and tell. They find it as `globalThis.switches`. */
const met = new Set<number>();

export const switches = {
  /** The number of the mistake that is made. */
  made: undefined as number | undefined,

  /** Notes that a mistake could have changed what the code does here. */
  meet(number: number): true {
    met.add(number);
    return true;
  },

  /** The mistakes that were met since the last call. */
  takeMet(): number[] {
    const numbers = [...met];
    met.clear();
    return numbers;
  },
};

Object.assign(globalThis, { switches });
