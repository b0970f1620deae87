/** Decides what each volume of a group gets in a restore, a move or a revert. */
import { onlyOne } from "../../../../../../shared/core/choose.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { isDown, nodeAvailability, nodeHostname } from "../../../../../../shared/model/node.js";
import { isHeldBack } from "../../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { VolumeCopy } from "../../../../../../shared/records/volume.js";
import type { LocalRevert, Move } from "../../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { taskName } from "../../../../../orchestration/explain/core/task-name.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import { nodeOfCopy } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { canSendRounds } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { tasksOfVolume } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { scratchName } from "../../../../../scheduling/volumes/core/model/copy-names.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import {
  canRestore,
  checkNotOutdated,
  hasOptions,
  homeOf,
  liveNodeOf,
  requireHome,
  volumeOf,
} from "../copies.js";
import { firstKey, type Intent, orderRefusal, refuse } from "../nodes/choose-node.js";
import type { Source } from "./parts.js";
import { standbyToStart } from "./start-standby.js";

/**
 * Adds the rest of the group to the volumes that get a backup or a kept copy. These others stay if they
 * are on the node, and are otherwise moved along.
 * @throws FailedPreconditionError
 */
export function withRestOfGroup(
  view: StoreView,
  intent: Intent,
  chosen: readonly Source[],
): readonly Source[] {
  const sources: Source[] = [];
  const usesRounds = intent.operation === "move" && canSendRounds(view, intent);
  for (const key of intent.volumes) {
    const volume = volumeOf(view, key);
    const own = chosen.find((source) => source.key === key);
    const isNeeded =
      intent.operation === "move" && (volume.copies.length > 0 || key === firstKey(intent));
    const home = isNeeded ? requireHome(view, volume) : homeOf(view, volume);
    if (own === undefined && (home === undefined || home.id === intent.nodeId)) continue;
    if (own === undefined) checkNotOutdated(view, volume);
    // A copy that has the volume's name already is chosen as it is.
    if (own?.kept?.name !== volume.name && hasOptions(view, volume))
      fail(describeOptions(key, own));
    refuse(home && orderRefusal(home));
    sources.push(own ?? { key, ...(usesRounds && { via: "rounds" }) });
  }
  return sources;
}

export function describeOptions(key: string, source?: Source): string {
  const options = `volume ${key} has options of its driver, such as a device`;
  return source?.snapshot
    ? `${options}, which a restore would lose: restore its files with restic itself`
    : `${options}, which a copy would lose: it stays as it is`;
}

interface RevertSources {
  readonly nodeId: NodeId;
  readonly sources: readonly Source[];
}

/** @throws FailedPreconditionError */
export function revertSources(
  view: StoreView,
  intent: Intent & Pick<LocalRevert, "copy" | "fromStandby">,
): RevertSources {
  if (intent.fromStandby !== true) return keptSources(view, intent);
  const { node, sources } = standbyToStart(view, firstKey(intent));
  return { nodeId: node.id, sources: sources.filter(({ key }) => intent.volumes.includes(key)) };
}

/** The copy that a revert names comes first, and then those that were replaced with it. @throws FailedPreconditionError */
function keptSources(view: StoreView, intent: Intent & Pick<LocalRevert, "copy">): RevertSources {
  const { copy: wanted, nodeId } = intent;
  const key = firstKey(intent);
  const current = currentCopy(volumeOf(view, key));
  if (current !== undefined && current.id === wanted && mayBeOutdated(view, volumeOf(view, key)))
    return currentSources(view, intent);
  const keptOn = (volumeKey: string, id: NodeId | undefined): VolumeCopy[] =>
    volumeOf(view, volumeKey).copies.filter(
      (copy) => copy.role === "kept" && (id === undefined || nodeOfCopy(view, copy)?.id === id),
    );
  const [kept, next] = keptOn(key, nodeId)
    .filter(({ id, name, renameTo, snapshot }) =>
      wanted === undefined ? snapshot === undefined : [id, name, renameTo].includes(wanted),
    )
    .sort((a, b) => (b.replacedAtMs ?? 0) - (a.replacedAtMs ?? 0));
  if (kept === undefined) {
    const which = `${wanted === undefined ? "" : ` ${wanted}`}${nodeId === undefined ? "" : " on that node"}`;
    fail(`volume ${key} has no kept copy${which}: see \`skep volume ls\``);
  }
  if (next !== undefined && next.replacedAtMs === kept.replacedAtMs)
    fail(
      `volume ${key} has several kept copies: choose one of \`skep volume ls\` by its name, or with --copy`,
    );
  const node =
    liveNodeOf(view, kept) ??
    fail(`the copy ${kept.name} is on node ${kept.hostname}, which is down or no longer has it`);
  const sources: Source[] = [{ key, kept }];
  for (const otherKey of intent.volumes.filter((candidate) => candidate !== key)) {
    // Copies that were never current belong together only where they fill a gap.
    if (kept.replacedAtMs === undefined && homeOf(view, volumeOf(view, otherKey))) continue;
    const replacedTogether = keptOn(otherKey, node.id).filter(
      (copy) => copy.replacedAtMs === kept.replacedAtMs && liveNodeOf(view, copy),
    );
    const copy = onlyOne(replacedTogether);
    if (copy !== undefined) sources.push({ key: otherKey, kept: copy });
  }
  return { nodeId: node.id, sources };
}

