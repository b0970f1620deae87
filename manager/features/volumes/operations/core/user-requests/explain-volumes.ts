/** What the records of its volumes mean for a service, above all while their node is down. */
import { formatDuration } from "../../../../../../shared/core/format-duration.js";
import { docsCommand } from "../../../../../../shared/model/docs-command.js";
import { isDown } from "../../../../../../shared/model/node.js";
import { operationNoun } from "../../../../../../shared/model/operation-noun.js";
import type { Service } from "../../../../../../shared/model/service.js";
import { standbyTrouble } from "../../../../../../shared/model/standby/standby-words.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { slotKey } from "../../../../../orchestration/orchestrator/core/slot.js";
import {
  findDistributed,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  tasksOfVolume,
  volumesOfSlot,
} from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { declaredSources } from "../../../../../scheduling/volumes/core/model/distributed.js";
import { nounOf } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import {
  currentNode,
  isReplica,
} from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf } from "../copies.js";
import { recoveryOf } from "../replace/recovery-outlook.js";
import { showStandby } from "../standbys/show-standby.js";

export function explainVolumes(view: StoreView, service: Service, atMs: number): string[] {
  const slots = new Set(view.tasksOfService(service.id).map(slotKey));
  const volumes = new Set(
    [...slots].flatMap((slot) => volumesOfSlot(view, service, slot, service.revision)),
  );
  const distributed = [...declaredSources(service).keys()]
    .map((key) => findDistributed(view, key)?.volume)
    .filter((volume) => volume !== undefined);
  return [...volumes, ...distributed].flatMap((volume) => explainVolume(view, volume, atMs));
}

function explainVolume(view: StoreView, volume: Volume, atMs: number): string[] {
  const { backups, copies, key } = volume;
  const running = operationOf(view, key);
  if (running !== undefined)
    return [`a ${nounOf(running)} of volume "${key}" is running: ${running.step}`];
  const lines: string[] = [];
  const [last] = backups.history;
  if (last?.result === "failed")
    lines.push(
      `the last ${operationNoun(last.operation)} of volume "${key}" failed: ${last.message}`,
    );
  const hosts = new Set(
    copies
      .filter(({ role, snapshot }) => role === "kept" && snapshot === undefined)
      .map(({ hostname }) => hostname),
  );
  if (hosts.size > 0)
    lines.push(
      `volume "${key}" has kept copies on ${[...hosts].join(", ")}: see \`skep volume ls\``,
    );
  if (homeOf(view, volume) === undefined) return [...lines, ...describeLoss(view, volume, atMs)];
  const standby = showStandby(view, volume);
  const trouble = standby && standbyTrouble(standby);
  return trouble === undefined ? lines : [...lines, `volume "${key}" ${trouble}`];
}

function describeLoss(view: StoreView, volume: Volume, atMs: number): string[] {
  const { backups, key, standby } = volume;
  const recovery = standby && recoveryOf(view, key, atMs);
  if (recovery?.kind === "switches") return [`volume "${key}" is about to start from its standby`];
  if (recovery?.kind === "waits" && backups.lastGoodMs === undefined)
    return [`volume "${key}" is not recovered: ${recovery.reason}`];
  return describeLastBackup(view, volume, atMs);
}

function describeLastBackup(view: StoreView, volume: Volume, atMs: number): string[] {
  const { backups, key, memberOf, policy } = volume;
  if ((memberOf ?? policy?.distributed) !== undefined) return [];
  if (backups.lastGoodMs === undefined) return describeNoBackup(view, volume);
  const age = `the last backup of volume "${key}" is ${formatDuration(Math.max(0, atMs - backups.lastGoodMs))} old`;
  const command = `\`skep backup restore ${key}\``;
  const recovery = recoveryOf(view, key, atMs);
  if (recovery.kind === "recovers")
    return [
      `${age}; it is restored on another node once its own has been down for ${formatDuration(recovery.afterMs)}, or now with ${command}`,
    ];
  return [
    ...(recovery.kind === "waits" && recovery.isWanted
      ? [`volume "${key}" is not recovered: ${recovery.reason}`]
      : []),
    `${age}; to start from it on another node, and give up what was written since: ${command}`,
  ];
}

function describeNoBackup(view: StoreView, volume: Volume): string[] {
  const fact = `volume "${volume.key}" has no backup`;
  const isAwaited =
    isDown(currentNode(view, volume)) &&
    tasksOfVolume(view, volume).some(({ desired }) => shouldRun(desired));
  if (!isAwaited || isReplica(view, volume)) return volume.policy ? [fact] : [];
  const page = docsCommand("volume-details when-the-node-is-not-available");
  return [
    `${fact}; if its node does not return, see ${page}. With \`x-standby: true\`, a volume outlasts its node`,
  ];
}
