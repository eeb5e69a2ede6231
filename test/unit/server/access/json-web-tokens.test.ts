import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exportJWK, exportSPKI, generateKeyPair, type JWTPayload, SignJWT } from "jose";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { AuditLog } from "../../../../src/server/access/audit-log.js";
import { JsonWebTokens } from "../../../../src/server/access/json-web-tokens.js";
import { SILENT } from "../server-fixture.js";

const TERMS = { issuer: "https://id.example", audience: "orders-db", userClaim: "sub" };
const NOW_S = Math.floor(Date.now() / 1_000);
const UNSIGNED = { fault: expect.stringContaining("no key in jwt.keys has signed it") };
const ours = await generateKeyPair("ES256");
const others = await generateKeyPair("ES256");
const ofAnotherKind = await generateKeyPair("RS256");
type Pair = typeof ours;

function tokenOf(
  claims: Record<string, unknown> = {},
  { privateKey }: Pair = ours,
  kid?: string,
): Promise<string> {
  const usual: JWTPayload = { sub: "ann", iss: TERMS.issuer, aud: TERMS.audience, exp: NOW_S + 3_600 };
  return new SignJWT({ ...usual, ...claims })
    .setProtectedHeader({ alg: "ES256", ...(kid && { kid }) })
    .sign(privateKey);
}

async function asSet(...pairs: Pair[]): Promise<string> {
  return JSON.stringify({ keys: await Promise.all(pairs.map(({ publicKey }) => exportJWK(publicKey))) });
}

async function asPem(...pairs: Pair[]): Promise<string> {
  return (await Promise.all(pairs.map(({ publicKey }) => exportSPKI(publicKey)))).join("");
}

/** A node whose file of keys has this text. It reads the file only when the test says so. */
async function checking(text: string) {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const folder = await mkdtemp(join(tmpdir(), "atoll-jwt-"));
  const keys = join(folder, "keys");
  await writeFile(keys, text);
  const error = vi.fn();
  const tokens = new JsonWebTokens({ ...TERMS, keys }, new AuditLog({ ...SILENT, error }));
  onTestFinished(async () => {
    tokens.keys.close();
    vi.useRealTimers();
    await rm(folder, { recursive: true });
  });
  await tokens.keys.look();
  return {
    ...{ error, tokens },
    change: async (changed: string): Promise<void> => {
      await writeFile(keys, changed);
      await tokens.keys.look();
    },
    /** Returns what tells why the user is refused by now. */
    signIn: async (): Promise<() => string | undefined> => {
      const named = await tokens.userOf(await tokenOf());
      if (named === undefined || "fault" in named) throw new Error("the token is refused");
      return () => named.keyRefusal()?.reason;
    },
  };
}

describe("a token of an issuer", () => {
  it.each([
    [{ aud: "other" }, "its claim aud is not what this node has as jwt.audience"],
    [{ iss: "https://other.example" }, "its claim iss is not what this node has as jwt.issuer"],
    [{ exp: NOW_S - 3_600 }, "it has expired"],
    [{ exp: undefined }, "it lacks the claim exp"],
    [{ nbf: NOW_S + 1_800 }, "it is not valid yet"],
    [{ nbf: "soon" }, "its claim nbf is malformed"],
    [{ sub: undefined }, "it lacks the claim sub"],
    [{ sub: 7 }, "its claim sub is no text"],
  ])("with %o is refused, and only a holder of a signed one learns why", async (claims, fault) => {
    const { tokens } = await checking(await asSet(ours));
    expect(await tokens.userOf(await tokenOf(claims))).toEqual({ fault });
    expect(await tokens.userOf(await tokenOf(claims, others))).toEqual(UNSIGNED);
  });

  it("is refused without a signature", async () => {
    const { tokens } = await checking(await asSet(ours));
    const head = Buffer.from('{"alg":"none"}').toString("base64url");
    expect(await tokens.userOf(`${head}.${(await tokenOf()).split(".")[1]}.`)).toEqual(UNSIGNED);
  });

  it.each([asSet, asPem])("counts if any key of the file has signed it (%#)", async (written) => {
    const { tokens } = await checking(await written(ofAnotherKind, await generateKeyPair("ES256"), ours));
    expect(await tokens.userOf(await tokenOf())).toMatchObject({
      user: "ann",
      // The leeway of five seconds holds for a caller that is signed in, too.
      endsAtMs: (NOW_S + 3_605) * 1_000,
    });
    expect(await tokens.userOf(await tokenOf({}, others))).toEqual(UNSIGNED);
  });

  it("finds its key under each of the ids that the set gives it, beside kinds of keys that are of no use", async () => {
    const key = await exportJWK(ours.publicKey);
    const keys = [
      { kty: "oct", k: "c2VjcmV0" },
      { ...key, kid: "a" },
      { ...key, kid: "b" },
    ];
    const { tokens } = await checking(JSON.stringify({ keys }));
    const named = async (kid: string) => await tokens.userOf(await tokenOf({}, ours, kid));
    expect([await named("a"), await named("b"), await named("c")]).toMatchObject([
      { user: "ann" },
      { user: "ann" },
      UNSIGNED,
    ]);
  });
});

describe("a user who has signed in with a token", () => {
  it("stays while its key is in the file in any form, and is signed out when the key is taken out", async () => {
    const { change, signIn } = await checking(await asSet(ours));
    const refusal = await signIn();
    await change(await asPem(others, ours));
    expect(refusal()).toBeUndefined();
    await change(await asSet(others));
    expect(refusal()).toBe("NOT_SIGNED_IN");
  });

  it("hears that its key was taken out, and that another stream may sign in with a new token", async () => {
    const { change, tokens } = await checking(await asSet(ours));
    const named = await tokens.userOf(await tokenOf());
    await change(await asSet(others));
    expect(named !== undefined && "keyRefusal" in named && named.keyRefusal()).toMatchObject({
      message: expect.stringContaining("is no longer in jwt.keys"),
      metadata: { token: "expired" },
    });
  });

  it("outlasts one look at a file that is half written, and is refused for as long as the file stays so", async () => {
    const { change, signIn, tokens } = await checking(await asSet(ours));
    const refusal = await signIn();
    await change('{"keys": [');
    expect(refusal()).toBeUndefined();
    await tokens.keys.look();
    expect([refusal(), await tokens.userOf(await tokenOf())]).toEqual(["NOT_READY", undefined]);
    await change(await asSet(ours));
    expect(refusal()).toBeUndefined();
  });
});

it("a file without keys is logged once, before any token comes, and nothing of it is quoted", async () => {
  const { error, tokens } = await checking("a password");
  expect(error).toHaveBeenCalledOnce();
  expect(await tokens.userOf(await tokenOf())).toBeUndefined();
  const cause = expect.stringMatching(/keys holds no public key, neither as a JSON Web Key Set nor in PEM$/);
  expect(error.mock.calls.map(([fields]) => fields)).toEqual([{ setting: "jwt.keys", cause }]);
  tokens.keys.close();
  expect(vi.getTimerCount()).toBe(0);
});
