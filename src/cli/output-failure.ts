/** What a command does when its output cannot be written any more. */
import { EXIT } from "./failure.js";

/** A command that ends by itself when its output fails. */
interface LastingCommand {
  readonly hasOutputFailed: boolean;
  close(): void;
}

let lasting: { hasOutputFailed: boolean } | undefined;

/** The reader may have closed the pipe (`atoll export … | head`), which needs no message. Any other failure, such as a full disk, is named. */
export function outputFailed(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") process.stderr.write(`error: the output cannot be written: ${error.message}\n`);
  if (lasting === undefined) process.exit(EXIT.failed);
  lasting.hasOutputFailed = true;
  process.exitCode = EXIT.failed;
}

/** Until `close`, a failure of the output does not end the process. This is for a command that has to give something back first. */
export function outlastOutput(): LastingCommand {
  const command = {
    hasOutputFailed: false,
    close(): void {
      lasting = undefined;
    },
  };
  lasting = command;
  return command;
}
