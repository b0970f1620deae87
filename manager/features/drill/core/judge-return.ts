/** Judges how long a service is down after a loss, and which data it loses. Every figure is a setting or a measurement. */
import { inLargestUnit } from "../../../../shared/core/bytes.js";
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { LostTask } from "../../../../shared/docker-api/drill.js";
import { nextTimeMs } from "../../../../shared/model/cron.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { livenessLimits } from "../../../../shared/model/liveness-limits.js";
import { COPY_LEASE } from "../../../../shared/model/standby/replication.js";
import {
  type Observation,
  returnsAfter,
  roughDuration,
  someOf,
} from "../../../../shared/model/verdict.js";
import { writableVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import { heartbeatPeriodMs } from "../../../dispatcher/liveness/core/heartbeat-period.js";
import { silenceLimitMs } from "../../../dispatcher/liveness/core/node-liveness.js";
import { backupLogOf, policyOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  keepsAnonymousVolumes,
  mountedCopies,
} from "../../../scheduling/volumes/core/model/anonymous-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { recoveryOf } from "../../volumes/operations/core/replace/recovery-outlook.js";
import { ADD_STANDBY, KEEP_DATA, NAME_VOLUME } from "./remedies.js";
import type { ServiceFacts } from "./service-facts.js";
import type { SimulatedLoss } from "./simulated-loss.js";

/** A part of the time until a service is back. The duration is undefined if it has never been measured. */
type Phase = readonly [durationMs: number | undefined, purpose: string];

/** @param tasks the lost tasks that start on other nodes */
export function judgeReturn(
  loss: SimulatedLoss,
  facts: ServiceFacts,
  tasks: readonly LostTask[],
): Observation {
  const { minimum, name, startMs, template } = facts;
  const restore = slowestRestore(loss, tasks);
  const takesOver = tasks.some(({ FromStandby }) => FromStandby);
  const noticedMs = detectionMs(loss.before);
  // The lease runs out from the moment of the loss.
  const fencing: Phase = [COPY_LEASE.durationMs - noticedMs, "until the lost host is fenced"];
  const phases: readonly Phase[] = [
    [noticedMs, "to notice"],
    ...(takesOver && noticedMs < COPY_LEASE.durationMs ? [fencing] : []),
    ...(restore?.phases ?? []),
    [startMs, "to start"],
  ];
  const times = phases.map(
    ([ms, purpose]) => `${ms === undefined ? "an unmeasured time" : roughDuration(ms)} ${purpose}`,
  );
  const outage = {
    ...returnsAfter(totalMs(phases)),
    ...(phases.some(([ms]) => ms === undefined) && { TakesLonger: true }),
  };
  const nodes = new Set(tasks.map(({ To }) => To).filter((node) => node !== undefined));
  const start = `it starts on ${someOf([...nodes])}`;
  if (restore !== undefined)
    return {
      ...outage,
      LostWrites: Math.round(restore.ageMs) * NS_PER_MS,
      Cause: "recovery",
      Reason: `${start} from a backup (${times.join(", ")}); ${restore.outlook}`,
      Remedy: `${ADD_STANDBY}; or ${KEEP_DATA}; or back it up more often (${docsCommand("backups")})`,
    };
  if (takesOver)
    return { ...outage, ...judgeTakeover(loss, facts, `${start} from its standby`, times) };
  const volumes = [...writableVolumes(template), ...keptAnonymousVolumes(loss.before, facts)];
  if (volumes.length > 0) {
    const Reason = `${start} without the content of ${someOf(volumes)} (${times.join(", ")})`;
    return { ...outage, LosesVolume: true, Cause: "volume", Reason, Remedy: KEEP_DATA };
  }
  const spread = tasks.length > 1 ? `, and run \`skep service rebalance ${name}\`` : "";
  return {
    ...outage,
    Cause: "restart",
    Reason: `${start} (${times.join(", ")})`,
    Remedy: `if its program allows it, give it at least ${Math.max(1, minimum) + 1} replicas on different hosts${spread}`,
  };
}

function judgeTakeover(
  { before }: SimulatedLoss,
  facts: ServiceFacts,
  start: string,
  times: readonly string[],
): Omit<Observation, "Verdict"> {
  const anonymous = keptAnonymousVolumes(before, facts);
  const lacking = anonymous.length === 0 ? "" : `, without the content of ${someOf(anonymous)}`;
  return {
    Cause: "standby",
    LosesLastWrites: true,
    ...(anonymous.length > 0 && { LosesVolume: true }),
    Reason: `${start}${lacking} (${times.join(", ")})`,
    Remedy: anonymous.length > 0 ? NAME_VOLUME : `if no write may be lost, ${KEEP_DATA}`,
  };
}

/** Lists the anonymous volumes whose data lasts through deployments and restarts, so that the user may count on it. */
function keptAnonymousVolumes(view: StoreView, { ready, service }: ServiceFacts): string[] {
  const paths = ready
    .flatMap((task) => mountedCopies(view, task))
    .filter(({ Untouched }) => Untouched !== true)
    .map(({ Target }) => Target);
  if (paths.length === 0 || !keepsAnonymousVolumes(view, service)) return [];
  return [...new Set(paths)].map((path) => `the anonymous volume at ${path}`);
}

function detectionMs(view: StoreView): number {
  const { Dispatcher } = view.cluster()?.spec ?? {};
  const periodMs = heartbeatPeriodMs(view.nodes().length, Dispatcher?.HeartbeatPeriod);
  return silenceLimitMs(periodMs, livenessLimits(Dispatcher));
}

interface Restore {
  readonly phases: readonly Phase[];
  readonly ageMs: number;
  readonly outlook: string;
}

/** Combines the duration of the slowest restore with the age of the oldest backup. */
function slowestRestore(loss: SimulatedLoss, tasks: readonly LostTask[]): Restore | undefined {
  const restores = tasks
    .filter(({ Outcome }) => Outcome === "recovers")
    .map(({ Name }) => loss.copies.find(({ Tasks }) => Tasks.includes(Name))?.Key)
    .filter((key) => key !== undefined)
    .map((key) => restoreOf(loss, key))
    .filter((restore) => restore !== undefined);
  const [slowest] = restores.toSorted((a, b) => totalMs(b.phases) - totalMs(a.phases));
  const [oldest] = restores.toSorted((a, b) => b.ageMs - a.ageMs);
  return slowest && oldest && { ...oldest, phases: slowest.phases };
}

/** The loss is the age of the backups that the recovery would choose, which need not be the newest backups. */
function restoreOf({ after, atMs }: SimulatedLoss, key: string): Restore | undefined {
  const recovery = recoveryOf(after, key);
  if (recovery.kind !== "recovers") return undefined;
  const snapshots = recovery.backups.map(({ snapshot }) => snapshot);
  const takenMs = Math.min(...snapshots.map((snapshot) => snapshot.atMs));
  const { size, unit } = inLargestUnit(snapshots.reduce((sum, { bytes }) => sum + bytes, 0));
  const last = backupLogOf(after, key).history.find(
    ({ operation, result }) => result === "completed" && ["restore", "verify"].includes(operation),
  );
  const nextMs = Math.min(
    ...recovery.backups.map((backup) => {
      const { schedule } = policyOf(after, backup.key)?.policy ?? {};
      return (schedule && nextTimeMs(schedule, atMs)) ?? Infinity;
    }),
  );
  return {
    phases: [
      [recovery.afterMs, "of recover_after"],
      [last && last.endedAtMs - last.startedAtMs, `to restore ${Number(size.toFixed(1))} ${unit}`],
    ],
    ageMs: Math.max(0, atMs - takenMs),
    outlook:
      nextMs === Infinity
        ? "no further backup is scheduled"
        : `the loss grows to ${roughDuration(nextMs - takenMs)} until the next backup`,
  };
}

function totalMs(phases: readonly Phase[]): number {
  return phases.reduce((sum, [ms = 0]) => sum + ms, 0);
}
