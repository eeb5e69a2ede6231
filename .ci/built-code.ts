// Lets tests import the compiled modules in `dist` where they name the sources. Node.js then loads these itself. Vitest would compile each
// source again, and turn each use of an import into the call of a getter, which makes simulations about a fifth slower.
// An export of a compiled module cannot be replaced by `vi.spyOn` or `vi.mock`.
import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import type { Plugin } from "vitest/config";

const ROOT = resolve(import.meta.dirname, "..");
const DIST = join(ROOT, "dist");

export function builtCode(): Plugin {
  return {
    name: "built-code",
    enforce: "pre",
    config: () => ({ test: { server: { deps: { external: [new RegExp(`${RegExp.escape(DIST)}/`)] } } } }),
    resolveId(name, importer) {
      if (importer === undefined || !name.startsWith(".") || !name.endsWith(".js")) return undefined;
      const built = join(DIST, relative(ROOT, resolve(dirname(importer), name)));
      return existsSync(built) ? built : undefined;
    },
  };
}
