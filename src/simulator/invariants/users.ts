/**
 * (users) In the end all nodes have the same users. Who was removed is none of them, unless it was added again by somebody who may
 * have known of that; and who was added is, unless it was removed at the same time or later.
 */
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { History, UserChange } from "../ledgers/history.js";
import { Violation } from "../violation.js";

/**
 * @param present the users in the end
 * @param isMember whether the node is still one: what only a removed node knew is lost
 */
export function checkUsers(
  { userChanges }: Pick<History, "userChanges">,
  present: ReadonlySet<string>,
  isMember: (node: number) => boolean,
  budget: Pick<DamageBudget, "hasDestroyed" | "isVictim">,
): void {
  for (const change of userChanges) {
    if (!isDone(change) || !isMember(change.node)) continue;
    // The victim may have lost the change, or the earlier ones that it should overrule.
    if (budget.hasDestroyed && budget.isVictim(change.node)) continue;
    const { kind, startedAtMs, user } = change;
    const others = userChanges.filter((other) => other.user === user && other.kind !== kind);
    if (kind === "remove-user") {
      // An add may be made as late as its answer, or as the end of the process that has held it back.
      const isLater = (added: UserChange): boolean =>
        (isDone(added) ? added.endedAtMs : added.heldUntilMs) >= startedAtMs;
      if (present.has(user) && !others.some(isLater))
        throw new Violation("users", `${user} was removed at ${startedAtMs.toFixed(0)}, and is a user again`);
      continue;
    }
    const isOverruled = others.some((removed) => !removed.isEverywhere || removed.endedAtMs >= startedAtMs);
    if (!present.has(user) && !isOverruled)
      throw new Violation("users", `${user} was added at ${startedAtMs.toFixed(0)}, and is no user any more`);
  }
}

function isDone({ endedAtMs }: UserChange): boolean {
  return Number.isFinite(endedAtMs);
}
