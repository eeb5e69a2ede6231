/**
 * One of the threads of `ReadThreads`. It shares the node's open LevelDB, reads the keys that it is sent, and reports only that it has done so.
 * It imports nothing of the project, so Node.js can also run it from its source.
 */
import { parentPort, workerData } from "node:worker_threads";
import { Level } from "level";

/** The keys to read, with one code unit for each byte. Null ends the thread. */
export type ThreadOrder = readonly string[] | null;

const port = parentPort;
if (port === null) throw new Error("this module runs as a thread of a node");

const database = new Level<Buffer, Buffer>(String(workerData), {
  keyEncoding: "buffer",
  valueEncoding: "buffer",
  createIfMissing: false,
  multithreading: true,
});
await database.open();

port.on("message", (order: ThreadOrder) => {
  if (order === null) return void database.close().finally(() => port.close());
  try {
    for (const key of order) database.getSync(Buffer.from(key, "latin1"));
  } catch {
    // The node reads the keys again. It then meets the same failure, and handles it.
  }
  port.postMessage(null);
});
