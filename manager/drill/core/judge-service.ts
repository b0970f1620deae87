/** What a loss means for one service. A service that simply goes on has no finding. */
import type { LostTask } from "../../../shared/docker-api/drill.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { hasPrimaryCheck } from "../../../shared/model/primary.js";
import { isScheduled } from "../../../shared/model/schedule.js";
import { isGlobal } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import {
  type Observation,
  roughDuration,
  someOf,
  staysDown,
  unchecked,
} from "../../../shared/model/verdict.js";
import {
  volumesAreReplicated,
  writableVolumes,
} from "../../../shared/model/volumes/local-volumes.js";
import { missingEvidence } from "../../drains/core/replica-evidence.js";
import { taskName } from "../../orchestration/explain/core/task-name.js";
import { recoveryOf } from "../../volume-operations/core/replace/recovery.js";
import { replicatedKey } from "../../volumes/core/model/distributed.js";
import { judgeImage } from "./judge-images.js";
import { judgeFolders, judgeShares } from "./judge-mounts.js";
import { judgeReturn } from "./judge-return.js";
import { findCause, KEEP_DATA, MORE_MANAGERS } from "./remedies.js";
import type { Scene } from "./scene.js";
import type { ServiceFacts } from "./service-facts.js";

export function judgeService(scene: Scene, facts: ServiceFacts): Observation[] {
  const { isLasting, minimum, name, primary, ready, service, template } = facts;
  const lost = scene.tasks.get(service.id) ?? [];
  if (!isLasting) return judgeJob(scene, facts, lost);
  const share = judgeShares(scene, facts);
  if (share !== undefined) return [share];
  const needed = Math.max(1, minimum);
  const left = lost.length === 0 ? ready : ready.filter((task) => !isLost(scene, task));
  const starting = lost.filter((task) => obstacleOf(scene, facts, task) === undefined);
  const [obstacle] = lost.flatMap((task) => obstacleOf(scene, facts, task) ?? []);
  if (obstacle !== undefined && left.length + starting.length < needed)
    return [minimum > 0 ? belowMinimum(facts, left.length, obstacle) : obstacle];
  if (ready.length < needed) {
    const reason = `even now it has ${readyText(ready.length)}, and needs ${needed}`;
    return [unchecked("not-ready", reason, findCause(name))];
  }
  if (hasPrimaryCheck(template) && primary === undefined)
    return [unchecked("not-ready", "even now it has no primary", `see ${docsCommand("primary")}`)];
  if (lost.length === 0) return [];
  // Without a minimum, nothing says that other tasks have the data of one that is recovered.
  const needsStart =
    left.length < needed || (minimum === 0 && starting.some((one) => one.Outcome === "recovers"));
  const folders = judgeFolders(facts, { needsStart }) ?? [];
  if (!needsStart)
    return [judgeRemainder(scene, facts, left.length, obstacle) ?? [], folders].flat();
  const images = starting.flatMap((task) => judgeImage(scene, template, task) ?? []).slice(0, 1);
  return withDoubts(judgeReturn(scene, facts, starting), [folders, images].flat());
}

/** A task that may not start has no time of return. A loss of data is certain all the same. */
function withDoubts(outage: Observation, doubts: readonly Observation[]): Observation[] {
  if (doubts.length === 0 || outage.Cause !== "restart") return [outage, ...doubts];
  return doubts.map((doubt) => ({ ...doubt, Reason: `${doubt.Reason}; at best ${outage.Reason}` }));
}

/** Enough ready tasks are left, as far as the cluster knows. */
function judgeRemainder(
  scene: Scene,
  { minimum, primary, service, stacks, template }: ServiceFacts,
  left: number,
  obstacle: Observation | undefined,
): Observation | undefined {
  const keeps = `it keeps ${readyText(left)}`;
  const former = primary && isLost(scene, primary) ? taskName(scene.before, primary) : undefined;
  if (!scene.hasQuorum) {
    if (former !== undefined)
      return staysDown("quorum", `without a quorum, ${former} stays its primary`, MORE_MANAGERS);
    const reason = `${keeps}, but without a quorum the lost ones still get connections`;
    return stacks.length === 0 ? undefined : unchecked("quorum", reason, MORE_MANAGERS);
  }
  const change = former ? `; the primary ${former} is lost, and clients wait for the next` : "";
  if (minimum > 0) {
    const own = writableVolumes(template).filter((name) => !replicatedKey(service, name));
    if (own.length > 0 && primary === undefined && !volumesAreReplicated(service.frame.Labels))
      return unchecked(
        "volume",
        `${keeps}, but nothing says that they have the data of the lost volume ${someOf(own)}`,
        `if its tasks replicate their data, give it the label skep.volumes.replicated=true (${docsCommand("availability")}); otherwise see ${docsCommand("uploads")}`,
      );
    const hasVolumes = writableVolumes(template).length > 0;
    const missing = hasVolumes ? missingEvidence(scene.before, service, scene.nodes) : undefined;
    if (missing !== undefined)
      return unchecked(
        "volume",
        `${keeps}, but they may lack the lost data: ${missing}`,
        `run three replicas, with a readiness check that passes only when a replica has caught up (${docsCommand("availability")})`,
      );
    const Reason = `${keeps}, and needs ${minimum}${change}`;
    return { Verdict: "survives", Cause: former ? "primary" : "minimum", Reason };
  }
  if (obstacle !== undefined && obstacle.Cause !== "volume" && !isGlobal(service))
    return unchecked(
      "not-replaced",
      `${keeps}, and has no minimum that says if that is enough; ${obstacle.Reason}`,
      `declare how many tasks it needs with x-min-available (${docsCommand("availability")}), or ${obstacle.Remedy ?? ""}`,
    );
  if (writableVolumes(template).length === 0 && former === undefined) return undefined;
  const majority = Math.floor((service.frame.Mode?.Replicated?.Replicas ?? left + 1) / 2) + 1;
  return unchecked(
    "no-minimum",
    `${keeps}, but nothing says that the lost data is replicated, or how many it needs${change}`,
    `if its tasks replicate their data, declare how many it needs, such as \`x-min-available: ${majority}\` for a majority (${docsCommand("availability")}); otherwise see ${docsCommand("uploads")}`,
  );
}

