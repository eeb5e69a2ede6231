/** A folder in memory: it can be full, and its files can be damaged. */
import type { BackupSource, BackupTarget } from "../../../../src/cli/backup/format/backup-files.js";

export class MemoryFiles implements BackupSource, BackupTarget {
  readonly path: string;
  readonly files = new Map<string, Buffer>();
  readonly #touchedAtMs = new Map<string, number>();
  /** Bytes of all files together. */
  room = Number.POSITIVE_INFINITY;

  constructor(path = "backup") {
    this.path = path;
  }

  async names(): Promise<readonly string[]> {
    return [...this.files.keys()];
  }

  async read(name: string): Promise<Buffer | undefined> {
    const file = this.files.get(name);
    return file && Buffer.from(file);
  }

  async size(name: string): Promise<number | undefined> {
    return this.files.get(name)?.length;
  }

  async write(name: string, pieces: readonly Buffer[]): Promise<void> {
    this.#put(name, Buffer.concat(pieces));
  }

  /** Of a line that does not fit, the beginning stays. */
  async append(name: string, line: string): Promise<void> {
    const before = this.files.get(name) ?? Buffer.alloc(0);
    try {
      this.#put(name, Buffer.concat([before, Buffer.from(line)]));
    } catch (thrown) {
      this.files.set(name, Buffer.concat([before, Buffer.from(line.slice(0, line.length / 2))]));
      throw thrown;
    }
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name);
  }

  async touch(name: string, agoMs = 0): Promise<void> {
    this.#touchedAtMs.set(name, Date.now() - agoMs);
  }

  async touchedAtMs(name: string): Promise<number | undefined> {
    return this.files.has(name) ? this.#touchedAtMs.get(name) : undefined;
  }

  /** Changes one byte in the middle of a file. */
  damage(name: string): void {
    const file = this.files.get(name);
    if (file === undefined) throw new Error(`there is no ${name}`);
    const at = Math.floor(file.length / 2);
    file.writeUInt8((file.readUInt8(at) + 1) % 256, at);
  }

  #put(name: string, file: Buffer): void {
    const others = [...this.files].reduce(
      (sum, [other, { length }]) => (other === name ? sum : sum + length),
      0,
    );
    if (others + file.length > this.room)
      throw Object.assign(new Error("ENOSPC: no space left on device, write"), {
        code: "ENOSPC",
        syscall: "write",
      });
    this.files.set(name, file);
    this.#touchedAtMs.set(name, Date.now());
  }
}
