import { expect, it } from "vitest";
import { AtollError } from "../../../../src/client/errors/atoll-error.js";
import { authorizationOf } from "../../../../src/client/options/sign-in.js";

it("a token is sent without the blanks around it, and a user may have any characters but a colon", () => {
  expect(authorizationOf({ token: "atoll_a.b\n" })?.()).toBe("Bearer atoll_a.b");
  const basic = Buffer.from("jörg:pass:wörd").toString("base64");
  expect(authorizationOf({ user: "jörg", password: "pass:wörd" })?.()).toBe(`Basic ${basic}`);
});

it("a token that no header can carry is refused, and not shown", () => {
  // A blank that nobody sees often comes along from a web page or a chat.
  for (const token of ["atoll_\u200Ba.secret", "atoll_a.secretß", "atoll_a secret", "atoll_a\tsecret", " "]) {
    const failure = AtollError.from(thrownBy(() => authorizationOf({ token })));
    expect(failure).toMatchObject({ code: "INVALID_ARGUMENT", metadata: { field: "token" } });
    expect(failure.message).not.toContain("secret");
  }
});

it("a function is asked for the token each time, and the last one is kept while it fails", () => {
  const tokens = ["first", "second", "", "third"];
  const header = authorizationOf({ token: () => tokens.shift() ?? expect.unreachable() });
  expect(Array.from({ length: 4 }, () => header?.())).toEqual(
    ["second", "second", "third", "third"].map((token) => `Bearer ${token}`),
  );
});

it("a function that returns a promise is refused at once", () => {
  const token = (async () => "late") as unknown as () => string;
  expect(() => authorizationOf({ token })).toThrow("token is a promise: renew the token by a timer");
});

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (thrown) {
    return thrown;
  }
  throw new Error("it was taken");
}
