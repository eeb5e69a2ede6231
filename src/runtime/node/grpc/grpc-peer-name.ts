/**
 * Finds the addresses of a peer for its dials, so that names that are slow to resolve keep no other peer away.
 *
 * Node.js runs two lookups at a time for the whole process, and cannot cancel one. gRPC's own resolver begins one for each dial. If the names of a
 * lost region time out, these pile up, and the lookup of a healthy peer waits behind them for longer than a dial may take.
 */
import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { type ChannelOptions, experimental, Metadata, status } from "@grpc/grpc-js";
import type { PeerAddress } from "../../transport.js";

const SCHEME = "atoll-peer";
/** The option of a channel by which its resolver gets the name. */
const NAME_OPTION = "atoll.peer_name";
/** After this time a dial takes the addresses that the name had last. */
const LATE_MS = 500;
/** A lookup that has got no answer in this time has timed out. */
const SLOW_MS = 2_000;

/**
 * The ends of the queues of names whose last lookup has timed out. They take turns, so that no other name waits behind many of them. The own
 * region has a queue of its own, because its names must not wait for all those of a lost region. A name is in a queue once at most.
 */
const slowLookups = { own: Promise.resolve(), other: Promise.resolve() };

type Lookup = (host: string) => Promise<readonly LookupAddress[]>;

/** The address of one peer. It has one lookup under way at most. */
export class PeerName {
  readonly #address: string;
  readonly #host: string;
  readonly #port: number;
  readonly #queue: keyof typeof slowLookups;
  readonly #lookup: Lookup;
  /** Empty if the name has never resolved, or does not exist any more. */
  #known: readonly LookupAddress[] = [];
  #isLookingUp = false;
  #isSlow = false;
  /** Ends the wait of the latest dial. Earlier ones are over. */
  #answer: (() => void) | undefined;

  constructor(
    { address, isInOwnRegion }: Pick<PeerAddress, "address" | "isInOwnRegion">,
    lookUp: Lookup = (host) => lookup(host, { all: true }),
  ) {
    const { host = "", port = 0 } = experimental.splitHostPort(address) ?? {};
    this.#address = address;
    this.#host = host;
    this.#port = port;
    this.#queue = isInOwnRegion === true ? "own" : "other";
    this.#lookup = lookUp;
  }

  /** Whether the latest dial still waits for addresses. */
  get isAwaited(): boolean {
    return this.#answer !== undefined;
  }

  /** What a channel is made with. gRPC handles IP addresses, and refuses malformed ones. TLS checks the name as it is written. */
  channel(options: ChannelOptions): { readonly target: string; readonly options: ChannelOptions } {
    if (!/^[\w.-]+:\d+$/.test(this.#address) || isIP(this.#host) !== 0)
      return { target: this.#address, options };
    return { target: `${SCHEME}:${this.#address}`, options: { ...options, [NAME_OPTION]: this } };
  }

  /** Calls back once, in a later turn, with an empty list if the name does not resolve. Returns a function that cancels the wait. */
  resolve(done: (endpoints: experimental.Endpoint[]) => void): () => void {
    const cancel = (): void => {
      clearTimeout(late);
      if (this.#answer === answer) this.#answer = undefined;
    };
    const answer = (): void => {
      cancel();
      done(this.#known.map(({ address }) => ({ addresses: [{ host: address, port: this.#port }] })));
    };
    const late = this.#known.length === 0 ? undefined : setTimeout(answer, LATE_MS);
    this.#answer = answer;
    if (!this.#isLookingUp) void this.#lookUp();
    return cancel;
  }

  async #lookUp(): Promise<void> {
    this.#isLookingUp = true;
    const asked = this.#isSlow ? slowLookups[this.#queue].then(() => this.#ask()) : this.#ask();
    if (this.#isSlow) slowLookups[this.#queue] = asked;
    await asked;
    this.#isLookingUp = false;
    this.#answer?.();
  }

  /** Never rejects. */
  async #ask(): Promise<void> {
    const startedMs = performance.now();
    // A name server that does not answer says nothing about the peer.
    const found = await this.#lookup(this.#host).catch((error: NodeJS.ErrnoException) =>
      error.code === "EAI_AGAIN" ? undefined : [],
    );
    this.#isSlow = found === undefined && performance.now() - startedMs >= SLOW_MS;
    this.#known = found ?? this.#known;
  }
}

/** A channel serves one dial, so this resolves once. */
class PeerResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  readonly #name: PeerName;
  #cancel: (() => void) | undefined;

  constructor(
    { path }: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    this.#address = path;
    this.#listener = listener;
    this.#name = options[NAME_OPTION];
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    this.#cancel ??= this.#name.resolve((endpoints) => {
      const details = `the host name in ${this.#address} cannot be resolved`;
      const result =
        endpoints.length > 0
          ? experimental.statusOrFromValue(endpoints)
          : experimental.statusOrFromError<never>({
              code: status.UNAVAILABLE,
              details,
              metadata: new Metadata(),
            });
      this.#listener(result, {}, null, "");
    });
  }

  destroy(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}

experimental.registerResolver(SCHEME, PeerResolver);
