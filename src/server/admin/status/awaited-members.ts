/** For which members that are away a change of the layout waits, by the layout and by what the others tell. */
import { awaitedMembers, type LayoutView } from "../../../topology/index.js";
import type { MemberReport } from "./member-report.js";

/** Their ids. A member that is to leave also stays until those are back for which it keeps sloppy writes. */
export function awaitedIds(
  view: LayoutView,
  alive: ReadonlySet<string>,
  reports: ReadonlyMap<string, MemberReport>,
): string[] {
  const { leaving = [], members } = view.layout;
  const idOf = (member: number): string => view.memberByNumber(member)?.nodeId ?? "";
  const awaited = awaitedMembers(view, (member) => alive.has(idOf(member)));
  const owed = new Set(leaving.flatMap((member) => recipientsIn(reports.get(idOf(member)))));
  return members
    .filter(({ nodeId, number }) => awaited.has(number) || (owed.has(nodeId) && !alive.has(nodeId)))
    .map(({ nodeId }) => nodeId);
}

/** A member of an earlier version tells only the homes of its copies. */
function recipientsIn(report: MemberReport | undefined): readonly string[] {
  return report?.copyRecipients ?? report?.copiesHeld.map(({ nodeId }) => nodeId) ?? [];
}
