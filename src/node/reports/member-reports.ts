/**
 * Lets operators ask any node about the whole cluster: each member is asked what it tells of itself. Members that are away or of an
 * earlier version have no report, and those that are too slow have an empty one.
 */
import { FEATURES } from "../../codec/index.js";
import type { Environment } from "../../replication/index.js";
import type { Member } from "../../topology/index.js";

/** More than a report has that names tens of thousands of partitions. */
const REPORT_BYTES_MAX = 512 * 1024;
const NOTHING = Buffer.alloc(0);

export class MemberReports {
  readonly #environment: Environment;
  readonly #describeSelf: () => Buffer;

  /** @param describeSelf what this node tells of itself */
  constructor(environment: Environment, describeSelf: () => Buffer) {
    this.#environment = environment;
    this.#describeSelf = describeSelf;
  }

  serve(from: number, id: number): void {
    const { links } = this.#environment;
    const report = this.#describeSelf();
    const bytes = report.length > REPORT_BYTES_MAX ? NOTHING : report;
    links.answer(from, links.generationOf(from), { type: "report-reply", id, bytes });
  }

  /** Asks all members that can be reached, and calls back with the reports by node id, after `timeoutMs` at the latest. */
  ask(timeoutMs: number, done: (reports: ReadonlyMap<string, Buffer>) => void): void {
    const { liveness, self, view } = this.#environment;
    const own = this.#describeSelf();
    const asked = view.layout.members.filter(
      ({ number }) =>
        number !== self.number && liveness.isAlive(number) && liveness.featuresOf(number) >= FEATURES.reports,
    );
    const request = (id: number) => ({ type: "report-request", id }) as const;
    this.gather(asked, request, timeoutMs, (reports) => done(new Map([[self.nodeId, own], ...reports])));
  }

  /** Sends a request to each member, and calls back with the answers by node id. That of a member that has not answered in time is empty. */
  gather(
    members: readonly Member[],
    request: Parameters<Environment["calls"]["call"]>[2],
    timeoutMs: number,
    done: (answers: ReadonlyMap<string, Buffer>) => void,
  ): void {
    const { calls, timers } = this.#environment;
    const answers = new Map<string, Buffer>(members.map(({ nodeId }) => [nodeId, NOTHING]));
    if (members.length === 0) return done(answers);
    const callIds: number[] = [];
    const finish = (): void => {
      timer.cancel();
      for (const id of callIds) calls.cancel(id);
      done(answers);
    };
    const timer = timers.after(timeoutMs, finish);
    let open = members.length;
    for (const { nodeId, number } of members)
      callIds.push(
        calls.call(number, "report-reply", request, (reply) => {
          if (reply !== undefined) answers.set(nodeId, reply.bytes);
          if (--open === 0) finish();
        }),
      );
  }
}
