/** The times in which a fault excuses all visitors of the application with a standby. */
import {
  type Evidence,
  type HostFault,
  overlap,
  type Placement,
  type Span,
  withFailover,
} from "../evidence.js";
import { STANDBY_MS } from "../limits.js";
import { taskChanges } from "./task-changes.js";

export function outagesOfNotes(evidence: Evidence): Span[] {
  return evidence.hostFaults.flatMap((fault) => [
    ...outagesOfPrimary(fault, evidence),
    ...fencedTimes(fault, evidence),
    ...interruptedSwitches(fault, evidence),
  ]);
}

/** The times that Skep's goal gives the standby, if the fault has hit the host of the notes. */
export function timesForTakeover(fault: HostFault, evidence: Evidence): Span[] {
  if (hitBy(fault, evidence).length === 0) return [];
  return lossTimes(fault, evidence).map((fromMs) => ({ fromMs, untilMs: fromMs + STANDBY_MS }));
}

function outagesOfPrimary(fault: HostFault, evidence: Evidence): Span[] {
  return timesForTakeover(fault, evidence).flatMap((outage) =>
    couldTakeOver(fault, outage, evidence)
      ? [outage]
      : [outage, withFailover({ fromMs: outage.fromMs, untilMs: fault.recoveredMs })],
  );
}

/** The moments from which the task is lost. One that goes on is fenced only once its node is down. */
function lossTimes(fault: HostFault, evidence: Evidence): number[] {
  const { requests, takeovers } = evidence;
  const { downMs, endingMs, fromMs, tasks, untilMs } = fault;
  if (tasks === "lost") return [fromMs];
  if (tasks === "shut down") {
    // A shutdown waits for its router's drain delay, and the task serves on meanwhile.
    const stop = taskChanges(requests.notes)
      .filter((change) => hitBy(fault, evidence).some((placement) => overlap(placement, change)))
      .findLast((change) => overlap(change, fault));
    return [Math.max(fromMs, stop?.fromMs ?? fromMs)];
  }
  const wasTakenOver = takeovers.some(({ atMs }) => atMs > fromMs && atMs < untilMs + STANDBY_MS);
  if (wasTakenOver) {
    // A node can go down just after the fault has ended.
    const fencedMs = downMs ?? untilMs;
    // An engine that starts before the task is fenced stops the task first.
    if (tasks === "restart" && endingMs < fencedMs) return [fencedMs, endingMs];
    // A later start of the engine does not count, because the standby takes the task's place.
    return [fencedMs];
  }
  const times: number[] = [];
  // A node that is down has its task fenced, also if no takeover follows.
  if (downMs !== undefined) times.push(downMs);
  // Without a takeover the task is still on its host, whose engine stops it when it starts.
  if (tasks === "restart") times.push(endingMs);
  return times;
}

/** A takeover needs a quorum of managers, and an active standby with a moment of the current copy. */
function couldTakeOver(fault: HostFault, outage: Span, evidence: Evidence): boolean {
  const hit = hitBy(fault, evidence);
  const before = hit.find(({ fromMs }) => fromMs <= fault.fromMs);
  if (fault.hosts.length > 1 || before?.state !== "current") return false;
  if (hit.some(({ copyId }) => copyId !== before.copyId)) return false;
  return !evidence.absences.some(
    (absence) =>
      absence.cause === "operator" &&
      !fault.hosts.includes(absence.host) &&
      overlap(absence, outage),
  );
}

/** A primary that reaches neither its standby nor a leader is fenced. */
function fencedTimes(fault: HostFault, evidence: Evidence): Span[] {
  const hasLostStandby = seenDuring(fault, evidence).some(({ standbyHost = "" }) =>
    fault.hosts.includes(standbyHost),
  );
  return fault.hosts.length > 1 && hasLostStandby ? [withFailover(fault)] : [];
}

/** A switch holds the tasks, and needs both hosts and the leader. Skep has no goal for one that loses any of them. */
function interruptedSwitches(fault: HostFault, { switches }: Evidence): Span[] {
  const { fromMs, recoveredMs } = fault;
  return switches
    .filter((work) => overlap(work, { fromMs, untilMs: recoveredMs }))
    .map((work) =>
      withFailover({
        fromMs: Math.max(work.fromMs, fromMs),
        untilMs: Math.min(work.untilMs, recoveredMs),
      }),
    );
}

function hitBy(fault: HostFault, evidence: Evidence): Placement[] {
  return seenDuring(fault, evidence).filter(({ host }) => fault.hosts.includes(host));
}

function seenDuring(fault: HostFault, { placements }: Evidence): Placement[] {
  return placements.filter((placement) => overlap(placement, fault));
}
