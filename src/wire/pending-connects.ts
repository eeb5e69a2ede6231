/**
 * Ends connects of TCP that get no answer.
 *
 * gRPC for Node has no time limit for a connect, does not end one with its channel, and shows nobody the socket before it has connected.
 * If an address drops packets, Linux tries for two minutes. Until then the process cannot end, and the name is not resolved again.
 *
 * But gRPC passes the address to `net.connect` as its options, and those may have an abort signal. So a load balancer hands each address
 * to the connector that serves it, and the connector gives it a signal for each attempt.
 */
import { type ChannelOptions, experimental } from "@grpc/grpc-js";

const BALANCER = "atoll_pick_first";
/** This option has a function that returns the address for which a connector is being made. */
const ADDRESS_OPTION = "atoll.address";
const SECONDS_OPTION = "atoll.connect_seconds";

/** The system repeats a lost SYN after 1 s and after 3 s, so a connect survives the loss of two. */
export const CONNECT_SECONDS_MAX = 5;

/** With these options and `WrappingCredentials`, a connect ends when its channel is closed. */
export const CLOSABLE_CONNECTS = {
  "grpc.service_config": JSON.stringify({ loadBalancingConfig: [{ [BALANCER]: {} }] }),
} satisfies ChannelOptions;

/** With these, it also fails with an `AbortError` after `CONNECT_SECONDS_MAX`. They are for channels that outlive an attempt. */
export const LIMITED_CONNECTS = { ...CLOSABLE_CONNECTS, [SECONDS_OPTION]: CONNECT_SECONDS_MAX };

type Address = experimental.SubchannelAddress & { signal?: AbortSignal };

/** The connects to one address of a channel, of which one is pending at most. It must be made together with their connector. */
export class PendingConnects {
  readonly #address: Address | undefined;
  readonly #secondsMax: number | undefined;
  #pending: AbortController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: ChannelOptions) {
    this.#address = options[ADDRESS_OPTION]?.();
    this.#secondsMax = options[SECONDS_OPTION];
  }

  /** gRPC is about to connect. It may try once more after its channel was closed, and then this throws. */
  begin(): void {
    if (this.#address === undefined) return;
    if (this.#isClosed) throw new Error("the channel was closed");
    this.forget();
    this.#pending = new AbortController();
    this.#address.signal = this.#pending.signal;
    if (this.#secondsMax === undefined) return;
    let secondsLeft = this.#secondsMax;
    // Seconds are counted one by one, so that a program that was busy sees that it is connected before it gives up.
    this.#timer = setInterval(() => {
      secondsLeft -= 1;
      if (secondsLeft === 0) this.#abort();
    }, 1_000).unref();
  }

  /** Leaves the latest socket alone. This must be called once it has connected, because its signal could still destroy it. */
  forget(): void {
    clearInterval(this.#timer);
    this.#pending = undefined;
  }

  close(): void {
    this.#isClosed = true;
    // gRPC connects a few promises after `begin`, and Node.js goes on connecting with a signal that was aborted before.
    process.nextTick(() => this.#abort());
  }

  /** gRPC does not tell of a connect that has failed, and to abort such a one does nothing. */
  #abort(): void {
    this.#pending?.abort();
    this.forget();
  }
}

const PICK_FIRST = experimental.parseLoadBalancingConfig({ pick_first: {} });

/** It leaves every choice to `pick_first`, the default of gRPC. */
class AddressSharingBalancer extends experimental.ChildLoadBalancerHandler {
  constructor(channel: experimental.ChannelControlHelper) {
    let latest: Address | undefined;
    // All addresses share one function, because gRPC reuses a subchannel only if its options are the same.
    const shared = { [ADDRESS_OPTION]: () => latest };
    super(
      experimental.createChildChannelControlHelper(channel, {
        // A new subchannel makes its connector before this returns.
        createSubchannel: (address, options) => {
          latest = { ...address };
          return channel.createSubchannel(latest, { ...options, ...shared });
        },
      }),
    );
  }

  override updateAddressList(
    ...[endpoints, , options, note]: Parameters<experimental.LoadBalancer["updateAddressList"]>
  ): boolean {
    return super.updateAddressList(endpoints, PICK_FIRST, options, note);
  }

  override getTypeName(): string {
    return BALANCER;
  }
}

/** gRPC wants a class for the settings of a balancer, and this one has none. */
class BalancerSettings implements experimental.TypedLoadBalancingConfig {
  static createFromJson(): BalancerSettings {
    return new BalancerSettings();
  }

  getLoadBalancerName(): string {
    return BALANCER;
  }

  toJsonObject(): object {
    return { [BALANCER]: {} };
  }
}

experimental.registerLoadBalancerType(BALANCER, AddressSharingBalancer, BalancerSettings);
