/** A standby in the words of the command line and of the dashboard. */
import { inLargestUnit } from "../../core/bytes.js";
import { formatDuration } from "../../core/format-duration.js";
import { SECOND_MS } from "../../core/time.js";
import type { StandbyStatus } from "../../docker-api/volume.js";

export const STANDBY_STATES: readonly StandbyStatus["State"][] = [
  "none",
  "preparing",
  "copying",
  "current",
  "late",
  "taking-over",
];

/** `host2: current, 2s old`. It is short enough for a table, and leaves the reasons to `standbyTrouble`. */
export function standbySummary(standby: StandbyStatus): string {
  const { AgeSeconds, CopiedBytes, Hostname, Obstacle, State } = standby;
  const parts = [State.replace("-", " ")];
  if (AgeSeconds !== undefined) parts.push(`${formatDuration(AgeSeconds * SECOND_MS)} old`);
  if (CopiedBytes !== undefined) {
    const { size, unit } = inLargestUnit(CopiedBytes);
    parts.push(`${Number(size.toFixed(1))} ${unit} so far`);
  }
  if (Obstacle !== undefined) parts.push("cannot start");
  return Hostname === undefined ? parts.join(", ") : `${Hostname}: ${parts.join(", ")}`;
}

/** Why the standby is not ready to take over, as words that follow the volume's name. Undefined if no reason is known. */
export function standbyTrouble(standby: StandbyStatus): string | undefined {
  const { Hostname = "", Obstacle, Reason, State } = standby;
  if (Obstacle !== undefined) return `has a standby that cannot start: ${Obstacle}`;
  if (Reason === undefined) return undefined;
  if (State === "none") return `has no standby: ${Reason}`;
  if (State === "preparing") return `has no standby yet: ${Reason}`;
  return `cannot update its standby on ${Hostname}: ${Reason}`;
}
