/** Judges what a loss means for one service. A service that simply goes on has no finding. */
import type { LostTask } from "../../../../shared/docker-api/drill.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { hasPrimaryCheck } from "../../../../shared/model/primary.js";
import { replicatedKey } from "../../../../shared/model/replicated-volumes.js";
import { isScheduled } from "../../../../shared/model/schedule.js";
import { isGlobal } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import {
  type Observation,
  roughDuration,
  someOf,
  staysDown,
  unchecked,
} from "../../../../shared/model/verdict.js";
import {
  volumesAreReplicated,
  writableVolumes,
} from "../../../../shared/model/volumes/local-volumes.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import {
  adviseRelocation,
  describeTie,
} from "../../../scheduling/volumes/core/directories/host-ties.js";
import { parseSlot } from "../../../scheduling/volumes/core/model/mounts.js";
import { tieOfSlot } from "../../../scheduling/volumes/core/volume-node.js";
import { missingEvidence } from "../../drain/core/replica-evidence.js";
import { recoveryOf } from "../../volumes/operations/core/replace/recovery-outlook.js";
import { judgeImage } from "./judge-images.js";
import { judgeFolders, judgeShares } from "./judge-mounts.js";
import { judgeReturn } from "./judge-return.js";
import {
  ADD_STANDBY,
  findCause,
  KEEP_DATA,
  MORE_MANAGERS,
  NAME_VOLUME,
  SHARE_FILES,
} from "./remedies.js";
import type { ServiceFacts } from "./service-facts.js";
import type { SimulatedLoss } from "./simulated-loss.js";

export function judgeService(loss: SimulatedLoss, facts: ServiceFacts): Observation[] {
  const { isLasting, minimum, name, primary, ready, service, template } = facts;
  const lost = loss.tasks.get(service.id) ?? [];
  if (!isLasting) return judgeJob(loss, facts, lost);
  const share = judgeShares(loss, facts);
  if (share !== undefined) return [share];
  const needed = Math.max(1, minimum);
  const left = lost.length === 0 ? ready : ready.filter((task) => !isLost(loss, task));
  const starting = lost.filter((task) => whyNotReplaced(loss, facts, task) === undefined);
  const unreplaced = firstNotReplaced(loss, facts, lost);
  if (unreplaced !== undefined && left.length + starting.length < needed)
    return [minimum > 0 ? belowMinimum(facts, left.length, unreplaced) : unreplaced];
  if (ready.length < needed) {
    const reason = `even now it has ${readyText(ready.length)}, and needs ${needed}`;
    return [unchecked("not-ready", reason, findCause(name))];
  }
  if (hasPrimaryCheck(template) && primary === undefined)
    return [
      unchecked(
        "not-ready",
        "even now it has no primary",
        `see ${docsCommand("postgres-details other-replicated-databases")}`,
      ),
    ];
  if (lost.length === 0) return [];
  // Without a minimum, nothing says that other tasks have the data of a task that is recovered.
  const needsRecovery = minimum === 0 && starting.some(({ Outcome }) => Outcome === "recovers");
  const needsStart = left.length < needed || needsRecovery;
  const ofFolders = judgeFolders(facts, { needsStart });
  if (!needsStart) {
    const ofRemainder = judgeRemainder(loss, facts, left.length, unreplaced);
    return [ofRemainder, ofFolders].filter((observation) => observation !== undefined);
  }
  const ofImage = starting
    .map((task) => judgeImage(loss, template, task))
    .find((observation) => observation !== undefined);
  const risks = [ofFolders, ofImage].filter((observation) => observation !== undefined);
  return withRisks(judgeReturn(loss, facts, starting), risks);
}

/** If a task may fail to start, its time of return is only the best case. A loss of data is certain all the same. */
function withRisks(outage: Observation, risks: readonly Observation[]): Observation[] {
  if (risks.length === 0 || outage.Cause !== "restart") return [outage, ...risks];
  return risks.map((risk) => ({ ...risk, Reason: `${risk.Reason}; at best ${outage.Reason}` }));
}

/** Judges a service of which enough ready tasks are left, as far as the cluster knows. */
function judgeRemainder(
  loss: SimulatedLoss,
  { minimum, primary, service, stacks, template }: ServiceFacts,
  left: number,
  unreplaced: Observation | undefined,
): Observation | undefined {
  const keeps = `it keeps ${readyText(left)}`;
  const former = primary && isLost(loss, primary) ? taskName(loss.before, primary) : undefined;
  if (!loss.hasQuorum) {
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
        `if its tasks replicate their data, give it the label skep.volumes.replicated=true (${docsCommand("task-details the-minimum-of-ready-tasks")}); otherwise see ${docsCommand("data")}`,
      );
    const hasVolumes = writableVolumes(template).length > 0;
    const missing = hasVolumes ? missingEvidence(loss.before, service, loss.nodes) : undefined;
    if (missing !== undefined)
      return unchecked(
        "volume",
        `${keeps}, but they may lack the lost data: ${missing}`,
        `run three replicas, with a readiness check that passes only when a replica has caught up (${docsCommand("task-details the-minimum-of-ready-tasks")})`,
      );
    const Reason = `${keeps}, and needs ${minimum}${change}`;
    return { Verdict: "survives", Cause: former ? "primary" : "minimum", Reason };
  }
  if (unreplaced !== undefined && unreplaced.Cause !== "volume" && !isGlobal(service))
    return unchecked(
      "not-replaced",
      `${keeps}, and has no minimum that says if that is enough; ${unreplaced.Reason}`,
      `declare how many tasks it needs with x-min-available (${docsCommand("task-details the-minimum-of-ready-tasks")}), or ${unreplaced.Remedy ?? ""}`,
    );
  if (writableVolumes(template).length === 0 && former === undefined) return undefined;
  const majority = Math.floor((service.frame.Mode?.Replicated?.Replicas ?? left + 1) / 2) + 1;
  return unchecked(
    "no-minimum",
    `${keeps}, but nothing says that the lost data is replicated, or how many it needs${change}`,
    `if its tasks replicate their data, declare how many it needs, such as \`x-min-available: ${majority}\` for a majority (${docsCommand("task-details the-minimum-of-ready-tasks")}); otherwise see ${docsCommand("data")}`,
  );
}

