/**
 * What settings need of the YAML library, in a module of its own, which is loaded only for a file that is none in JSON. If the library
 * itself was loaded then, the bundle of `npm run build` would have no names in it, because it is a CommonJS package.
 */
import { type Document, isScalar, visit } from "yaml";

export { parseDocument } from "yaml";

/** Names of buckets are keys. Read as a number, 007 would become 7, and give its settings to another bucket. */
export function keepKeysAsText(document: Document): void {
  visit(document, {
    Pair: (_, { key }) => {
      // A merge key is a symbol, and stays one.
      if (isScalar(key) && typeof key.value !== "symbol") key.value = key.source ?? key.value;
    },
  });
}
