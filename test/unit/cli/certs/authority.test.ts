import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const MODULE = new URL("../../../../src/cli/certs/authority.ts", import.meta.url);

// The script has a process of its own, because this one may have loaded TLS already.
it("reads a common name, and leaves TLS usable in a process that had not loaded it", async () => {
  const script = `
    const { certificatesIn, commonNameOf, makeAuthority } = await import(${JSON.stringify(MODULE)});
    const { cert } = await makeAuthority("Reef", 1);
    const names = certificatesIn(cert).map(commonNameOf);
    const { createSecureContext } = await import("node:tls");
    console.log(names.join(), typeof createSecureContext);`;
  const words = ["--import", "tsx", "--input-type", "module", "--eval", script];
  const { stdout } = await promisify(execFile)(process.execPath, words);
  expect(stdout).toBe("Reef function\n");
});
