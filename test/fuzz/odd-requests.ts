/**
 * Requests that are valid protobuf, and whose fields are drawn without regard to each other: changes of the wrong type, names at their
 * limits, and tokens of other keys or with altered bytes. A node has to serve or refuse each one, and has to ask its peers nothing that they refuse.
 */
import type { SeededRandom } from "../../src/runtime/simulated/index.js";
import type { kv } from "../../src/wire/index.js";

const TYPES = [
  "DATA_TYPE_REGISTER",
  "DATA_TYPE_MULTI",
  "DATA_TYPE_COUNTER",
  "DATA_TYPE_FLAG",
  "DATA_TYPE_SET",
  "DATA_TYPE_MAP",
] as const;
const VALUE_TYPES = TYPES.slice(0, 2);
const CHANGED_TYPES = TYPES.slice(2);
const LEVELS = ["CONSISTENCY_LEVEL_ONE", "CONSISTENCY_LEVEL_QUORUM", "CONSISTENCY_LEVEL_ALL"] as const;
/** Row keys escape some bytes, so names of these are longer there than in a request. */
const FILLERS = ["a", "\x00", "\x01", "\xff"];
const TOKENS_KEPT = 50;
const NEW_SESSION = Buffer.from([1, 0, 0]);

type TokenKind = "context" | "page" | "session";

export class OddRequests {
  readonly #random: SeededRandom;
  readonly #keyBytes: number;
  readonly #tokens: Record<TokenKind, Buffer[]> = { context: [], page: [], session: [] };
  #requests = 0;

  /** @param keyBytes `limits.key_bytes` of the nodes */
  constructor(random: SeededRandom, keyBytes: number) {
    this.#random = random;
    this.#keyBytes = keyBytes;
  }

  /** Keeps a token of a reply for later requests. */
  note(kind: TokenKind, token: Buffer | undefined): void {
    if (token === undefined || token.length === 0) return;
    this.#tokens[kind] = [...this.#tokens[kind], token].slice(-TOKENS_KEPT);
  }

  get(): kv.GetRequest {
    return {
      address: this.#address(TYPES),
      options: this.#options(),
      ...this.#sometimes(0.3, { pageSize: 1 }),
      ...this.#sometimes(0.2, { pageToken: this.#token("page") }),
      ...this.#sometimes(0.2, { member: this.#name() }),
      ...this.#sometimes(0.2, { path: this.#path(), leafType: this.#random.oneOf(TYPES) }),
      ...this.#sometimes(0.1, { path: this.#path() }),
      isCountOnly: this.#random.chance(0.1),
    };
  }

  batchWrite(): kv.BatchWriteRequest {
    const item = (): kv.BatchWriteItem =>
      this.#random.oneOf([{ put: this.put() }, { delete: this.delete() }, { update: this.update() }]);
    return { items: this.#several(item), isAtomic: this.#random.chance(0.5), options: this.#options() };
  }

  put(): kv.PutRequest {
    return {
      address: this.#address(VALUE_TYPES),
      value: { data: this.#name() },
      ...this.#sometimes(0.4, { context: this.#token("context"), ifContext: this.#random.chance(0.3) }),
      ifAbsent: this.#random.chance(0.1),
      ttlMs: this.#ttlMs(),
    };
  }

  delete(): kv.DeleteRequest {
    return { address: this.#address(TYPES), ...this.#sometimes(0.3, { context: this.#token("context") }) };
  }

  update(): kv.UpdateRequest {
    return { address: this.#address(CHANGED_TYPES), operations: this.#several(() => this.#operation()) };
  }

  /** Adds options to a write. The items of a batch have none. */
  withOptions<Write>(write: Write): Write & { options: kv.RequestOptions } {
    return { ...write, options: this.#options() };
  }

  #operation(): kv.Operation {
    const members = this.#several(() => this.#name());
    const action = this.#random.oneOf<kv.Operation>([
      { counterAdd: this.#random.oneOf([0, 1, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER]) },
      { flagSet: this.#random.chance(0.5) },
      { setAdd: { members } },
      { setRemove: { members } },
      { put: { data: this.#name() } },
      { clear: {} },
    ]);
    return { ...action, ...this.#sometimes(0.4, { path: this.#path() }), ttlMs: this.#ttlMs() };
  }

  #options(): kv.RequestOptions {
    const random = this.#random;
    return {
      consistency: { level: random.oneOf(LEVELS) },
      order: random.oneOf([
        "WRITE_ORDER_UNSPECIFIED",
        "WRITE_ORDER_ACKNOWLEDGED",
        "WRITE_ORDER_STAMPS",
      ] as const),
      ...this.#sometimes(0.5, {
        requestId: Buffer.alloc(16, `${++this.#requests} `),
        isRetry: random.chance(0.3),
      }),
      ...this.#sometimes(0.2, { sessionToken: this.#token("session") }),
    };
  }

  /** The keys share a tag, so that atomic batches take them. */
  #address(likely: readonly (typeof TYPES)[number][]): kv.Address {
    const type = this.#random.oneOf(this.#random.chance(0.9) ? likely : TYPES);
    return { type, bucket: "odd", key: Buffer.concat([Buffer.from("{t}"), this.#name().subarray(3)]) };
  }

  #path(): Buffer[] {
    return Array.from({ length: this.#random.oneOf([1, 1, 2, 16, 17]) }, () => this.#name());
  }

  #name(): Buffer {
    const lengths = this.#random.chance(0.1) ? [0, this.#keyBytes, this.#keyBytes + 1] : [1, 4];
    return Buffer.alloc(this.#random.oneOf(lengths), this.#random.oneOf(FILLERS), "latin1");
  }

  #ttlMs(): string {
    return this.#random.chance(0.8)
      ? "0"
      : String(this.#random.oneOf([1n, 2n ** 47n, 2n ** 53n, 2n ** 64n - 1n]));
  }

  #token(kind: TokenKind): Buffer {
    const random = this.#random;
    const known = this.#tokens[kind];
    const token = Buffer.from(known.length === 0 ? NEW_SESSION : random.oneOf(known));
    // An altered session names writes that nobody has, for which a node rightly waits.
    if (kind !== "session" && random.chance(0.3))
      token[random.below(token.length)] = random.oneOf([0, 1, 127, 255]);
    return token;
  }

  #several<Item>(draw: () => Item): Item[] {
    return Array.from({ length: this.#random.oneOf([1, 1, 2, 3]) }, draw);
  }

  #sometimes<Fields extends object>(chance: number, fields: Fields): Fields | undefined {
    return this.#random.chance(chance) ? fields : undefined;
  }
}
