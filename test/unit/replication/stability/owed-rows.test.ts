/** A replica in doubt gets the rows of which no clock tells, before it votes again (rule 13). */
import { describe, expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import type { ClockMessage } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { OwedRows } from "../../../../src/replication/stability/owed-rows.js";
import { Lab } from "../lab.js";
import { writeAhead } from "../next-delta.js";
import { clockAt, ScriptedNode } from "../scripted-node.js";

const GONE = actorOf(9, 1);

describe("a replica whose store went back", () => {
  /** Member 2 has a row that is ahead. Member 1 is in doubt, and all clocks are equal. */
  function meeting(isRepairLost: boolean) {
    const lab = new Lab({ eu: 3 });
    const rowKey = writeAhead(lab.node(2).replica, GONE, 5, "k");
    const { replica } = lab.node(1);
    replica.setDoubt(newDoubt("regressed"));
    lab.runFor(100);
    lab.loses = (message) => isRepairLost && message.type === "repair-request";
    for (const { number, replicator } of lab.nodes)
      for (const peer of lab.nodes) if (peer.number !== number) replicator.peerUp(peer.number);
    lab.runFor(500);
    return { hasRow: () => replica.rows.readDurable(rowKey).live.length === 1, lab, replica };
  }

  it("has such a row of another replica when its doubt is over, and waits for no round", () => {
    const { hasRow, replica } = meeting(false);
    expect([replica.doubt, hasRow()]).toEqual([undefined, true]);
  });

  it("stays in doubt until the row has come", () => {
    const { hasRow, lab, replica } = meeting(true);
    expect([replica.doubt?.cause, hasRow()]).toEqual(["regressed", false]);
    lab.loses = () => false;
    lab.runFor(15_000);
    expect([replica.doubt, hasRow()]).toEqual([undefined, true]);
  });

  it("does not take a member that went away with its rows for heard", () => {
    const { lab, replica } = meeting(true);
    lab.node(1).replicator.peerDown(2);
    lab.runFor(1_000);
    expect(replica.doubt?.cause).toBe("regressed");
  });
});

describe("the rows that a node owes", () => {
  function owing() {
    const member = ScriptedNode.among({ eu: 3 });
    writeAhead(member.replica(), GONE, 5, "k");
    const owed = new OwedRows(member.environment, () => undefined);
    /** Returns how many rows member 2 is sent after this clock. */
    const tell = (state: Partial<ClockMessage>): number => {
      const rest = { hlc: 1n, clock: clockAt(0), isInDoubt: true, view: 1, orphans: undefined };
      owed.receive(2, { type: "clock", partition: 0, ...rest, ...state });
      member.runFor(200);
      return member.take("repair-request").length;
    };
    const takeRows = (): void => {
      member.answers = (message) =>
        message.type === "repair-request"
          ? { type: "repair-reply", id: message.id, outcome: "done" }
          : undefined;
    };
    return { member, owed, owes: () => owed.owes(2, member.replica()), takeRows, tell };
  }

  it.each([{ isInDoubt: false }, { awaitsFirstCatchUp: true }])(
    "are not sent to a replica with %j",
    (state) => {
      const { owes, tell } = owing();
      expect([tell(state), owes()]).toEqual([0, true]);
    },
  );

  it("are sent once for each doubt and each link", () => {
    const { owed, owes, takeRows, tell } = owing();
    takeRows();
    expect([tell({}), tell({}), owes()]).toEqual([1, 0, false]);
    tell({ isInDoubt: false });
    expect(tell({})).toBe(1);
    owed.peerDown(2);
    expect([owes(), tell({})]).toEqual([true, 1]);
  });

  it("leave no timer behind when the node ends", () => {
    const { member, owed, tell } = owing();
    tell({});
    owed.close();
    expect(member.host.armedTimers).toBe(0);
  });
});
