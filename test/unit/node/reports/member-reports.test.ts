/** How a node gathers what the members tell of themselves. */
import { describe, expect, it } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { MemberReports } from "../../../../src/node/reports/member-reports.js";
import { Lab } from "../../replication/lab.js";

const TIMEOUT_MS = 300;

interface Members {
  /** What members tell of themselves, by number. Without an entry, it is their number. */
  readonly texts?: Readonly<Record<number, string>>;
  readonly features?: Readonly<Record<number, number>>;
}

/** Node 1 asks. The list that is returned gets its answers. */
function ask(lab: Lab, { features = {}, texts = {} }: Members = {}): Record<string, string>[] {
  const [asking] = lab.nodes.map(({ environment, number }) => {
    const liveness = {
      ...environment.liveness,
      featuresOf: (of: number) => features[of] ?? FEATURES.reports,
    };
    const reports = new MemberReports({ ...environment, liveness }, () =>
      Buffer.from(texts[number] ?? `${number}`),
    );
    environment.links.listen({
      message: (from, message) => {
        if (message.type === "report-request") reports.serve(from, message.id);
        if (message.type === "report-reply") environment.calls.reply(from, message);
      },
      beforeFlush: () => undefined,
      header: () => undefined,
    });
    return reports;
  });
  const answers: Record<string, string>[] = [];
  asking?.ask(TIMEOUT_MS, (reports) =>
    answers.push(Object.fromEntries([...reports].map(([nodeId, bytes]) => [nodeId, bytes.toString()]))),
  );
  return answers;
}

describe("the reports of members", () => {
  it("come once, as soon as the last member has answered", () => {
    const lab = new Lab({ eu: 2, us: 1 });
    lab.holds = (_message, from) => from === 3;
    const answers = ask(lab);
    lab.runFor(50);
    expect(answers).toEqual([]);
    lab.release();
    lab.runFor(50);
    expect(answers).toEqual([{ "eu-1": "1", "eu-2": "2", "us-3": "3" }]);
    lab.runFor(TIMEOUT_MS);
    expect(answers).toHaveLength(1);
  });

  it("are not asked of members that are away or of an earlier version", () => {
    const lab = new Lab({ eu: 4 });
    lab.dead.add(2);
    const answers = ask(lab, { features: { 3: FEATURES.reports - 1 } });
    expect(lab.node(1).environment.calls.inFlight).toBe(1);
    lab.runFor(50);
    expect(answers).toEqual([{ "eu-1": "1", "eu-4": "4" }]);
  });

  it("come at once if there is nobody to ask", () => {
    const lab = new Lab({ eu: 2 });
    lab.dead.add(2);
    const answers = ask(lab);
    expect(answers).toEqual([{ "eu-1": "1" }]);
    lab.runFor(2 * TIMEOUT_MS);
    expect(answers).toHaveLength(1);
  });

  it("are empty for a member that is too slow, and its call is given up", () => {
    const lab = new Lab({ eu: 3 });
    lab.holds = (_message, from) => from === 2;
    const answers = ask(lab);
    lab.runFor(TIMEOUT_MS - 1);
    expect(answers).toEqual([]);
    lab.runFor(2);
    expect(lab.node(1).environment.calls.inFlight).toBe(0);
    lab.release();
    lab.runFor(50);
    expect(answers).toEqual([{ "eu-1": "1", "eu-2": "", "eu-3": "3" }]);
  });

  it("do not wait for a member whose link breaks", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (_message, from) => from === 2;
    const answers = ask(lab);
    lab.runFor(50);
    lab.breakLink(1, 2);
    expect(answers).toEqual([{ "eu-1": "1", "eu-2": "", "eu-3": "3" }]);
  });

  it("are empty for a member that tells nothing, or far too much", () => {
    const lab = new Lab({ eu: 4 });
    const answers = ask(lab, { texts: { 2: "", 3: "x".repeat(2 * 1024 * 1024) } });
    lab.runFor(50);
    expect(answers).toEqual([{ "eu-1": "1", "eu-2": "", "eu-3": "", "eu-4": "4" }]);
  });
});
