/** Deletes many keys, some at a time, and waits where the user may not do more in a second. */
import { AtollError } from "../errors/atoll-error.js";
import { LimitWaits } from "./limit-waits.js";

const IN_FLIGHT_MAX = 64;

/**
 * @param deleted is told how many keys are deleted so far
 * @throws once nothing is under way any more: the first failure that leaves a delete in doubt, or else the first of all
 */
export async function deleteKeys<Key>(
  keys: AsyncIterable<Key>,
  remove: (key: Key) => Promise<unknown>,
  deleted: (count: number) => void,
  waits = new LimitWaits(),
): Promise<number> {
  const underWay = new Set<Promise<void>>();
  const failures: unknown[] = [];
  let count = 0;
  const removeOne = async (key: Key): Promise<void> => {
    try {
      await waits.run(() => remove(key));
      deleted(++count);
    } catch (thrown) {
      failures.push(thrown);
    }
  };
  try {
    for await (const key of keys) {
      if (failures.length > 0) break;
      const removal = removeOne(key).finally(() => underWay.delete(removal));
      underWay.add(removal);
      if (underWay.size >= IN_FLIGHT_MAX) await Promise.race(underWay);
    }
  } catch (thrown) {
    failures.push(thrown);
  }
  await Promise.all(underWay);
  if (failures.length > 0)
    throw failures.find((each) => each instanceof AtollError && each.maybeApplied) ?? failures[0];
  return count;
}
