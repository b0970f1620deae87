/** Which slots have used which directories of this host. After a restore of the state, only the hosts know that. */
import { compareText } from "../../../shared/core/compare-text.js";
import type { DirectoryUse, NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import { ONE_OFF_LABEL } from "../../../shared/model/one-off.js";
import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import {
  canReachNetwork,
  isLinkedToDisk,
  isOnNetwork,
  unsharedDirectories,
} from "../../../shared/model/volumes/host-directories.js";
import type { Assignment } from "./apply-assignments.js";

/** The node's description must fit into a command, and users choose the paths. */
export const USES_BYTES_MAX = 128 * 1_024;
/** An upper bound, so that whether a use fits does not depend on what `withTarget` finds. */
const OTHER_FIELDS_BYTES = 144;
/** For each unit of a string. */
const UTF8_BYTES_MAX = 3;

/** Only the managers know whether a stack's service without the label stays, so it is reported too. */
export function usesOf(
  { task, template }: Assignment,
  epoch: number,
  host: NodeDescription | undefined,
): DirectoryUse[] {
  if (template === undefined || task.slot === 0) return [];
  const labels = template.serviceLabels;
  const original = labels[ONE_OFF_LABEL];
  const directories = unsharedDirectories(template.template, labels);
  if (directories.length === 0 || isBackupHelper({ Labels: labels })) return [];
  const { stay } = DIRECTORIES.read(labels);
  if (!(stay ?? (STACK_LABEL in labels || original !== undefined))) return [];
  return directories.map(({ isWritten, path }) => ({
    Slot: original === undefined ? `${template.serviceName}.${task.slot}` : `${original}.1`,
    Path: path,
    UsedAt: new Date(task.createdAtMs).toISOString(),
    Epoch: epoch,
    ...(isWritten && { Written: true }),
    ...(stay === true && { Stays: true }),
    ...(original !== undefined && { OneOff: true }),
    ...(isOnNetwork(mountsOf(host), path) && { OnNetwork: true }),
  }));
}

/**
 * Corrects a use that is on a network file system according to its path.
 * @param target the path without symbolic links; if it is undefined, the last finding stands
 */
export function withTarget(
  use: DirectoryUse,
  target: string | undefined,
  host: NodeDescription | undefined,
): DirectoryUse {
  const { OnNetwork: _onNetwork, ...local } = use;
  const isLinked =
    target === undefined
      ? isLinkedToDisk(host, use.Path)
      : target !== use.Path && !canReachNetwork(mountsOf(host), target);
  return isLinked ? { ...local, LinkedToDisk: true } : use;
}

function mountsOf(host: NodeDescription | undefined): NodeDescription {
  return { NetworkMounts: host?.NetworkMounts ?? {} };
}

/**
 * Keeps the last use of each path by each slot. Beyond the limit, the oldest uses are forgotten.
 * @returns `known` itself if nothing changes
 */
export function withUses(
  known: readonly DirectoryUse[],
  uses: readonly DirectoryUse[],
): readonly DirectoryUse[] {
  const added = uses.filter((use) =>
    known.every((other) => !isSame(use, other) || compareText(other.UsedAt, use.UsedAt) < 0),
  );
  if (added.length === 0) return known;
  const others = known.filter((other) => !added.some((use) => isSame(use, other)));
  const sizeOf = ({ Path, Slot }: DirectoryUse): number =>
    OTHER_FIELDS_BYTES + UTF8_BYTES_MAX * JSON.stringify([Path, Slot]).length;
  let bytes = 0;
  const kept = [...added, ...others]
    .sort((a, b) => compareText(b.UsedAt, a.UsedAt))
    .filter((use) => (bytes += sizeOf(use)) <= USES_BYTES_MAX);
  return added.some((use) => kept.includes(use)) ? kept : known;
}

function isSame(a: DirectoryUse, b: DirectoryUse): boolean {
  return a.Slot === b.Slot && a.Path === b.Path && a.OneOff === b.OneOff;
}
