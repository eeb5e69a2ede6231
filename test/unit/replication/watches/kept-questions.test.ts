/** Questions that share a position get the same answers as if each had read the log for itself. */
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { rowKeysBelow } from "../../../../src/codec/index.js";
import { newDoubt, readChanges } from "../../../../src/replica/index.js";
import { type KeptQuestion, KeptQuestions } from "../../../../src/replication/watches/kept-questions.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";

const NOTHING = new VersionVector();

class Watched {
  readonly fixture = new ReplicaFixture();
  readonly questions: KeptQuestions<KeptQuestion>;

  constructor(prepare?: (fixture: ReplicaFixture) => void) {
    prepare?.(this.fixture);
    this.questions = new KeptQuestions(this.fixture.replica);
  }

  write(...keys: readonly string[]): void {
    for (const key of keys) this.fixture.put(rowKeyOf(key));
    this.fixture.settle();
  }

  /** Keeps a question for one key, from now on. */
  ask(key: string): KeptQuestion {
    const since = this.fixture.replica.durableClock.copy();
    const range = rowKeysBelow(rowKeyOf(key));
    const question = { partition: PARTITION, range, since, seen: NOTHING, hasRows: true };
    const kept = { question, last: this.read({ question }) };
    this.questions.add(kept);
    return kept;
  }

  read({ question }: Pick<KeptQuestion, "question">) {
    return readChanges(this.fixture.replica, question, 2 ** 20, 1_000);
  }

  /** Returns the counters that each question is shown. These questions are not kept any longer. */
  look(concerned = this.questions.concerned()): Map<KeptQuestion, number[]> {
    const shown = new Map<KeptQuestion, number[]>();
    for (const kept of concerned.filter((each) => this.questions.isConcerned(each))) {
      const body = this.read(kept);
      const dots = body.kind === "changes" ? body.rows.flatMap((row) => row.dots) : [];
      if (dots.length === 0) this.questions.keepOn(kept, body);
      else if (this.questions.delete(kept))
        shown.set(
          kept,
          dots.map(({ counter }) => counter),
        );
    }
    return shown;
  }

  /** A question that has been through one look. */
  quiet(key: string): KeptQuestion {
    const kept = this.ask(key);
    this.look();
    return kept;
  }
}

it("shows each question exactly the writes to its range since it was put, whenever the looks come", async () => {
  const key = fc.constantFrom("a", "b", "c", "d");
  const step = fc.record({ does: fc.constantFrom("write", "write", "ask", "look", "wake", "read"), key });
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 40, size: "max" }),
      fc.constantFrom(2, 512),
      (steps, pageEntries) => {
        const watched = new Watched();
        const due = new Map<KeptQuestion, { readonly key: string; readonly counters: number[] }>();
        let written = 0;
        let woken: KeptQuestion[] = [];
        for (const { does, key } of [...steps, { does: "look", key: "" }]) {
          if (does === "ask") due.set(watched.ask(key), { key, counters: [] });
          if (does === "write") {
            watched.write(key);
            written++;
            for (const each of due.values()) if (each.key === key) each.counters.push(written);
          }
          if (does === "look" || does === "wake")
            woken = withKnobs({ "changes-page-entries": pageEntries }, () => watched.questions.concerned());
          if (does !== "look" && does !== "read") continue;
          const shown = watched.look(woken);
          // After a late read, the quiet questions may have writes that only the next look finds.
          for (const [kept, { counters }] of due)
            if (does === "look" || shown.has(kept)) expect(shown.get(kept) ?? []).toEqual(counters);
          for (const kept of shown.keys()) due.delete(kept);
        }
      },
    ),
  );
});

it("reads a write from the log once, however many questions it does not concern", () => {
  const watched = new Watched();
  for (let at = 0; at < 50; at++) watched.quiet(`k${at}`);
  watched.write("other");
  const read = vi.spyOn(watched.fixture.replica.log, "read");
  expect(watched.questions.concerned()).toEqual([]);
  expect(read).toHaveBeenCalledTimes(1);
});

it("ends a quiet question at the position of the last look, and not beyond a write that nobody has looked at", () => {
  const watched = new Watched();
  const kept = watched.quiet("a");
  watched.write("b", "c");
  watched.look();
  const looked = watched.fixture.replica.durableClock.copy();
  watched.write("a");
  watched.questions.delete(kept);
  expect(kept.last).toMatchObject({ kind: "changes", rows: [] });
  expect(kept.last.kind === "changes" && kept.last.position.entries()).toEqual(looked.entries());
});

it("does not take a question back that has read the log after the last look", () => {
  const watched = new Watched();
  const kept = watched.ask("a");
  watched.questions.concerned();
  watched.write("b");
  const body = watched.read(kept);
  watched.questions.keepOn(kept, body);
  watched.write("a");
  expect(watched.questions.concerned()).toEqual([kept]);
  expect(kept.last).toBe(body);
});

it("keeps a question that has seen more than the replica has at its own position", () => {
  const watched = new Watched();
  const kept = watched.ask("a");
  watched.questions.concerned();
  watched.questions.keepOn(kept, { kind: "behind", clock: NOTHING });
  watched.write("b");
  expect(watched.questions.concerned()).toEqual([kept]);
});

it("lets quiet questions look for themselves when the replica is in doubt", () => {
  const watched = new Watched();
  const kept = watched.quiet("a");
  watched.fixture.replica.setDoubt(newDoubt("empty"));
  expect(watched.questions.concerned()).toEqual([kept]);
});

it("does so, too, when past incarnations were closed, of which each watch has to hear", () => {
  const watched = new Watched((fixture) => {
    fixture.put(rowKeyOf("b"));
    fixture.settle();
    fixture.crash();
  });
  const kept = watched.quiet("a");
  watched.fixture.replica.closeActors(1, 1);
  watched.fixture.settle();
  expect(watched.questions.concerned()).toEqual([kept]);
});