/** A user chooses the current copies of the group, although a node of the restored state may have newer ones. */
function currentSources(view: StoreView, intent: Intent): RevertSources {
  const first = firstKey(intent);
  const { id: nodeId } = requireHome(view, volumeOf(view, first));
  const sources: Source[] = [];
  for (const key of new Set([first, ...intent.volumes])) {
    const volume = volumeOf(view, key);
    const kept = currentCopy(volume);
    if (kept !== undefined && homeOf(view, volume)?.id === nodeId) sources.push({ key, kept });
  }
  return { nodeId, sources };
}

/** A restored state keeps scratch copies, and does not know how far they had come. */
export function unfinishedWarnings(view: StoreView, sources: readonly Source[]): string[] {
  const warnings: string[] = [];
  for (const { kept, key } of sources) {
    if (kept === undefined || kept.replacedAtMs !== undefined) continue;
    if (kept.name === scratchName(volumeOf(view, key).name, kept.id))
      warnings.push(
        `the copy ${kept.name} is left from an interrupted operation, and may be incomplete`,
      );
  }
  return warnings;
}

interface LostVolume {
  /** Whether the services will wait for the volume. Otherwise it starts empty. */
  readonly isAwaited: boolean;
  readonly warning: string;
}

/** Finds the volumes of the group that get nothing, and whose node is down or was removed. */
export function lostVolumes(
  view: StoreView,
  intent: Intent,
  provided: readonly Pick<Source, "key">[],
): LostVolume[] {
  const lost: LostVolume[] = [];
  for (const key of intent.volumes) {
    const volume = volumeOf(view, key);
    const copy = currentCopy(volume);
    if (copy === undefined || provided.some((source) => source.key === key)) continue;
    const { hostname } = copy;
    const node = nodeOfCopy(view, copy);
    if (isDown(node)) {
      const demotion = view.node(copy.nodeId)?.manager
        ? `, after \`skep node demote ${hostname}\``
        : "";
      const way = canRestore(volume)
        ? `restore it with \`skep backup restore ${key}\``
        : `it has no backup, and \`skep node rm --force ${hostname}\` lets it start empty${demotion}`;
      const warning = `the services also need the volume ${key} of node ${hostname}, which is down: ${way}`;
      lost.push({ isAwaited: true, warning });
    } else if (node === undefined && !canRestore(volume)) {
      const warning = `the services also need the volume ${key}, whose node ${hostname} was removed: no backup of it is known, and without one it starts empty`;
      lost.push({ isAwaited: false, warning });
    }
  }
  return lost;
}

/**
 * A move in rounds needs no consent, because its stop is short whatever the size.
 * @throws FailedPreconditionError a move would stop tasks, and may not
 */
export function checkMayStop(
  view: StoreView,
  move: Pick<Move, "mayStop" | "nodeId" | "parts" | "volumes">,
  moved: readonly Pick<Source, "key">[],
): void {
  if (move.mayStop === true || canSendRounds(view, move)) return;
  for (const { key } of moved) {
    const volume = volumeOf(view, key);
    const home = requireHome(view, volume);
    const tasks = tasksOfVolume(view, volume).filter(
      (task) => shouldRun(task.desired) && !isHeldBack(task),
    );
    if (tasks.length > 0 && nodeAvailability(home) !== "drain")
      fail(
        `volume ${key} on ${nodeHostname(home)} is in use by ${tasks.map((task) => taskName(view, task)).join(", ")}: stop it first, or add --stop to stop its service until the volume is moved`,
      );
  }
}
