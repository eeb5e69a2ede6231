import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** Which of the objects are gone after a full collection. A weak reference holds its object until the turn has ended. */
export async function areCollected(references: readonly WeakRef<object>[]): Promise<boolean[]> {
  await new Promise(setImmediate);
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  return references.map((reference) => reference.deref() === undefined);
}
