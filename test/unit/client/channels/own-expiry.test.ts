import { afterEach, expect, it, vi } from "vitest";
import { makeAuthority } from "../../../../src/cli/certs/authority.js";
import { ownExpiryOf } from "../../../../src/client/channels/own-expiry.js";

afterEach(() => void vi.useRealTimers());

it("says that the client's certificate is not valid yet, or has expired", async () => {
  vi.useFakeTimers({ toFake: ["Date"], now: new Date("2030-01-01T12:00:00Z") });
  const { cert, key } = await makeAuthority("shop", 1);
  const fault = ownExpiryOf({ cert: Buffer.from(cert), key: Buffer.from(key) });
  expect(fault()).toBeUndefined();
  vi.setSystemTime(new Date("2030-01-01T10:00:00Z"));
  expect(fault()).toMatch(/^is not valid before 2030-01-01T11:00:00Z: /);
  vi.setSystemTime(new Date("2030-01-03T00:00:00Z"));
  expect(fault()).toBe("has expired on 2030-01-02: renew it");
  expect(ownExpiryOf(undefined)()).toBeUndefined();
});
