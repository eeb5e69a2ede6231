/** Writes that wait for other replicas while their partition gets other ones. */
import { expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { deleteOf, putOf } from "../../../../src/simulator/index.js";
import { LayoutView } from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";

const requestId = "ab".repeat(16);
const consistency = { level: "ALL" } as const;

/** The first node goes by a next layout, in which these members hold the partition. */
function place(lab: Lab, replicas: readonly number[]): void {
  const { environment } = lab.node(1);
  const { layout } = environment.view;
  const view = new LayoutView({
    ...layout,
    isManaged: true,
    version: layout.version + 1,
    replicaSets: [replicas],
  });
  Object.assign(environment, { view });
}

it("orders a retry by the clocks of the replicas that count after its lookup", () => {
  const lab = new Lab({ eu: 3 });
  place(lab, [1, 2]);
  const retry = lab.begin(1, putOf("k", "v"), { consistency, requestId, isRetry: true, isOrdered: true });
  place(lab, [1, 3]);
  lab.runFor(500);
  expect(retry.outcome).toMatchObject({ kind: "written" });
  const asked = lab.node(1).sent.filter(({ message }) => message.type === "stamp-request");
  expect(asked.map(({ to }) => to)).toEqual([3]);
});

it("does not refuse a write because a replica has left before it told its clock", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, from) => from === 3;
  const put = lab.begin(1, putOf("k", "v"), { consistency, isOrdered: true });
  lab.runFor(50);
  place(lab, [1, 2]);
  lab.breakLink(1, 3);
  lab.runFor(500);
  expect(put.outcome).toMatchObject({ kind: "written" });
});

it("answers a repeated removal of a session, although the layout changes while it reads the rows", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), { consistency });
  const options = { consistency, requestId, session: new VersionVector() };
  const first = lab.execute(1, deleteOf("k"), options);
  lab.holds = ({ type }) => type === "read-reply";
  const retry = lab.begin(1, deleteOf("k"), { ...options, isRetry: true });
  lab.runFor(50);
  expect(retry.outcome).toBeUndefined();
  place(lab, [1, 2, 3]);
  lab.release();
  lab.runFor(500);
  expect(retry.outcome).toMatchObject({ kind: "written", hlc: "hlc" in first && first.hlc });
});
