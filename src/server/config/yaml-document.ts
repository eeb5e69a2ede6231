import { type Document, isScalar, parseDocument, visit } from "yaml";

/** Keys stay as they are written, because names of buckets are keys. Read as a number, 007 would become 7, and give its settings to another bucket. */
export function parseSettings(text: string): Document {
  const document = parseDocument(text, {
    uniqueKeys: (a, b) => !isMerge(a) && asWritten(a) === asWritten(b),
  });
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && !isMerge(key)) key.value = asWritten(key);
    },
  });
  return document;
}

function asWritten(key: unknown): unknown {
  return isScalar(key) ? (key.source ?? key.value) : key;
}

/** A merge key is a symbol, and stays one. A mapping may have several. */
function isMerge(key: unknown): boolean {
  return isScalar(key) && typeof key.value === "symbol";
}
