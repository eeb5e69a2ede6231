import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { openLines, type TextLine, textLines } from "../../../../src/cli/data/text-lines.js";

async function* pieces(bytes: Uint8Array, sizes: readonly number[]): AsyncGenerator<Uint8Array> {
  let at = 0;
  for (const size of sizes) {
    yield bytes.subarray(at, at + size);
    at += size;
  }
  yield bytes.subarray(at);
}

async function linesOf(text: string | Uint8Array, sizes: readonly number[] = [], bytesMax?: number) {
  const lines: TextLine[] = [];
  for await (const line of textLines(pieces(Buffer.from(text), sizes), bytesMax)) lines.push(line);
  return lines;
}

const textOf = ({ content }: TextLine) => ("text" in content ? content.text : content);

describe("lines of a file", () => {
  it("are the same however the file is cut into pieces", async () => {
    const line = fc.string({ unit: "grapheme" }).map((text) => text.replaceAll(/[\r\n\uFEFF]/g, "é"));
    await fc.assert(
      fc.property(
        fc.array(line, { minLength: 1 }),
        fc.array(fc.nat(7)),
        fc.constantFrom("\n", "\r\n"),
        fc.boolean(),
        async (texts, sizes, end, isEnded) => {
          const file = texts.join(end) + (isEnded ? end : "");
          const read = await linesOf(file, sizes);
          const wanted = isEnded || texts.at(-1) !== "" ? texts : texts.slice(0, -1);
          expect(read.map(textOf)).toEqual(wanted);
          expect(read.map(({ number }) => number)).toEqual(wanted.map((_text, at) => at + 1));
          if (read.length > 0) expect(read.at(-1)?.endBytes).toBe(Buffer.byteLength(file));
        },
      ),
    );
  });

  it("say how much of the file is behind them", async () => {
    expect((await linesOf("ab\nc\n\nd", [1])).map(({ endBytes }) => endBytes)).toEqual([3, 5, 6, 7]);
  });

  it("are none in an empty file", async () => {
    expect(await linesOf("")).toEqual([]);
  });

  it("go on after one that is not UTF-8", async () => {
    const read = await linesOf(Buffer.from([0x61, 0x0a, 0xff, 0x0a, 0x62]), [3]);
    expect(read.map(textOf)).toEqual(["a", { fault: "is not UTF-8" }, "b"]);
  });

  it("go on after one that is too long, without keeping it", async () => {
    const read = await linesOf(`${"x".repeat(10)}\n12345\n123456\nok`, [3, 4, 5], 5);
    expect(read.map(textOf)).toEqual([
      { fault: "has 10 bytes; the limit is 5" },
      "12345",
      { fault: "has 6 bytes; the limit is 5" },
      "ok",
    ]);
  });

  it("are the same in UTF-16, and with returns for line ends", async () => {
    const utf16 = Buffer.from("\uFEFFa\r\né\r\n", "utf16le");
    const read = await linesOf(utf16, [1, 2, 4]);
    expect(read.map(textOf)).toEqual(["a", "é"]);
    expect(read.at(-1)?.endBytes).toBe(utf16.length);
    expect((await linesOf("one\rtwo\r")).map(textOf)).toEqual(["one", "two"]);
  });

  it("begin after a byte order mark, and only there", async () => {
    expect((await linesOf("\uFEFFa\n\uFEFFb")).map(textOf)).toEqual(["a", "\uFEFFb"]);
  });
});

describe("a file that cannot be opened", () => {
  it("is a failure of the command before anything is read", async () => {
    const folder = mkdtempSync(join(tmpdir(), "atoll-test-"));
    // Nobody can open a socket as a file, not even root, who may read files without read permission.
    const socket = join(folder, "socket");
    const server = createServer().listen(socket);
    await once(server, "listening");
    try {
      await expect(openLines(socket)).rejects.toMatchObject({
        name: "CommandFailure",
        message: expect.stringContaining(`cannot read ${socket}: `),
      });
    } finally {
      await new Promise((done) => server.close(done));
      rmSync(folder, { recursive: true, force: true });
    }
  });
});

it("a named pipe can be closed while its writer is silent", async () => {
  const folder = mkdtempSync(join(tmpdir(), "atoll-lines-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const pipe = join(folder, "pipe");
  execFileSync("mkfifo", [pipe]);
  await using writer = await open(pipe, "r+");
  const { chunks } = await openLines(pipe);
  await writer.write("one\n");
  expect(String((await once(chunks, "data"))[0])).toBe("one\n");
  await once(chunks.destroy(), "close");
});