function belowMinimum(
  { minimum, name, ready, service }: ServiceFacts,
  left: number,
  obstacle: Observation,
): Observation {
  const replicas = service.frame.Mode?.Replicated?.Replicas ?? ready.length;
  if (replicas === 1) return obstacle;
  const reason = `it keeps ${readyText(left)}, and needs ${minimum}`;
  if (ready.length < replicas)
    return staysDown(
      "minimum",
      `${reason}; it lacks ${replicas - ready.length} even now`,
      findCause(name),
    );
  return staysDown(
    "minimum",
    `${reason}; ${obstacle.Reason}`,
    `run more than ${minimum} tasks on hosts that are not lost together, with max_replicas_per_node: 1 (${docsCommand("availability")})`,
  );
}

function judgeJob(scene: Scene, facts: ServiceFacts, lost: readonly LostTask[]): Observation[] {
  const { name, service } = facts;
  if (isGlobal(service)) return [];
  const [obstacle] = lost.flatMap((task) => obstacleOf(scene, facts, task) ?? []);
  if (obstacle !== undefined) return [obstacle];
  if (lost.some(({ Outcome }) => Outcome === "recovers")) return [judgeReturn(scene, facts, lost)];
  if (!isScheduled(service.frame)) return [];
  const own = scene.copies.filter(
    ({ Role, Slot }) => Role === "current" && Slot.startsWith(`${name}.`),
  );
  const reason = `its next run needs the lost volume ${someOf(own.map(({ Name }) => Name))}`;
  return own.length === 0 ? [] : [unchecked("volume", reason, KEEP_DATA)];
}

/** Why no other node runs the task. */
function obstacleOf(scene: Scene, facts: ServiceFacts, task: LostTask): Observation | undefined {
  const { Name, Outcome, Reason = "" } = task;
  switch (Outcome) {
    case "moves":
    case "recovers": {
      const image = judgeImage(scene, facts.template, task);
      return image?.Verdict === "stays-down" ? image : undefined;
    }
    case "stays":
      return waitsForVolumes(scene, task);
    case "waits":
      return staysDown(
        "placement",
        `${Name} finds no node`,
        `add a host that fits, or relax its placement or reservations (${docsCommand("placement")})`,
      );
    case "stops":
      return scene.hasQuorum
        ? staysDown(
            "restart-policy",
            `${Name} is lost, and ${Reason}`,
            "give it the restart condition any, without a limit of attempts",
          )
        : staysDown("quorum", `${Name} is lost, and ${Reason}`, MORE_MANAGERS);
    case "ends":
      return staysDown("placement", `${Name} ends with its node`, "let it run on more hosts");
  }
}

function waitsForVolumes({ after, atMs, copies, hasQuorum }: Scene, task: LostTask): Observation {
  const own = copies.filter(({ Tasks }) => Tasks.includes(task.Name));
  const volumes = own.map(({ LastBackupAt, Name }) => {
    const age = LastBackupAt && roughDuration(atMs - Date.parse(LastBackupAt));
    return `${Name} (${age ? `its last backup is ${age} old` : "no backup"})`;
  });
  const reason =
    `${task.Name} waits for ${task.From}, which has its volume ${someOf(volumes)}`.trim();
  const key = own.find(({ Recovery }) => Recovery !== undefined)?.Key;
  if (key === undefined)
    return staysDown(
      "volume",
      reason,
      `${KEEP_DATA}; or let it return from a backup with recover_after (${docsCommand("guides/backups")})`,
    );
  const recovery = hasQuorum ? recoveryOf(after, key) : undefined;
  if (recovery?.kind !== "waits")
    return staysDown("volume", `${reason}; a recovery needs a quorum`, MORE_MANAGERS);
  return staysDown(
    "volume",
    `${reason}; its recovery would fail: ${recovery.reason}`,
    `meet the conditions of a recovery (${docsCommand("concepts/backups when-a-host-is-lost")})`,
  );
}

function isLost({ nodes }: Scene, { nodeId }: Task): boolean {
  return nodes.some(({ id }) => id === nodeId);
}

function readyText(count: number): string {
  return `${count} ready ${count === 1 ? "task" : "tasks"}`;
}
