/**
 * No file imports itself through others, types included: whoever reads one file of a circle has to read all of them, and
 * at run time the order in which they load decides whether they work.
 */
import type { Finding, Sources } from "./finding.js";
import { resolveImport, scanModule } from "./module-scan.js";
import { isProductCode } from "./places.js";

/** What a file imports, with the line of each import. */
type Imports = Map<string, number>;

export function importCircles(sources: Sources): Finding[] {
  const graph = importsOf(sources);
  const findings: Finding[] = [];
  for (let circle = takeCircle(graph); circle !== undefined; circle = takeCircle(graph)) {
    const { files, line } = circle;
    const [path = ""] = files;
    const message = `imports itself: ${[...files, path].join(" > ")}; move what both sides need to a file of its own`;
    findings.push({ path, line, rule: "import-circle", message });
  }
  return findings;
}

function importsOf(sources: Sources): Map<string, Imports> {
  const graph = new Map<string, Imports>();
  for (const [path, text] of sources) {
    if (!isProductCode(path)) continue;
    const imports: Imports = new Map();
    for (const { line, specifier } of scanModule(text).imports) {
      const target = resolveImport(sources, path, specifier);
      if (target !== undefined) imports.set(target, line);
    }
    graph.set(path, imports);
  }
  return graph;
}

/** Finds one circle, and takes its files out of the graph; undefined when there is none left. */
function takeCircle(graph: Map<string, Imports>): { files: string[]; line: number } | undefined {
  dropFilesWithoutImports(graph);
  const [start] = graph.keys();
  if (start === undefined) return undefined;
  // Each file that is left imports another one that is left, so this walk meets itself.
  const walked: string[] = [];
  let path = start;
  while (!walked.includes(path)) {
    walked.push(path);
    path = [...(graph.get(path)?.keys() ?? [])][0] ?? path;
  }
  const files = walked.slice(walked.indexOf(path));
  const line = graph.get(path)?.get(files[1] ?? path) ?? 1;
  for (const file of files) graph.delete(file);
  return { files, line };
}

/** They are in no circle; nor is, without them, a file that imports nothing else. */
function dropFilesWithoutImports(graph: Map<string, Imports>): void {
  for (let sizeBefore = -1; sizeBefore !== graph.size;) {
    sizeBefore = graph.size;
    for (const [path, imports] of graph) {
      for (const target of imports.keys()) if (!graph.has(target)) imports.delete(target);
      if (imports.size === 0) graph.delete(path);
    }
  }
}
