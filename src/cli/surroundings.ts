/**
 * What a command needs of Node.js and of the system. Options and limits are often set for a whole container, so the user may not know of
 * them, and the errors of the libraries do not name them.
 */
import { type CommandFailure, failed } from "./failure.js";

/** The oldest version of Node.js that works, as in `engines` of package.json. */
const NODE_MAJOR_MIN = 26;

/**
 * Throws `CommandFailure` on an older Node.js. npm only warns of that, and a command would fail later, at the first missing function.
 * All code that is loaded before this check must run on older versions, too.
 */
export function checkNodeVersion(): void {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) < NODE_MAJOR_MIN)
    throw failed(`atoll needs Node.js ${NODE_MAJOR_MIN} or newer, and this is ${node}; install a newer one`);
}

/** Throws what a verb has thrown while it was loaded, or else a `CommandFailure` that names the option which caused it. */
export function explainLoading(error: unknown): never {
  if (!("WebAssembly" in globalThis)) throw needs("WebAssembly", "without --jitless");
  if (!mayLoadAddons())
    throw needs("native addons", "without --no-addons, and with --allow-addons if it has --permission");
  throw error;
}

/**
 * Throws `CommandFailure` if no node can work in this process. gRPC generates the code that decodes its messages. Without that code, a
 * node would open its ports, and then neither meet a peer nor answer a client.
 */
export function checkNodeOptions(): void {
  if (!mayGenerateCode())
    throw needs("to generate code from strings", "without --disallow-code-generation-from-strings");
}

/** Explains an error that any step of any command can meet. Undefined: the system is not known to be its cause. */
export function failureOfSystem(error: Error): CommandFailure | undefined {
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code === "ENOENT" && syscall === "uv_cwd")
    return failed("the current folder does not exist any more; change to another one");
  if (code === "ERR_DLOPEN_FAILED")
    return failed(
      `a native addon does not load: ${error.message}`,
      "If LevelDB was rebuilt on another system, run atoll rebuild-leveldb here, or with --undo. Otherwise install AtollDB anew.",
    );
  if (code === "EMFILE")
    return failed(
      "the process may open no more files; raise the limit (ulimit -n, or LimitNOFILE= in systemd)",
    );
  return undefined;
}

function needs(what: string, wayOut: string): CommandFailure {
  return failed(
    `atoll needs ${what}; run Node.js ${wayOut}`,
    "Node.js takes its options from its command line and from NODE_OPTIONS.",
  );
}

function mayGenerateCode(): boolean {
  try {
    new Function("");
    return true;
  } catch {
    return false;
  }
}

/** Node.js refuses addons before it looks for the file, so any other error means that they are allowed. */
function mayLoadAddons(): boolean {
  try {
    process.dlopen({ exports: {} }, "/no-such-addon.node");
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ERR_DLOPEN_DISABLED";
  }
}
