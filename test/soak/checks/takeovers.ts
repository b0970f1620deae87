/** What a takeover may lose, and where that must be found. */
import { isAcknowledged, type Order } from "../../../deploy/demo/shop/orders.js";
import {
  answerOf,
  type Evidence,
  type HostFault,
  overlap,
  type Span,
  type Takeover,
  wasDiscarded,
} from "../evidence.js";
import { LOSS_MS, MAX_AGE_MS, STANDBY_MS } from "../limits.js";
import { NOTES_VOLUMES, SHORT_ID } from "../site/stacks.js";
import { clockOf } from "../timeline.js";
import type { Check } from "./check.js";

export const takeovers: Check = {
  name: "each takeover had a cause, and has kept what it lost",
  run: ({ evidence }) => evidence.takeovers.flatMap((takeover) => flawsOf(takeover, evidence)),
};

/** The acknowledged notes that the standby may lack. */
export function atRiskIn(takeover: Takeover, evidence: Evidence): Order[] {
  const fault = causeOf(takeover, evidence);
  // A host that shuts down completes a last round, and so does one that planned work reboots.
  if (fault === undefined || fault.tasks === "shut down") return [];
  const lateSinceMs = evidence.absences
    .filter(({ host }) => host === takeover.from || host === takeover.to)
    .filter((absence) =>
      overlap(absence, { fromMs: fault.fromMs - LOSS_MS, untilMs: fault.fromMs }),
    )
    .map(({ fromMs }) => fromMs);
  const sinceMs = Math.max(
    Math.min(fault.fromMs, ...lateSinceMs) - LOSS_MS,
    // A recovery judges the age before it waits for the end of the lease.
    windowOf(takeover).fromMs - MAX_AGE_MS,
  );
  const notes = evidence.requests.notes.filter(isAcknowledged);
  // A router may hold a request until the standby answers it.
  const laterWriters = new Set(
    notes.filter(({ sentAtMs }) => sentAtMs > takeover.atMs).map((note) => answerOf(note).writer),
  );
  return notes.filter(
    (note) => note.endedAtMs >= sinceMs && !laterWriters.has(answerOf(note).writer),
  );
}

export function flawsOf(takeover: Takeover, evidence: Evidence): string[] {
  const { absences, keptCopies, problems, readings, restores } = evidence;
  const { atMs, from } = takeover;
  const subject = `the takeover from ${from} at ${clockOf(atMs)}`;
  const wasAbsent = absences.some(
    (absence) => absence.host === from && overlap(absence, windowOf(takeover)),
  );
  if (!wasAbsent) return [`${subject} had no cause`];

  const reading = readings.find(({ fromMs, traffic }) => traffic === "notes" && fromMs > atMs);
  if (reading === undefined) return [`the notes were not read after ${subject}`];
  const lost = atRiskIn(takeover, evidence)
    .filter((note) => !wasDiscarded(note, reading, restores))
    .map(({ item }) => item)
    .filter((item) => !reading.items.includes(item));
  const copiesWith = (item: string): Evidence["keptCopies"] =>
    keptCopies.filter(({ items }) => items.includes(item));
  const gone = lost.filter((item) =>
    NOTES_VOLUMES.some((name) => copiesWith(item).every(({ volume }) => volume !== name)),
  );
  if (gone.length > 0) return [`${subject} has lost ${gone.length} notes that no kept copy has`];
  const isReported = ({ id }: { readonly id: string }): boolean =>
    [...problems].some(
      (text) => text.startsWith("standby.unsent") && text.includes(id.slice(0, SHORT_ID)),
    );
  return lost.every((item) => copiesWith(item).some(isReported))
    ? []
    : [`${subject} has lost ${lost.length} notes, and no problem has named their copy`];
}

function causeOf(takeover: Takeover, { hostFaults }: Evidence): HostFault | undefined {
  return hostFaults.findLast(
    ({ fromMs, hosts, recoveredMs }) =>
      hosts.includes(takeover.from) &&
      overlap({ fromMs, untilMs: recoveredMs }, windowOf(takeover)),
  );
}

/** The recovery has begun within this time. The primary may have returned during the wait for its lease. */
function windowOf({ atMs }: Takeover): Span {
  return { fromMs: atMs - STANDBY_MS, untilMs: atMs };
}
