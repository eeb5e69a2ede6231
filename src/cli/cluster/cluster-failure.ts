/** How a command fails when a local cluster refuses or cannot do something. */
import type { ClusterError, ClusterErrorCode } from "../../../cluster/index.js";
import { CommandFailure, EXIT, type ExitCode } from "../failure.js";

const EXIT_CODES: Readonly<Record<ClusterErrorCode, ExitCode>> = {
  FAILED: EXIT.failed,
  INVALID: EXIT.usage,
  NOT_FOUND: EXIT.notFound,
  UNAVAILABLE: EXIT.unavailable,
};

export function clusterFailure({ code, maybeApplied, message }: ClusterError): CommandFailure {
  return new CommandFailure({ exitCode: EXIT_CODES[code], code, message, maybeApplied });
}
