/**
 * The core knows its peers by number, and operators know them by name. Log stores also refuse a field that is a number in some lines and
 * text in others. So the field `peer` is always text.
 */
import type { Log } from "../runtime/index.js";
import type { LayoutView } from "../topology/index.js";

export function peerNamingLog(log: Log, presentView: () => LayoutView): Log {
  const named = (fields: object): object => {
    if (!("peer" in fields) || typeof fields.peer !== "number") return fields;
    const view = presentView();
    const member = view.memberByNumber(fields.peer) ?? view.removalOf(fields.peer);
    return { ...fields, peer: member?.nodeId ?? `member ${fields.peer}` };
  };
  return {
    debug: (fields, message) => log.debug(named(fields), message),
    info: (fields, message) => log.info(named(fields), message),
    warn: (fields, message) => log.warn(named(fields), message),
    error: (fields, message) => log.error(named(fields), message),
  };
}
