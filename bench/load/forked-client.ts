/** Controls a load client in another process. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { type ClientCommand, ClientEvent, outcomeOf } from "./client-messages.js";
import type { LoadClient, OnSecond, Outcome } from "./load-client.js";
import type { LoadPlan } from "./plan.js";

const CLIENT_PROCESS = new URL("./client-process.js", import.meta.url);
const CLOSE_MS = 5_000;

/** The error of a client in another process. */
export class ClientProcessError extends Error {
  override readonly name = "ClientProcessError";
  readonly code: string;

  constructor(message: string, code: string) {
    super(message);
    this.code = code;
  }
}

export class ForkedClient implements LoadClient {
  readonly #child: ChildProcess;
  #onSecond: OnSecond = () => {};
  #answered: PromiseWithResolvers<ClientEvent> | undefined;

  private constructor(child: ChildProcess) {
    this.#child = child;
    child.on("message", (message) => this.#hear(ClientEvent.parse(message)));
    const ended = (how: unknown): void =>
      this.#answered?.reject(new ClientProcessError(`a client process ended: ${how}`, "CLIENT_ENDED"));
    child.once("error", ended);
    child.once("exit", (code, signal) => ended(signal ?? `exit code ${code}`));
  }

  /** Rejects if the store does not answer. @param signal ends the run early */
  static async connect(plan: LoadPlan, signal: AbortSignal): Promise<ForkedClient> {
    const child = fork(fileURLToPath(CLIENT_PROCESS), {
      serialization: "advanced",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    const client = new ForkedClient(child);
    const abort = (): void => client.#send({ kind: "abort" });
    signal.addEventListener("abort", abort);
    child.once("exit", () => signal.removeEventListener("abort", abort));
    try {
      await client.#ask({ kind: "connect", plan });
      return client;
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  load(onSecond: OnSecond): Promise<Outcome> {
    return this.#measured({ kind: "load" }, onSecond);
  }

  run(atMs: number, onSecond: OnSecond): Promise<Outcome> {
    return this.#measured({ kind: "run", atMs }, onSecond);
  }

  async close(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = once(this.#child, "exit");
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), CLOSE_MS);
    await exited;
    clearTimeout(timer);
  }

  async #measured(command: ClientCommand, onSecond: OnSecond): Promise<Outcome> {
    this.#onSecond = onSecond;
    const event = await this.#ask(command);
    if (event.kind === "done") return outcomeOf(event.outcome);
    throw new ClientProcessError(`a client process answered ${event.kind} to ${command.kind}`, "INTERNAL");
  }

  async #ask(command: ClientCommand): Promise<ClientEvent> {
    const answered = Promise.withResolvers<ClientEvent>();
    // The caller handles the rejection. If the process ends while nobody waits, the next request reports it.
    answered.promise.catch(() => {});
    this.#answered = answered;
    this.#send(command);
    return await answered.promise;
  }

  #send(command: ClientCommand): void {
    if (this.#child.connected) this.#child.send(command);
  }

  #hear(event: ClientEvent): void {
    if (event.kind === "second") this.#onSecond(event);
    else if (event.kind === "failed")
      this.#answered?.reject(new ClientProcessError(event.message, event.code));
    else this.#answered?.resolve(event);
  }
}
