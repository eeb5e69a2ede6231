/** Ways to ask a replica something that takes a while, and to make its disk misbehave. */
import { vi } from "vitest";
import type { PartitionSnapshot } from "../../../src/replica/index.js";
import { StoreError } from "../../../src/runtime/index.js";
import { SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { ReplicaFixture } from "./replica-fixture.js";

/** A request id that is different for each number. */
export function idOf(number: number): string {
  return number.toString(16).padStart(32, "0");
}

/** A replica of this member, with its log in one of the two formats. */
export function replicaOf(member: number, isOfFormat1 = false): ReplicaFixture {
  return new ReplicaFixture(new SimulatedWorld(member), member, undefined, isOfFormat1);
}

/** Lets everything end, and returns the answer. There must be exactly one. */
export function answerOf<Answer>(f: ReplicaFixture, ask: (done: (answer: Answer) => void) => void): Answer {
  const answers: { readonly answer: Answer }[] = [];
  ask((answer) => answers.push({ answer }));
  f.settle();
  const [only] = answers;
  if (only === undefined || answers.length > 1) throw new Error(`there were ${answers.length} answers`);
  return only.answer;
}

export function snapshotOf(f: ReplicaFixture): PartitionSnapshot {
  return answerOf<PartitionSnapshot>(f, (done) => f.replica.snapshot(done));
}

/** The next scan of the store fails, and later ones work again. */
export function failNextScan(f: ReplicaFixture): void {
  vi.spyOn(f.commit, "scanKeys").mockImplementationOnce((_range, _limit, _view, done) =>
    f.host.runtime.timers.endOfTurn(() => done(new StoreError("IO", "the disk is broken"), [])),
  );
}

/** The keys on the disk that begin with one of these letters, in order. */
export function keysOfKind(f: ReplicaFixture, kinds: string): string[] {
  return f.keysOnDisk().filter((key) => kinds.includes(key.charAt(0)));
}
