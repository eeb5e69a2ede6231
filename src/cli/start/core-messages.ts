/** The messages between `atoll start --cores` and the processes of the cores. */
import * as z from "zod";

/** The first core asks the parent what `/startupz` has to wait for at the other cores, and the parent asks each of those. */
const Probe = z.object({ kind: z.literal("probe") });
/** This answers a probe. It has no problem if there is nothing to wait for. */
const Probed = z.object({ kind: z.literal("probed"), problem: z.string().optional() });

/** To the process. */
export const CoreCommand = z.discriminatedUnion("kind", [
  /** See `CoreStart`. */
  z.object({
    kind: z.literal("start"),
    settings: z.unknown(),
    foundingHostFolder: z.string().optional(),
    isListOfOwnCores: z.boolean().optional(),
    isFirstCore: z.boolean().optional(),
  }),
  Probe,
  Probed,
  z.object({ kind: z.literal("stop") }),
  /** Read the certificates again, and reach peers there from now on: by id, if not at their own addresses. */
  z.object({ kind: z.literal("reread"), peerAddresses: z.record(z.string(), z.string()) }),
]);

export type CoreCommand = z.infer<typeof CoreCommand>;

/**
 * The settings are those of this node alone, complete and in the shape of the file. For the folder and the list, see `AtollServerOptions`. The first
 * core has the ports that the host was configured with.
 */
export type CoreStart = Omit<Extract<CoreCommand, { kind: "start" }>, "kind">;

/** From the process. */
export const CoreEvent = z.discriminatedUnion("kind", [
  /** Its ports are open. */
  z.object({ kind: z.literal("listens"), endpoint: z.string(), peer: z.string(), admin: z.string() }),
  /** It does not take requests yet; told again when the reason changes. */
  z.object({ kind: z.literal("waits"), reason: z.string() }),
  /** It takes requests. It is empty if it holds no partition. Its peers are the ids of all other members. */
  z.object({ kind: z.literal("ready"), isEmpty: z.boolean(), peers: z.array(z.string()) }),
  Probe,
  Probed,
  /** Somebody sent it a signal to stop: that is meant for the host. */
  z.object({ kind: z.literal("signalled") }),
  /** Its node was removed or is of a second history, and has begun to write its quarantine. */
  z.object({ kind: z.literal("saves") }),
  /** Its node has left the cluster in order, and it ends now. */
  z.object({ kind: z.literal("left"), message: z.string() }),
  /** It ends now, for this reason. See `CoreEnd`. */
  z.object({
    kind: z.literal("failed"),
    message: z.string(),
    isMisuse: z.boolean(),
    isRemoved: z.boolean().optional(),
    isSecondHistory: z.boolean().optional(),
  }),
]);

export type CoreEvent = z.infer<typeof CoreEvent>;
