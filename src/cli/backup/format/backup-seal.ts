/**
 * Protects what a backup consists of: with a key, segments are encrypted and the manifest is authenticated; without one, a
 * checksum finds damage. Each backup has keys of its own, derived from the key file's, so that a file of one backup is
 * refused in another.
 */
import { createCipheriv, createDecipheriv, createHash, createHmac, hkdfSync, randomBytes } from "node:crypto";
import * as z from "zod";

export const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const KEY_ID_BYTES = 8;

const Sealed = z.object({ seal: z.string(), body: z.unknown() });

/** Which key it is, for people and for the message about a wrong one. It tells nothing of the key itself. */
export function keyIdOf(key: Buffer): string {
  return derived(key, "", "atolldb backup key id", KEY_ID_BYTES).toString("hex");
}

export class BackupSeal {
  readonly #backupId: string;
  /** Undefined: no encryption. */
  readonly #keys: { readonly segments: Buffer; readonly documents: Buffer } | undefined;

  constructor(backupId: string, key: Buffer | undefined) {
    this.#backupId = backupId;
    this.#keys = key && {
      segments: derived(key, backupId, "atolldb backup segments", KEY_BYTES),
      documents: derived(key, backupId, "atolldb backup documents", KEY_BYTES),
    };
  }

  /** The bytes of a segment's file, in pieces. */
  closeSegment(name: string, segment: Buffer): Buffer[] {
    if (this.#keys === undefined) return [segment];
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, this.#keys.segments, nonce);
    cipher.setAAD(this.#label(name));
    const encrypted = cipher.update(segment);
    return [nonce, encrypted, cipher.final(), cipher.getAuthTag()];
  }

  /** Undefined: it is damaged, or was made with another key, under another name or for another backup. */
  openSegment(name: string, file: Buffer): Buffer | undefined {
    if (this.#keys === undefined) return file;
    if (file.length < NONCE_BYTES + TAG_BYTES) return undefined;
    const decipher = createDecipheriv(CIPHER, this.#keys.segments, file.subarray(0, NONCE_BYTES));
    decipher.setAAD(this.#label(name));
    decipher.setAuthTag(file.subarray(-TAG_BYTES));
    const opened = decipher.update(file.subarray(NONCE_BYTES, -TAG_BYTES));
    try {
      decipher.final();
      return opened;
    } catch {
      return undefined;
    }
  }

  /** One line of JSON that `openDocument` can check. */
  closeDocument(body: object): string {
    const text = JSON.stringify(body);
    return `{"seal":"${this.#sealOf(text)}","body":${text}}\n`;
  }

  /** Undefined: it is cut off, damaged, or sealed with another key. */
  openDocument(text: string): unknown {
    const sealed = parsed(text);
    return sealed !== undefined && this.#sealOf(JSON.stringify(sealed.body)) === sealed.seal
      ? sealed.body
      : undefined;
  }

  #label(name: string): Buffer {
    return Buffer.from(`${this.#backupId}/${name}`);
  }

  #sealOf(text: string): string {
    const hash = this.#keys === undefined ? createHash("sha256") : createHmac("sha256", this.#keys.documents);
    return hash.update(text).digest("hex");
  }
}

/** What a document says, unchecked: it names the key that is needed to check it. */
export function peekDocument(text: string): unknown {
  return parsed(text)?.body;
}

function parsed(text: string): z.infer<typeof Sealed> | undefined {
  try {
    return Sealed.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function derived(key: Buffer, salt: string, purpose: string, bytes: number): Buffer {
  return Buffer.from(hkdfSync("sha256", key, salt, purpose, bytes));
}
