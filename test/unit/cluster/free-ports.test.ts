/** Which ports a cluster gets, and what is said of one that somebody else has. */
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { chosenPorts, findFreePorts, findFreeRange } from "../../../cluster/free-ports.js";

/** Until the test has ended. */
async function listenOn(port: number): Promise<void> {
  const server = createServer().listen(port, "127.0.0.1");
  onTestFinished(async () => {
    await new Promise((done) => server.close(done));
  });
  await once(server, "listening");
}

describe("ports that somebody chose", () => {
  it("are in a row", async () => {
    const first = await findFreeRange(3);
    expect(await chosenPorts(first, 3)).toEqual([first, first + 1, first + 2]);
  });

  it("are refused when one is taken, which is named with the flag that helps", async () => {
    const first = await findFreeRange(3);
    await listenOn(first + 1);
    await expect(chosenPorts(first, 3)).rejects.toMatchObject({
      code: "FAILED",
      message:
        `port ${first + 1} is taken by another process, and the ports ${first} to ${first + 2} are needed.\n` +
        "Choose another first port with --port, or stop what uses this one.",
    });
  });

  it.each([0, 65_534, 1.5])("are refused when there are none: %d", async (first) => {
    await expect(chosenPorts(first, 3)).rejects.toMatchObject({
      code: "INVALID",
      message: `--port has to be from 1 to 65533, because 3 ports in a row are needed: ${first}`,
    });
  });
});

describe("free ports", () => {
  it("are the next ones from a port on, without those that are taken", async () => {
    // No other search begins so low.
    const first = 16_000 + (process.pid % 200) * 4;
    await listenOn(first + 1);
    expect(await findFreePorts(3, first)).toEqual([first, first + 2, first + 3]);
  });

  it("are not given twice before anybody listens on them, although the searches begin at the same port", async () => {
    const random = vi.spyOn(Math, "random").mockReturnValue(0);
    onTestFinished(() => random.mockRestore());
    const inRow = async (): Promise<number[]> => {
      const first = await findFreeRange(3);
      return [first, first + 1, first + 2];
    };
    const atOnce = await Promise.all([findFreePorts(3), findFreePorts(3), inRow()]);
    const later = [await findFreePorts(3), await inRow()];
    expect(new Set([...atOnce, ...later].flat()).size).toBe(15);
  });

  it("go on below when the range ends, where no connection takes them", async () => {
    const ports = await findFreePorts(2, 32_000);
    expect(Math.max(...ports)).toBeLessThan(32_000);
  });
});
