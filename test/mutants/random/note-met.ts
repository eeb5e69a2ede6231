/** Runs before each test file of a survey. It notes the mistakes that the file meets, and how long the file takes. */
import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import { afterAll, expect } from "vitest";
import { switches } from "./switches.js";

const startedAtMs = performance.now();

afterAll(() => {
  const file = relative(process.cwd(), expect.getState().testPath ?? "");
  const line = JSON.stringify({ file, ms: performance.now() - startedAtMs, met: switches.takeMet() });
  appendFileSync(process.env.MUTATE_SURVEY ?? "", `${line}\n`);
});
