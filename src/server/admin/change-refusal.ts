/** Puts the refusal of a change of users or of the settings of buckets into the terms of the request. */
import type { Failure } from "../../replication/index.js";
import { badRequest } from "../requests/failure.js";

/** The node calls all that it was asked for `change`, and no request has such a field. Other failures stay as they are. */
export function ofField(field: string, refusal: Failure): Failure {
  if (refusal.metadata?.field !== "change") return refusal;
  return badRequest(field, refusal.message.replace(/^change: /, ""));
}
