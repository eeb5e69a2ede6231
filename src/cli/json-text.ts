/** Writes JSON of any depth. Other programs may store JSON that `JSON.parse` reads, and for which `JSON.stringify` runs out of stack. */

/** Returns what `JSON.stringify` does for plain objects, lists and scalars. */
export function jsonText(json: unknown): string {
  try {
    return JSON.stringify(json);
  } catch (error) {
    if (error instanceof RangeError) return deepText(json);
    throw error;
  }
}

/** A string is finished text, and an object is still to be written. */
type Part = string | object;

function deepText(json: unknown): string {
  let text = "";
  const left = [partOf(json)];
  for (let part = left.pop(); part !== undefined; part = left.pop())
    if (typeof part === "string") text += part;
    else for (const inner of partsOf(part).reverse()) left.push(inner);
  return text;
}

function partOf(json: unknown): Part {
  return typeof json === "object" && json !== null ? json : JSON.stringify(json ?? null);
}

function partsOf(json: object): Part[] {
  if (Array.isArray(json)) return ["[", ...json.flatMap((item) => [",", partOf(item)]).slice(1), "]"];
  const fields = Object.entries(json).flatMap(([name, field]) =>
    field === undefined ? [] : [",", `${JSON.stringify(name)}:`, partOf(field)],
  );
  return ["{", ...fields.slice(1), "}"];
}
