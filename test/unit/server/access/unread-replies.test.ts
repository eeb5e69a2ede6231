/** What a node does about replies that a client leaves unread. The client is plain HTTP/2, and takes no reply. */
import { once } from "node:events";
import { type ClientHttp2Stream, connect, constants } from "node:http2";
import { status } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { kvService } from "../../../../src/wire/index.js";
import { ServerFixture } from "../server-fixture.js";

/** A reply of this size is within the largest that a node sends, and two of them are more than a connection may hold. */
const LARGE = Buffer.alloc(33 * 2 ** 20);
const KEYS = { type: "DATA_TYPE_REGISTER", bucket: "b" } as const;
const REQUESTS = {
  Get: kvService.Get.requestSerialize({ address: { ...KEYS, key: Buffer.from("k") } }),
  Scan: kvService.Scan.requestSerialize({ ...KEYS, prefix: Buffer.from("{t}"), limit: 1 }),
};

interface Opened {
  readonly stream: ClientHttp2Stream;
  /** Undefined if the node has begun to reply. */
  readonly refusal: string | undefined;
}

/** Starts a node whose replies are all large, and returns what makes calls over one connection to it. */
async function connection(): Promise<(method: keyof typeof REQUESTS) => Promise<Opened>> {
  const fixture = await ServerFixture.start();
  const session = connect(`http://${fixture.server.addresses.client}`);
  onTestFinished(() => {
    session.destroy();
    return fixture.close();
  });
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("{t}k"));
  const row = { rowKey, reading: { kind: "values", values: [] }, context: LARGE } as const;
  vi.spyOn(fixture.nodes.last, "execute").mockImplementation(({ kind }, _options, done) =>
    done(
      kind === "range"
        ? { kind: "page", rows: [row], upTo: undefined }
        : { kind: "read", values: [], context: LARGE },
    ),
  );
  return async (method) => {
    const path = kvService[method].path;
    const stream = session.request({ ":method": "POST", ":path": path, "content-type": "application/grpc" });
    stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, REQUESTS[method].length), REQUESTS[method]]));
    const [headers] = await once(stream, "response");
    return { stream, refusal: status[Number(headers["grpc-status"])] };
  };
}

it.each([
  ["Scan", "Get"],
  ["Get", "Scan"],
] as const)("unread replies refuse a further %s until they are given up, and no %s", async (kind, other) => {
  const open = await connection();
  const [first, second] = [await open(kind), await open(kind)];
  expect([first.refusal, second.refusal]).toEqual([undefined, undefined]);
  expect((await open(kind)).refusal).toBe("RESOURCE_EXHAUSTED");
  expect((await open(other)).refusal).toBeUndefined();
  first.stream.close(constants.NGHTTP2_CANCEL);
  await vi.waitFor(async () => expect((await open(kind)).refusal).toBeUndefined(), { timeout: 5_000 });
});
