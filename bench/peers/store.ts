/** What a comparison needs of a store: how to find it on this machine, how to start it, and how to put load on it. */
import type { Servers } from "./servers.js";

/** A store that is installed here. */
export interface Store {
  /** The name as tables show it. */
  readonly name: string;
  readonly version: string;
  /** Says how its nodes are set up, and what a write and a read wait for. */
  readonly setup: string;
  /** A JVM compiles code for minutes, so such a store warms up for longer. */
  readonly runsOnJvm: boolean;
  /** Resolves when all three nodes serve. What it has started belongs to `servers`, also if it rejects. */
  start(servers: Servers, signal: AbortSignal): Promise<Access>;
}

/** How the load tool reaches a running store. */
export interface Access {
  /** The options for the driver, the endpoints and the consistency. */
  readonly words: readonly string[];
  /** Variables that the load tool needs in its environment. */
  readonly env?: Readonly<Record<string, string>>;
}

/** A store that cannot be started here. */
export interface MissingStore {
  readonly name: string;
  /** Says what is missing, and how to get it. */
  readonly missing: string;
}
