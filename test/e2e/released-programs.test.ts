/**
 * Programs and scripts that were written for the released build work with this one. The released build itself says what they may
 * expect: this one has to offer at least as much, and may add to it.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { settingsSchema } from "../../src/server/config/schema.js";
import { atoll, MAIN, SingleNode } from "./cli-fixture.js";
import {
  hasReleasedBuild,
  releasedCommand,
  releasedFolder,
  releasedModule,
} from "./support/released-build.js";
import { FAILING, maskVarying, type Results, resultsOfScript } from "./support/released-script.js";

const ROOT = join(import.meta.dirname, "..", "..");
const PARTITIONS = 4;

describe.skipIf(!(await hasReleasedBuild()))("this build", () => {
  let released: string;
  let releasedNode: SingleNode;
  let node: SingleNode;
  let wanted: Results;
  let results: Results;
  beforeAll(async () => {
    released = await releasedCommand();
    releasedNode = await SingleNode.start(PARTITIONS, released);
    node = await SingleNode.start(PARTITIONS);
    // Some metrics exist only once the node has had such a request.
    [wanted, results] = await Promise.all([
      resultsOfScript(releasedNode, released),
      resultsOfScript(node, MAIN),
    ]);
  });
  afterAll(() => Promise.all([releasedNode?.stop(), node?.stop()]));

  it("has every verb and flag of the released one", async () => {
    const words = await verbsAndFlags(released);
    expect(words).toContain("admin quarantine export --data <>");
    expect(lacking(words, await verbsAndFlags(MAIN))).toEqual([]);
  });

  it("gives a script the same results and exit codes", () => {
    // A command that both builds refuse by mistake would compare as equal, and show nothing.
    expect(Object.keys(wanted).filter((command) => wanted[command]?.code !== 0)).toEqual([
      "get nothing",
      "get gone",
      ...FAILING,
    ]);
    expect(wanted["get city"]).toMatchObject({ code: 0, lines: [{ value: "Bergen" }] });
    expect(results).toMatchObject(wanted);
  });

  it("gives the released command, and so its SDK, the same answers", async () => {
    const other = await SingleNode.start(PARTITIONS);
    onTestFinished(async () => void (await other.stop()));
    expect(await resultsOfScript(other, released)).toMatchObject(wanted);
  });

  it("has every metric, with its type and its labels", async () => {
    const metrics = await metricsOf(releasedNode);
    expect(metrics.length).toBeGreaterThan(50);
    expect(lacking(metrics, await metricsOf(node))).toEqual([]);
  });

  it.each(["/", "/livez", "/readyz"])("has all that was in the answer at %s", async (path) => {
    const answerOf = async ({ admin }: SingleNode) => {
      const answer = await fetch(`http://${admin}${path}`);
      const [type, text] = [answer.headers.get("content-type"), await answer.text()];
      return {
        status: answer.status,
        type,
        body: type?.includes("json") ? JSON.parse(text, maskVarying) : text,
      };
    };
    expect(await answerOf(node)).toMatchObject(await answerOf(releasedNode));
  });

  it("takes every setting, with every value that it could have", async () => {
    const before = await releasedModule<{ settingsSchema: z.ZodType }>("server/config-schema.js");
    const [was, is] = [before.settingsSchema, settingsSchema].map((schema) =>
      Setting.parse(z.toJSONSchema(schema, { io: "input" })),
    );
    expect(Object.keys(was?.properties ?? {})).toContain("row_cache_mb");
    expect(narrowed(was, is, "settings")).toEqual([]);
  });

  it("has every gRPC method, message and field", async () => {
    const rules = {
      version: "v2",
      modules: [{ path: "proto" }],
      breaking: { use: ["FILE"], except: ["FILE_SAME_GO_PACKAGE"] },
    };
    const against = join(await releasedFolder(), "proto");
    const args = ["breaking", "--config", JSON.stringify(rules), "--against", against];
    const problems = await promisify(execFile)(join(ROOT, "node_modules", ".bin", "buf"), args, {
      cwd: ROOT,
    }).then(
      () => "",
      ({ message, stdout }) => `${message}${stdout}`,
    );
    expect(problems).toBe("");
  });
});

function lacking(wanted: readonly string[], offered: readonly string[]): string[] {
  return [...new Set(wanted).difference(new Set(offered))];
}

/** Each verb below `verbs`, and each of its flags. `<>` stands for the value of a flag. */
async function verbsAndFlags(main: string, verbs: readonly string[] = []): Promise<string[]> {
  const { stdout } = await atoll([...verbs, "--help"], { main });
  const flags = [...stdout.matchAll(/^ {2}(?:(-\w), )?(--[\w-]+)( <)?/gm)].flatMap(([, short, long, value]) =>
    [short, long].flatMap((flag) => (flag === undefined ? [] : value === undefined ? flag : `${flag} <>`)),
  );
  const words = ["", ...flags].map((flag) => [...verbs, flag].join(" ").trim());
  const listed = /^Commands:\n(.*?)(?:\n\n|$(?!\n))/ms.exec(stdout)?.[1] ?? "";
  for (const [verb] of listed.matchAll(/(?<=^ {2})[a-z-]+/gm))
    if (verb !== "help") words.push(...(await verbsAndFlags(main, [...verbs, verb])));
  return words;
}

/** The name and the type of each metric, and each name of a label on one of its series. */
async function metricsOf({ admin }: SingleNode): Promise<string[]> {
  const text = await (await fetch(`http://${admin}/metrics`)).text();
  const labels = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].flatMap(([, name, pairs = ""]) =>
    [...pairs.matchAll(/(\w+)="/g)].map(([, label]) => `${name} by ${label}`),
  );
  return [...(text.match(/(?<=^# TYPE ).*/gm) ?? []), ...labels];
}

/** A part of a JSON Schema. */
const Setting = z.object({
  type: z.string().optional(),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  pattern: z.string().optional(),
  enum: z.array(z.string()).optional(),
  required: z.array(z.string()).default([]),
  get properties() {
    return z.record(z.string(), Setting).default({});
  },
  get items() {
    return Setting.optional();
  },
  get additionalProperties() {
    return z.union([z.boolean(), Setting]).optional();
  },
});
type Setting = z.infer<typeof Setting>;

/** Says where `is` refuses something that `was` took. */
function narrowed(
  was: Setting | boolean | undefined,
  is: Setting | boolean | undefined,
  path: string,
): string[] {
  if (typeof was !== "object") return [];
  if (typeof is !== "object") return [`${path} is gone`];
  const problems = {
    "has another type": is.type !== was.type,
    "has a higher minimum": (is.minimum ?? -Infinity) > (was.minimum ?? -Infinity),
    "has a lower maximum": (is.maximum ?? Infinity) < (was.maximum ?? Infinity),
    "has another pattern": is.pattern !== undefined && is.pattern !== was.pattern,
    "has fewer choices": is.enum !== undefined && lacking(was.enum ?? ["any"], is.enum).length > 0,
    "requires more keys": lacking(is.required, was.required).length > 0,
  };
  return [
    ...Object.entries(problems).flatMap(([problem, holds]) => (holds ? `${path} ${problem}` : [])),
    ...Object.entries(was.properties).flatMap(([key, inner]) =>
      narrowed(inner, is.properties[key], `${path}.${key}`),
    ),
    ...narrowed(was.items, is.items, `${path}[]`),
    ...narrowed(was.additionalProperties, is.additionalProperties, `${path}.*`),
  ];
}
