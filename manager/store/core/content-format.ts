/** Specs and the facts of records are JSON, so no field of the protocol shows that they need a later format. */
import { STANDBY_FORMAT } from "../../../shared/model/standby/replication.js";
import { asksForStandby } from "../../../shared/model/standby/standby-policy.js";
import type { Change } from "./change.js";

/** A leader of an earlier release would start a volume elsewhere without ending the lease of its primary. */
export function formatOfContent(change: Change): number {
  return hasStandby(change) ? STANDBY_FORMAT : 1;
}

function hasStandby(change: Change): boolean {
  if (change.kind === "create-service") return asksForStandby(change.service.frame.Labels);
  if (change.kind === "update-service") return asksForStandby(change.frame.Labels);
  if (change.kind !== "put-record") return false;
  const { facts, kind } = change.storedRecord;
  return kind === "volume" && facts.standby !== undefined;
}
