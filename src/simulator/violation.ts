/** Thrown when a run has broken a promise. */

/**
 * A letter names an invariant. `users`: who may use the cluster. `conditions`: writes based on old reads. `moves`: partitions on their way
 * to other replicas. `liveness`: the cluster does not converge. `idle`: it does what is done again. `defect`: the code threw an error.
 */
export type InvariantName =
  | "a"
  | "b"
  | "c"
  | "d"
  | "e"
  | "f"
  | "g"
  | "h"
  | "i"
  | "j"
  | "k"
  | "l"
  | "m"
  | "n"
  | "o"
  | "p"
  | "q"
  | "r"
  | "s"
  | "t"
  | "u"
  | "v"
  | "w"
  | "x"
  | "y"
  | "z"
  | "users"
  | "conditions"
  | "moves"
  | "liveness"
  | "idle"
  | "defect";

export class Violation extends Error {
  override readonly name = "Violation";
  readonly invariant: InvariantName;

  constructor(invariant: InvariantName, message: string) {
    super(message);
    this.invariant = invariant;
  }
}