function belowMinimum(
  { minimum, name, ready, service }: ServiceFacts,
  left: number,
  unreplaced: Observation,
): Observation {
  const replicas = service.frame.Mode?.Replicated?.Replicas ?? ready.length;
  if (replicas === 1) return unreplaced;
  const reason = `it keeps ${readyText(left)}, and needs ${minimum}`;
  if (ready.length < replicas)
    return staysDown(
      "minimum",
      `${reason}; it lacks ${replicas - ready.length} even now`,
      findCause(name),
    );
  return staysDown(
    "minimum",
    `${reason}; ${unreplaced.Reason}`,
    `run more than ${minimum} tasks on hosts that are not lost together, with max_replicas_per_node: 1 (${docsCommand("task-details the-minimum-of-ready-tasks")})`,
  );
}

function judgeJob(
  loss: SimulatedLoss,
  facts: ServiceFacts,
  lost: readonly LostTask[],
): Observation[] {
  const { name, service } = facts;
  if (isGlobal(service)) return [];
  const unreplaced = firstNotReplaced(loss, facts, lost);
  if (unreplaced !== undefined) return [unreplaced];
  if (lost.some(({ Outcome }) => Outcome === "recovers")) return [judgeReturn(loss, facts, lost)];
  if (!isScheduled(service.frame)) return [];
  const own = loss.copies.filter(
    ({ Role, Slot, Standby }) =>
      Role === "current" && Slot.startsWith(`${name}.`) && Standby?.State !== "current",
  );
  const reason = `its next run needs the lost volume ${someOf(own.map(({ Name }) => Name))}`;
  return own.length === 0 ? [] : [unchecked("volume", reason, `${ADD_STANDBY}; or ${KEEP_DATA}`)];
}

function firstNotReplaced(
  loss: SimulatedLoss,
  facts: ServiceFacts,
  lost: readonly LostTask[],
): Observation | undefined {
  return lost
    .map((task) => whyNotReplaced(loss, facts, task))
    .find((observation) => observation !== undefined);
}

/** @returns undefined if another node runs the task */
function whyNotReplaced(
  loss: SimulatedLoss,
  facts: ServiceFacts,
  task: LostTask,
): Observation | undefined {
  const { Name, Outcome, Reason = "" } = task;
  switch (Outcome) {
    case "moves":
    case "recovers": {
      const image = judgeImage(loss, facts.template, task);
      return image?.Verdict === "stays-down" ? image : undefined;
    }
    case "stays":
      return waitsForHost(loss, facts, task) ?? waitsForVolumes(loss, task);
    case "waits":
      return staysDown(
        "placement",
        `${Name} finds no node`,
        `add a host that fits, or relax its placement or reservations (${docsCommand("task-details placement")})`,
      );
    case "stops":
      return loss.hasQuorum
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

/** No recovery brings back a directory or an anonymous volume. */
function waitsForHost(
  { after }: SimulatedLoss,
  { service }: ServiceFacts,
  { From, Name }: LostTask,
): Observation | undefined {
  const tie = tieOfSlot(after, { service, slot: parseSlot(Name).slot }, service.revision);
  if (tie === undefined) return undefined;
  const lasting = tie.kind === "directory" ? SHARE_FILES : NAME_VOLUME;
  return staysDown(
    "volume",
    `${Name} waits for ${From}, which has its ${describeTie(tie)} (no backup)`,
    `${lasting}; ${adviseRelocation(after, tie)}`,
  );
}

function waitsForVolumes(
  { after, atMs, copies, hasQuorum }: SimulatedLoss,
  task: LostTask,
): Observation {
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
      `${ADD_STANDBY}; or ${KEEP_DATA}; or let it return from a backup with recover_after (${docsCommand("backups")})`,
    );
  const recovery = hasQuorum ? recoveryOf(after, key) : undefined;
  if (recovery?.kind !== "waits")
    return staysDown("volume", `${reason}; a recovery needs a quorum`, MORE_MANAGERS);
  if (own.some(({ Standby }) => Standby !== undefined))
    return staysDown(
      "volume",
      `${task.Name} waits for ${task.From}, because no standby would take over: ${recovery.reason}`,
      `let its volumes get a current standby; \`skep volume ls\` says what they lack (${docsCommand("standbys")})`,
    );
  return staysDown(
    "volume",
    `${reason}; its recovery would fail: ${recovery.reason}`,
    `meet the conditions of a recovery (${docsCommand("backup-details automatic-recovery")})`,
  );
}

function isLost({ nodes }: SimulatedLoss, { nodeId }: Task): boolean {
  return nodes.some(({ id }) => id === nodeId);
}

function readyText(count: number): string {
  return `${count} ready ${count === 1 ? "task" : "tasks"}`;
}
