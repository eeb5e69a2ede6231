import { PassThrough, Writable } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { printPaced } from "../../../src/cli/paced-output.js";

/** Takes one byte at a time. */
const slowReader = (): PassThrough => new PassThrough({ highWaterMark: 1 });

describe("output that its reader takes slowly", () => {
  it("waits for the reader, and leaves no listener behind", async () => {
    const output = slowReader();
    const before = output.eventNames().map((name) => [name, output.listenerCount(name)]);
    for (let line = 0; line < 20; line++) {
      const printed = printPaced(`line ${line}\n`, output);
      expect(output.read()?.toString()).toBe(`line ${line}\n`);
      await printed;
    }
    expect(output.eventNames().map((name) => [name, output.listenerCount(name)])).toEqual(before);
  });

  it("waits for a line that a full pipe has not taken, although the process has room to keep it", async () => {
    let take = (): void => undefined;
    const fullPipe = new Writable({
      write: (_chunk, _encoding, taken) => {
        take = taken;
      },
    });
    const printed = printPaced("a line\n", fullPipe).then(() => "printed");
    expect(await Promise.race([printed, turn("waiting")])).toBe("waiting");
    take();
    expect(await printed).toBe("printed");
  });

  it("does not wait for one that has gone", async () => {
    const output = slowReader();
    const printed = printPaced("a line", output);
    output.destroy();
    await printed;
    await printPaced("another", output);
  });
});
