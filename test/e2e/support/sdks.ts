/** The SDK of this build and that of the released one, for tests that make the same calls with both. */
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { AtollError, connect } from "../../../src/client/index.js";
import { hasReleasedBuild, releasedCommand } from "./released-build.js";

export interface Sdk {
  readonly name: string;
  readonly connect: typeof connect;
  /** Each build has a class of its own. */
  readonly AtollError: typeof AtollError;
}

export const PRESENT_SDK: Sdk = { name: "present", connect, AtollError };

/** Resolves with undefined where the history does not reach back to the released build. */
export async function releasedSdk(): Promise<Sdk | undefined> {
  if (!(await hasReleasedBuild())) return undefined;
  const door = join(dirname(await releasedCommand()), "..", "client", "index.js");
  const released: Omit<Sdk, "name"> = await import(pathToFileURL(door).href);
  return { name: "released", connect: released.connect, AtollError: released.AtollError };
}
