/**
 * Finds out which level of features a node has. A node ignores fields of a request that it does not know, so a call that depends on
 * one asks here first. Other calls never do.
 */
import { type ChannelInterface, connectivityState } from "@grpc/grpc-js";
import { CLIENT_FEATURES, type kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import type { AttemptCall, AttemptCallback, NodeCalls } from "./node-calls.js";

/** Behind a proxy, a node may change its version while the connection stays. */
const KNOWN_FOR_MS = 30_000;
/** No layout is newer, so the reply has none. */
const WITHOUT_LAYOUT: kv.GetLayoutRequest = { knownVersion: String(2n ** 64n - 1n) };
/**
 * Every node refuses this get, and does nothing. One that knows the order of writes names the order that does not exist. The others
 * name the missing address.
 */
const ORDER_PROBE = { options: { order: 127 } } as unknown as kv.GetRequest;

/** What a node has told holds for one connection: the next one may lead to another version. */
export class NodeLevel {
  readonly #channel: ChannelInterface;
  readonly #calls: NodeCalls;
  #told: { readonly level: number; readonly atMs: number } | undefined;

  constructor(channel: ChannelInterface, calls: NodeCalls) {
    this.#channel = channel;
    this.#calls = calls;
  }

  /** Undefined if the node has to be asked. */
  get known(): number | undefined {
    const told = this.#told;
    return told !== undefined && performance.now() - told.atMs < KNOWN_FOR_MS ? told.level : undefined;
  }

  /** Calls back with the level, unless it is cancelled. */
  ask(deadlineMs: number, done: AttemptCallback<number>): AttemptCall {
    let isCancelled = false;
    const learn = (level: number): void => {
      this.#keep(level);
      done(null, level);
    };
    const probed = (error: Error | null): void => {
      if (isCancelled) return;
      const { metadata, reason } = AtollError.from(error);
      if (error !== null && reason !== "BAD_REQUEST") done(error);
      else learn(metadata.field === "options.order" ? CLIENT_FEATURES.order : 0);
    };
    let call = this.#calls.getLayout(WITHOUT_LAYOUT, { deadlineMs }, (error, reply) => {
      if (isCancelled) return;
      if (reply === undefined) done(error);
      else if (reply.featureLevel > 0) learn(reply.featureLevel);
      // Some versions have the first level and do not tell it.
      else call = this.#probe(deadlineMs, probed);
    });
    return {
      cancel: () => {
        isCancelled = true;
        call.cancel();
      },
    };
  }

  #probe(deadlineMs: number, done: (error: Error | null) => void): AttemptCall {
    try {
      return this.#calls.get(ORDER_PROBE, { deadlineMs }, done);
    } catch (thrown) {
      // The node has left the layout meanwhile, and its channel is closed.
      done(AtollError.from(thrown));
      return { cancel: () => undefined };
    }
  }

  #keep(level: number): void {
    const { READY } = connectivityState;
    if (this.#channel.getConnectivityState(false) !== READY) return;
    if (this.#told === undefined)
      this.#channel.watchConnectivityState(READY, Number.POSITIVE_INFINITY, () => {
        this.#told = undefined;
      });
    this.#told = { level, atMs: performance.now() };
  }
}
