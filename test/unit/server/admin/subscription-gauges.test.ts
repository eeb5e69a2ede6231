/** What `/metrics` tells of subscriptions if their rows cannot all be read. */
import { Registry } from "@prometheus-io/client";
import { expect, it } from "vitest";
import {
  deletionKey,
  encodeRowKey,
  SUBSCRIPTION_BUCKET,
  shareKey,
  targetKey,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Outcome, PageRow } from "../../../../src/replication/index.js";
import { SubscriptionGauges } from "../../../../src/server/admin/subscription-gauges.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";

const TOO_LATE: Outcome = { kind: "failed", reason: "QUORUM_TIMEOUT", message: "too late", metadata: {} };

function row(key: string, value: object): PageRow {
  const rowKey = encodeRowKey(DataType.register, SUBSCRIPTION_BUCKET, Buffer.from(key));
  const values = [{ data: Buffer.from(JSON.stringify(value)), hlc: 0n }];
  return { rowKey, reading: { kind: "values", values } } as unknown as PageRow;
}

const target = (name: string) => row(targetKey(name), { type: "register", bucket: "b", shares: 1 });
const share = (name: string) => row(shareKey(name, 0), { holder: "", token: "", resyncs: 0 });
const pageWithMore = (rows: PageRow[]): Outcome => ({ kind: "page", rows, upTo: rows.at(-1)?.rowKey });
const lastPage = (rows: PageRow[]): Outcome => ({ kind: "page", rows, upTo: undefined });

/** Each scrape gets these pages. A read beyond them throws. */
async function scraped(...scrapes: Outcome[][]): Promise<{ names: unknown[]; incomplete: unknown }> {
  const [node, registry] = [new FakeNode(fakeLayout(), 0, () => undefined), new Registry()];
  const gauges = new SubscriptionGauges(hosted(node), registry);
  for (const pages of scrapes) {
    node.execute = (_operation, _options, done) => {
      const page = pages.shift();
      if (page === undefined) throw new Error("there is no further page");
      done(page);
    };
    await gauges.update();
  }
  const text = await registry.metrics();
  return {
    names: [...text.matchAll(/^atoll_subscription_lag_seconds\{subscription="(\w+)"/gm)].map(
      ([, name]) => name,
    ),
    incomplete: /^atoll_subscriptions_incomplete (\d)$/m.exec(text)?.[1],
  };
}

it("calls a reading complete that reaches the last row, also after one that did not", async () => {
  const pages = [pageWithMore([target("a")]), lastPage([target("b")])];
  expect(await scraped([TOO_LATE], pages)).toEqual({ names: ["a", "b"], incomplete: "0" });
});

it.each([
  ["the time runs out", [TOO_LATE]],
  ["a read throws", []],
])("keeps the subscriptions that were read in full if %s", async (_what, rest) => {
  const first = pageWithMore([share("a"), target("a"), share("b")]);
  expect(await scraped([first, ...rest])).toEqual({ names: ["a"], incomplete: "1" });
});

it("says that subscriptions are missing if there are more rows than it reads", async () => {
  const pages = [pageWithMore(Array(10_000).fill(target("a"))), lastPage([target("b")])];
  expect(await scraped(pages)).toEqual({ names: ["a"], incomplete: "1" });
});

it.each([
  [10_000, { names: ["search"], incomplete: "0" }],
  [100_000, { names: [], incomplete: "1" }],
])(
  "reads on past the rows of deleted subscriptions, up to a bound of their own: %i",
  async (count, expected) => {
    const deletions = Array(count).fill(row(deletionKey("job"), { id: "1" }));
    expect(await scraped([pageWithMore(deletions), lastPage([target("search")])])).toEqual(expected);
  },
);
