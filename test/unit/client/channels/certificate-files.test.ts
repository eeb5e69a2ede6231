import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority } from "../../../../src/cli/certs/authority.js";
import { CertificateFiles } from "../../../../src/client/channels/certificate-files.js";

const READ_MS = 10_000;

/** The files of a client, and what gRPC has been told of them last. */
class WatchedFiles {
  readonly #folder: string;
  readonly #files: CertificateFiles;
  #ca: string | undefined;
  #identity: readonly string[] | undefined;
  #hasRead = (): void => undefined;

  private constructor(folder: string) {
    this.#folder = folder;
    this.#files = new CertificateFiles({
      caCertificateFile: join(folder, "ca"),
      certificateFile: join(folder, "cert"),
      privateKeyFile: join(folder, "key"),
      refreshIntervalMs: READ_MS,
    });
  }

  static async open(): Promise<WatchedFiles> {
    const folder = await mkdtemp(join(tmpdir(), "atoll-files-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    // The moment at which the files are read next is for the test to say.
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    return new WatchedFiles(folder);
  }

  /** Undefined: there is no such file. */
  async write(name: "ca" | "cert" | "key", content: string | undefined): Promise<void> {
    const path = join(this.#folder, name);
    await (content === undefined ? rm(path) : writeFile(path, content));
  }

  /** Reads the files for the first time, and at once. */
  async begin(): Promise<unknown> {
    const read = this.#nextRead();
    // They are told in this order.
    this.#files.addIdentityCertificateListener((update) => {
      this.#identity = update === null ? undefined : [String(update.certificate), String(update.privateKey)];
    });
    this.#files.addCaCertificateListener((update) => {
      this.#ca = update === null ? undefined : String(update.caCertificate);
      this.#hasRead();
    });
    return read;
  }

  async readAgain(): Promise<unknown> {
    const read = this.#nextRead();
    vi.advanceTimersByTime(READ_MS);
    return read;
  }

  async #nextRead(): Promise<unknown> {
    await new Promise<void>((resolve) => {
      this.#hasRead = resolve;
    });
    return { ca: this.#ca, identity: this.#identity };
  }
}

it("files that cannot be used for a moment change nothing, and renewed ones count", async () => {
  const [former, renewed] = [await makeAuthority("former", 1), await makeAuthority("renewed", 1)];
  const files = await WatchedFiles.open();
  await files.write("ca", former.cert);
  await files.write("cert", former.cert);
  await files.write("key", former.key);
  const first = { ca: former.cert, identity: [former.cert, former.key] };
  expect(await files.begin()).toEqual(first);

  await files.write("ca", undefined);
  await files.write("key", undefined);
  expect(await files.readAgain()).toEqual(first);
  await files.write("ca", renewed.cert.slice(0, 100));
  await files.write("key", renewed.key);
  expect(await files.readAgain()).toEqual(first);

  await files.write("ca", renewed.cert);
  expect(await files.readAgain()).toEqual({ ...first, ca: renewed.cert });
  await files.write("cert", renewed.cert);
  expect(await files.readAgain()).toEqual({ ca: renewed.cert, identity: [renewed.cert, renewed.key] });
});

it("files that never could be used are told as they are, so that connections fail and do not wait", async () => {
  const files = await WatchedFiles.open();
  expect(await files.begin()).toEqual({ ca: undefined, identity: undefined });
});
