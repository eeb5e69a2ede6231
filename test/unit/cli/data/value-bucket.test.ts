import { describe, expect, it } from "vitest";
import { openBucket } from "../../../../src/cli/data/value-bucket.js";
import type { Buckets } from "../../../../src/client/index.js";

describe.each(["register", "multi"] as const)("the scan of a %s that gets new keys all the time", (type) => {
  /** @param last the highest key when the scan begins */
  async function scanned(...last: string[]): Promise<string[]> {
    const handle = {
      keys: ({ reverse }: { readonly reverse: boolean }) =>
        reverse ? last.map((key) => Buffer.from(key)) : [],
      scan: ({ end }: { readonly end: Buffer }) =>
        ["job1", "job2", "job3"]
          .filter((key) => key < Buffer.from(end).toString())
          .map((key) => ({ key: Buffer.from(key), value: 1, values: [1] })),
    };
    const bucket = openBucket({ [type]: () => handle } as unknown as Buckets, type, "b");
    const keys: string[] = [];
    for await (const { key } of bucket.scan(() => undefined)) keys.push(String(key));
    return keys;
  }

  it("ends at the key that was the last when it began", async () => {
    expect(await scanned("job2")).toEqual(["job1", "job2"]);
  });

  it("has no end that is longer than that key, which may be as long as a node allows", async () => {
    expect(await scanned("job")).toEqual(["job1", "job2", "job3"]);
  });

  it("ends at once if there was none", async () => {
    expect(await scanned()).toEqual([]);
  });
});
