/** The SDK of this build and that of the released one, for tests that make the same calls with both. */
import { AtollError, connect } from "../../../src/client/index.js";
import { hasReleasedBuild, releasedModule } from "./released-build.js";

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
  const released = await releasedModule<Omit<Sdk, "name">>("client/index.js");
  return { name: "released", connect: released.connect, AtollError: released.AtollError };
}
