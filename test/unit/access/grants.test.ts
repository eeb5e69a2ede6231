/** What nodes grant and revoke apart from each other comes to the same on all of them, and no revocation is lost. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Grants } from "../../../src/access/grants.js";
import { ByteReader, ByteWriter } from "../../../src/codec/index.js";

function bytesOf(grants: Grants): string {
  const writer = new ByteWriter();
  grants.write(writer);
  return writer.take().toString("hex");
}

function copyOf(grants: Grants): Grants {
  return Grants.read(new ByteReader(Buffer.from(bytesOf(grants), "hex")));
}

/** Each step happens at one of three nodes: a grant, a revocation, or news of another node. */
const steps = fc.array(
  fc.record({
    at: fc.integer({ min: 0, max: 2 }),
    kind: fc.constantFrom("grant", "revoke", "hear"),
    name: fc.constantFrom("a", "b"),
    from: fc.integer({ min: 0, max: 2 }),
  }),
  { maxLength: 40 },
);

it("comes to the same at all nodes, and a revocation is undone by grants alone that know of it", async () => {
  await fc.assert(
    fc.property(steps, fc.boolean(), (history, isBackwards) => {
      const nodes = [new Grants(), new Grants(), new Grants()];
      /** For each node and name: the revocations that it knows, and the grants with those that they know. */
      const known = nodes.map(() => ({ revoked: new Set<string>(), grants: new Map<string, Set<string>>() }));
      history.forEach(({ at, from, kind, name }, index) => {
        // Clocks may go backwards: the order of stamps decides nothing but which of two grants shows its value.
        const author = { member: at + 1, hlc: BigInt(isBackwards ? 1_000 - index : index + 1) };
        const [node, memory] = [nodes[at], known[at]];
        if (node === undefined || memory === undefined) return;
        if (kind === "grant") {
          node.grant(name, `${index}`, author);
          memory.grants.set(`${name}/${index}`, new Set(memory.revoked));
        } else if (kind === "revoke") {
          const had = node.get(name) !== undefined;
          expect(node.revoke(name, author)).toBe(had);
          if (had) memory.revoked.add(`${name}/${index}`);
        } else {
          node.merge(copyOf(nodes[from] ?? node));
          for (const each of known[from]?.revoked ?? []) memory.revoked.add(each);
          for (const [id, seen] of known[from]?.grants ?? []) memory.grants.set(id, seen);
        }
      });
      for (const [at, node] of nodes.entries())
        for (const name of ["a", "b"]) {
          const { grants = new Map<string, Set<string>>(), revoked = new Set<string>() } = known[at] ?? {};
          const ofName = [...revoked].filter((id) => id.startsWith(name));
          const isGranted = [...grants].some(
            ([id, seen]) => id.startsWith(name) && ofName.every((each) => seen.has(each)),
          );
          expect(node.get(name) !== undefined).toBe(isGranted);
        }
      const [a, b, c] = nodes.map(copyOf);
      if (a === undefined || b === undefined || c === undefined) return;
      const left = copyOf(a);
      left.merge(b);
      left.merge(c);
      const right = copyOf(c);
      right.merge(b);
      right.merge(a);
      right.merge(b);
      expect(bytesOf(left)).toBe(bytesOf(right));
    }),
    { numRuns: 500 },
  );
});
