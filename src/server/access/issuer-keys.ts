/**
 * The public keys of the issuer of JSON Web Tokens. Their file is read every second, because a key that has leaked must be revocable
 * without a restart, also for streams that are open.
 */
import { createPublicKey, type KeyObject, type webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { JWTVerifyGetKey } from "jose";
import * as z from "zod";
import { textOfFile } from "../../codec/index.js";
import { isCutOff } from "../../wire/index.js";
import type { AuditLog } from "./audit-log.js";
import { signerBlocks } from "./signer-blocks.js";

const LOOK_MS = 1_000;
const KEY_SET = z.object({ keys: z.array(z.record(z.string(), z.unknown())) });

/** By the public key as SPKI in base64, which is the same for JWK and PEM. A set may list one key under several ids. */
type Keys = ReadonlyMap<string, readonly JWTVerifyGetKey[]>;

export class IssuerKeys {
  readonly #path: string;
  readonly #audit: Pick<AuditLog, "secretsUnreadable">;
  readonly #timer: NodeJS.Timeout;
  /** The file as it was when it could last be used. */
  #read: { readonly text: string; readonly keys: Keys } | undefined;
  #hasFailed = false;
  #looking: Promise<void> | undefined;

  constructor(path: string, audit: Pick<AuditLog, "secretsUnreadable">) {
    this.#path = path;
    this.#audit = audit;
    this.#timer = setInterval(() => void this.look(), LOOK_MS).unref();
    void this.look();
  }

  /** Undefined if the file cannot be used. */
  get present(): Keys | undefined {
    return this.#read?.keys;
  }

  /** False until the file was read for the first time. */
  get isUnusable(): boolean {
    return this.#hasFailed && this.#read === undefined;
  }

  /** Reads the file, or joins a read that is under way. Never rejects. */
  look(): Promise<void> {
    this.#looking ??= this.#readAgain().finally(() => {
      this.#looking = undefined;
    });
    return this.#looking;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #readAgain(): Promise<void> {
    try {
      const text = await textAt(this.#path);
      if (text !== this.#read?.text) this.#read = { text, keys: await keysIn(text, this.#path) };
      this.#hasFailed = false;
    } catch (error) {
      // The first failure may be in the middle of a change.
      if (this.#hasFailed) this.#read = undefined;
      this.#hasFailed = true;
      if (this.#read === undefined) this.#audit.secretsUnreadable("jwt.keys", error);
    }
  }
}

/** Rejects if the file has no key that tokens can be checked with. */
export async function readIssuerKeys(path: string): Promise<Keys> {
  return await keysIn(await textAt(path), path);
}

async function textAt(path: string): Promise<string> {
  return textOfFile(await readFile(path), "replace");
}

/** A set of keys in JSON, as issuers publish it, or keys and certificates in PEM. An error quotes nothing, because a wrong file may hold a secret. */
async function keysIn(text: string, path: string): Promise<Keys> {
  if (isCutOff(text)) throw new Error(`${path} is cut off: a block of PEM has no end`);
  const { createLocalJWKSet } = await import("jose");
  const keys = new Map<string, JWTVerifyGetKey[]>();
  const add = (key: KeyObject | undefined, getKey: (key: KeyObject) => JWTVerifyGetKey): void => {
    if (key === undefined) return;
    const name = key.export({ type: "spki", format: "der" }).toString("base64");
    keys.set(name, [...(keys.get(name) ?? []), getKey(key)]);
  };
  if (text.includes("-----BEGIN"))
    for (const pem of signerBlocks(text)) add(publicKeyOf(pem), (key) => async () => key);
  else
    for (const key of entriesOfSet(text))
      add(publicKeyOf({ key, format: "jwk" }), () => createLocalJWKSet({ keys: [key] }));
  if (keys.size > 0) return keys;
  throw new Error(`${path} holds no public key, neither as a JSON Web Key Set nor in PEM`);
}

function entriesOfSet(text: string): readonly webcrypto.JsonWebKey[] {
  try {
    return KEY_SET.parse(JSON.parse(text)).keys;
  } catch {
    return [];
  }
}

/** Undefined if it is none. A set may also have kinds of keys that are of no use here. */
function publicKeyOf(input: Parameters<typeof createPublicKey>[0]): KeyObject | undefined {
  try {
    return createPublicKey(input);
  } catch {
    return undefined;
  }
}
