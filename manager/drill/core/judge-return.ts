/** How long a service is away, and what it loses. Every figure is a setting or a measurement. */
import { inLargestUnit } from "../../../shared/core/bytes.js";
import { NS_PER_MS } from "../../../shared/core/time.js";
import type { LostTask } from "../../../shared/docker-api/drill.js";
import { nextTimeMs } from "../../../shared/model/cron.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { livenessLimits } from "../../../shared/model/liveness-limits.js";
import {
  type Observation,
  returnsAfter,
  roughDuration,
  someOf,
} from "../../../shared/model/verdict.js";
import { writableVolumes } from "../../../shared/model/volumes/local-volumes.js";
import { heartbeatPeriodMs } from "../../dispatcher/liveness/core/heartbeat-period.js";
import { silenceLimitMs } from "../../dispatcher/liveness/core/node-liveness.js";
import type { StoreView } from "../../store/core/view.js";
import { recoveryOf } from "../../volume-operations/core/replace/recovery.js";
import { backupLogOf, policyOf } from "../../volumes/core/lookup/read-volumes.js";
import {
  keepsAnonymousVolumes,
  mountedCopies,
} from "../../volumes/core/model/anonymous-volumes.js";
import { KEEP_DATA } from "./remedies.js";
import type { Scene } from "./scene.js";
import type { ServiceFacts } from "./service-facts.js";

/** The time is undefined if it has never been measured. */
type Phase = readonly [durationMs: number | undefined, purpose: string];

/** @param tasks those that start on other nodes */
export function judgeReturn(
  scene: Scene,
  facts: ServiceFacts,
  tasks: readonly LostTask[],
): Observation {
  const { minimum, name, startMs, template } = facts;
  const restore = slowestRestore(scene, tasks);
  const phases: readonly Phase[] = [
    [detectionMs(scene.before), "to notice"],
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
  const start = `it starts on ${someOf([...new Set(tasks.flatMap(({ To }) => To ?? []))])}`;
  if (restore !== undefined)
    return {
      ...outage,
      LostWrites: Math.round(restore.ageMs) * NS_PER_MS,
      Cause: "recovery",
      Reason: `${start} from a backup (${times.join(", ")}); ${restore.outlook}`,
      Remedy: `${KEEP_DATA}; or back it up more often (${docsCommand("guides/backups")})`,
    };
  const volumes = [...writableVolumes(template), ...keptAnonymousVolumes(scene.before, facts)];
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

/** Their data lasts through deployments and restarts, so the user may count on it. */
function keptAnonymousVolumes(view: StoreView, { ready, service }: ServiceFacts): string[] {
  const paths = ready.flatMap((task) => mountedCopies(view, task)).map(({ Target }) => Target);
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

/** It has the age of the oldest backup among all of them. */
function slowestRestore(scene: Scene, tasks: readonly LostTask[]): Restore | undefined {
  const restores = tasks
    .filter(({ Outcome }) => Outcome === "recovers")
    .flatMap(({ Name }) => scene.copies.find(({ Tasks }) => Tasks.includes(Name))?.Key ?? [])
    .flatMap((key) => restoreOf(scene, key) ?? []);
  const [slowest] = restores.toSorted((a, b) => totalMs(b.phases) - totalMs(a.phases));
  const [oldest] = restores.toSorted((a, b) => b.ageMs - a.ageMs);
  return slowest && oldest && { ...oldest, phases: slowest.phases };
}

/** The recovery may pass over the newest backups, so their age is not the loss. */
function restoreOf({ after, atMs }: Scene, key: string): Restore | undefined {
  const recovery = recoveryOf(after, key);
  if (recovery.kind === "waits") return undefined;
  const snapshots = recovery.backups.map(({ snapshot }) => snapshot);
  const takenMs = Math.min(...snapshots.map((one) => one.atMs));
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
