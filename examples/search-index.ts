/**
 * A search index that two workers keep current by a subscription. The cluster remembers how far they are:
 * when one leaves, the other gets its part, and what changes while nobody is there waits for the next one.
 */
import assert from "node:assert/strict";
import { type AtollClient, connect } from "atolldb";
import type { LocalCluster } from "../cluster/index.js";
import { eventually, fresh } from "./eventually.js";

/** Which articles have a word. Each change can come again, so taking it twice must do no harm. */
class SearchIndex {
  readonly #texts = new Map<string, string>();

  put(article: string, text: string | undefined): void {
    if (text === undefined) this.#texts.delete(article);
    else this.#texts.set(article, text);
  }

  find(word: string): string[] {
    return [...this.#texts].flatMap(([article, text]) => (text.includes(word) ? article : [])).sort();
  }
}

class Worker {
  readonly #feed;
  readonly #working: Promise<void>;

  constructor(db: AtollClient, bucket: string, index: SearchIndex) {
    this.#feed = db.subscribe(bucket, db.register<string>(bucket), { withExisting: true });
    this.#working = this.#work(index);
    this.#working.catch((error: unknown) => console.error(`a worker has stopped: ${error}`));
  }

  async #work(index: SearchIndex): Promise<void> {
    for await (const change of this.#feed) {
      // Reading such a value would throw, and every worker in turn would get the same change.
      if (change.undecoded !== undefined) console.error(change.undecoded.error.message);
      else index.put(change.key, change.value);
      change.ack();
    }
  }

  /** The changes go to the other workers from here on. Rejects if the feed had failed. */
  async leave(): Promise<void> {
    await this.#feed.return();
    await this.#working;
  }
}

export async function searchIndex(cluster: LocalCluster): Promise<void> {
  await using db = await connect({ endpoints: cluster.endpoints() });
  const bucket = fresh("articles");
  const articles = db.register<string>(bucket);
  const index = new SearchIndex();
  const finds = (word: string, ...keys: string[]) =>
    eventually(() => assert.deepEqual(index.find(word), keys));

  await articles.put("a1", "green tea");
  const first = new Worker(db, bucket, index);
  await finds("tea", "a1");
  const second = new Worker(db, bucket, index);
  await articles.put("a2", "black tea");
  await finds("tea", "a1", "a2");
  console.log(`two workers, one index: tea is in ${index.find("tea")}`);

  await first.leave();
  await articles.put("a3", "tea with milk");
  await finds("tea", "a1", "a2", "a3");
  console.log(`one worker left, the other goes on: ${index.find("tea")}`);

  await second.leave();
  await articles.delete("a1");
  await articles.put("a4", "tea with lemon");
  const third = new Worker(db, bucket, index);
  await finds("tea", "a2", "a3", "a4");
  console.log(`a third one gets what changed while nobody was there: ${index.find("tea")}`);
  await third.leave();
  await db.deleteSubscription(bucket);
}
