/** A backup as one stream, for pipes: its files as a tar, the manifest last. */
import { posix } from "node:path";
import { Readable, type Writable } from "node:stream";
import { createTarDecoder, createTarPacker } from "modern-tar";
import { failed } from "../../failure.js";
import { printAll } from "../../paced-output.js";
import type { BackupTarget } from "./backup-files.js";
import { MANIFEST } from "./manifest.js";

/** No segment comes near it: what is larger is no backup, and would fill the memory. */
const FILE_BYTES_MAX = 2 ** 30;
const BACKUP_FILE = /^(?:manifest\.json|segment-\d+\.atoll)$/;

/** Files go out as they are written. None can be taken back: what the manifest does not name is no part of the backup. */
export class TarTarget implements BackupTarget {
  readonly #packer = createTarPacker();
  readonly #sent: Promise<void>;
  #last: Promise<void> = Promise.resolve();

  constructor(output: Writable) {
    this.#sent = printAll(Readable.fromWeb(this.#packer.readable), output);
    // `write` and `end` tell of it.
    this.#sent.catch((thrown: unknown) => this.#packer.controller.error(thrown));
  }

  write(name: string, pieces: readonly Buffer[]): Promise<void> {
    const turn = this.#last.then(() => this.#add(name, pieces));
    this.#last = turn.catch(() => {});
    return turn;
  }

  async append(): Promise<void> {}

  async remove(): Promise<void> {}

  async touch(): Promise<void> {}

  /** Resolves when the reader has taken all. */
  async end(): Promise<void> {
    await this.#last;
    this.#packer.controller.finalize();
    await this.#sent;
  }

  async #add(name: string, pieces: readonly Buffer[]): Promise<void> {
    const size = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const entry = this.#packer.controller.add({ name, size, type: "file" }).getWriter();
    // The stream may hold it for longer than the caller leaves it as it is.
    for (const piece of pieces) await entry.write(Uint8Array.from(piece));
    await entry.close();
  }
}

/**
 * Writes the files of a tar stream into a folder.
 * @throws CommandFailure when it is no tar of a backup, or is cut off
 */
export async function unpackBackup(input: Readable, target: BackupTarget): Promise<void> {
  let isWhole = false;
  let folder: string | undefined;
  try {
    const entries = Readable.toWeb(input).pipeThrough(createTarDecoder({ strict: true }));
    for await (const { body, header } of entries) {
      // A tar of the folder has its name in front.
      const name = header.name.split("/").at(-1) ?? "";
      if (header.type === "directory" || !BACKUP_FILE.test(name) || header.size > FILE_BYTES_MAX) {
        await body.cancel();
        continue;
      }
      // Later files would take the place of earlier ones, and the last backup of the stream would be restored.
      folder ??= posix.dirname(posix.normalize(header.name));
      if (posix.dirname(posix.normalize(header.name)) !== folder || (isWhole && name === MANIFEST))
        throw new Error("it holds several backups");
      const pieces: Buffer[] = [];
      for await (const piece of body) pieces.push(Buffer.from(piece));
      await target.write(name, pieces);
      isWhole ||= name === MANIFEST;
    }
  } catch (error) {
    if (error instanceof Error && "syscall" in error) throw error;
    throw failed(
      `stdin is no whole backup: ${error instanceof Error ? error.message : String(error)}`,
      "It has to be what `atoll backup create -` writes, to its end. Nothing was restored.",
    );
  }
  if (!isWhole) throw failed(`stdin is no whole backup: it has no ${MANIFEST}`, "Nothing was restored.");
}
