/**
 * Draws mistakes by a seed, each with the same chance. Those that the compiler refuses are passed over: nobody gets as far as
 * the tests with them.
 */
import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { ROOT, type SourceCopy } from "../source-copy.js";
import { type Mistake, mistakesIn } from "./mistakes.js";

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

export const FOLDERS = ["crdt", "replica", "replication", "storage", "membership", "node"] as const;

/** `number` is its place in the draw: the same for the same seed, files and sources. */
export type Drawn = Mistake & { readonly number: number };

/** All mistakes of these files, in the order of the draw. */
export function inOrder(files: readonly string[], seed: number, read: (file: string) => string): Drawn[] {
  const random = new SeededRandom(seed);
  const drawn = files.flatMap((file) => mistakesIn(file, read(file)));
  for (let left = drawn.length; left > 1; left--) {
    const [last] = drawn.splice(random.below(left), 1);
    if (last !== undefined) drawn.push(last);
  }
  return drawn.map((mistake, number) => ({ ...mistake, number }));
}

export function sourceFiles(): string[] {
  return FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, "src", folder), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".ts"))
      .sort()
      .map((path) => `src/${folder}/${path}`),
  );
}

/** The first `count` mistakes that compile. */
export async function thatCompile(
  mistakes: readonly Drawn[],
  count: number,
  copy: SourceCopy,
  signal: AbortSignal,
): Promise<Drawn[]> {
  const compiling: Drawn[] = [];
  for (let at = 0; at < mistakes.length && compiling.length < count;) {
    // As many again, since every third or so does not compile.
    const tried = mistakes.slice(at, at + 2 * (count - compiling.length));
    at += tried.length;
    compiling.push(...(await compilingOf(tried, copy, signal)));
  }
  return compiling.slice(0, count);
}

/** The text of its file with the mistake made. */
export function madeIn(text: string, { start, end, after }: Mistake): string {
  return text.slice(0, start) + after + text.slice(end);
}

/**
 * The compiler runs once for all: each mistake is made in a file of its own beside the one that it is of. There is one without
 * any, too, because a class that is declared twice is two classes for the compiler, and not every complaint is the mistake's.
 */
async function compilingOf(
  mistakes: readonly Drawn[],
  copy: SourceCopy,
  signal: AbortSignal,
): Promise<Drawn[]> {
  const beside = (file: string, name: number | "plain"): string => file.replace(/\.ts$/, `.${name}.ts`);
  const variants = new Map<string, string>();
  for (const mistake of mistakes) {
    const text = copy.read(mistake.file);
    variants.set(beside(mistake.file, "plain"), text);
    variants.set(beside(mistake.file, mistake.number), madeIn(text, mistake));
  }
  await copy.write(variants);
  try {
    const complaints = await compile(copy, signal);
    const own = ({ file, number }: Drawn): string[] => {
      const plain = complaints.get(beside(file, "plain")) ?? [];
      return (complaints.get(beside(file, number)) ?? []).filter((complaint) => !plain.includes(complaint));
    };
    return mistakes.filter((mistake) => own(mistake).length === 0);
  } finally {
    await copy.remove([...variants.keys()]);
  }
}

/** What the compiler says, by file. */
async function compile(copy: SourceCopy, signal: AbortSignal): Promise<Map<string, string[]>> {
  const config = { extends: "./tsconfig.json", include: ["src"], compilerOptions: { incremental: false } };
  await copy.write(new Map([["tsconfig.checked.json", JSON.stringify(config)]]));
  const output = await new Promise<string>((resolve, reject) => {
    execFile(
      join(ROOT, "node_modules/.bin/tsc"),
      ["-p", "tsconfig.checked.json", "--pretty", "false"],
      { cwd: copy.folder, signal, maxBuffer: OUTPUT_BYTES_MAX },
      (error, stdout) => {
        if (error === null || stdout !== "") resolve(stdout);
        else reject(error);
      },
    );
  });
  const complaints = new Map<string, string[]>();
  for (const [, file = "", complaint = ""] of output.matchAll(/^([^\s(]+)\(\d+,\d+\): (.*)$/gm))
    complaints.set(file, [...(complaints.get(file) ?? []), complaint]);
  return complaints;
}
