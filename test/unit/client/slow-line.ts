/** A line to a node that carries only so many bytes a second back to the client. Its test must have faked `setTimeout`. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished, vi } from "vitest";

/** What was sent has arrived, and was answered, after so many turns of the event loop. */
const TURNS = 20;

export class SlowLine {
  address = "";
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** The bytes that wait for each client. */
  readonly #waiting = new Map<Socket, Buffer>();

  /** The line ends with its test. */
  static async to(node: string): Promise<SlowLine> {
    const line = new SlowLine();
    const server = createServer({ noDelay: true }, (client) => line.#carry(client, node));
    await once(server.listen(0, "127.0.0.1"), "listening");
    line.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    onTestFinished(() => {
      server.close();
      for (const client of line.#waiting.keys()) client.destroy();
    });
    return line;
  }

  /** How many were made. */
  get connections(): number {
    return this.#waiting.size;
  }

  /** Lets so many seconds pass. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      for (const client of this.#waiting.keys()) this.#deliver(client);
      await turns();
      vi.advanceTimersByTime(1_000);
      await turns();
    }
  }

  #carry(client: Socket, node: string): void {
    const inner = connect({ port: Number(node.split(":")[1]), host: "127.0.0.1", noDelay: true });
    this.#waiting.set(client, Buffer.alloc(0));
    client.pipe(inner);
    client.on("close", () => inner.destroy());
    for (const socket of [client, inner]) socket.on("error", () => undefined);
    inner.on("data", (bytes: Buffer) => {
      this.#waiting.set(client, Buffer.concat([this.#waiting.get(client) ?? Buffer.alloc(0), bytes]));
      if (this.bytesPerSecond === Number.POSITIVE_INFINITY) this.#deliver(client);
    });
  }

  #deliver(client: Socket): void {
    const bytes = this.#waiting.get(client) ?? Buffer.alloc(0);
    client.write(bytes.subarray(0, this.bytesPerSecond));
    this.#waiting.set(client, bytes.subarray(this.bytesPerSecond));
  }
}

async function turns(): Promise<void> {
  for (let turn = 0; turn < TURNS; turn += 1) await new Promise((over) => setImmediate(over));
}
