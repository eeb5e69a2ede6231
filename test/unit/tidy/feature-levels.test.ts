/** docs/wire.md lists every level of features, between nodes and towards clients. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { FEATURES } from "../../../src/codec/index.js";
import { CLIENT_FEATURES } from "../../../src/wire/index.js";

const PAGE = readFileSync(join(import.meta.dirname, "../../../docs/wire.md"), "utf8");

/** The names in the second column of a section's table, each with the level in the first one. */
function levelsIn(heading: string): Record<string, number> {
  const section = PAGE.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return Object.fromEntries(
    [...section.matchAll(/^\| (\d+) \|([^|]+)\|/gm)].flatMap(([, level, names = ""]) =>
      [...names.matchAll(/`(\w+)`/g)].map(([, name]) => [name, Number(level)]),
    ),
  );
}

describe("the page about the wire", () => {
  it("lists the levels of features between nodes", () => {
    expect(levelsIn("Levels of features")).toEqual(FEATURES);
  });

  it("lists the levels that nodes tell clients", () => {
    expect(levelsIn("Versions of nodes")).toEqual(CLIENT_FEATURES);
  });
});
