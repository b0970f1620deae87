/** Warnings about volumes that a command for backups leaves out, or does not know. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { REPLICATED_SUFFIX, volumeNameOf } from "../../../shared/model/volumes/volume-key.js";
import type { CommandContext } from "../../context.js";
import { unless } from "../../optional-answer.js";
import { printWarnings } from "./follow.js";

/** A Compose file calls the volume `shop_data` just `data`. */
export function warnOfShortNames(
  context: CommandContext,
  given: readonly string[],
  known: readonly BackupStatus[],
): void {
  for (const name of given) {
    const meant = fullNamesOf(name, known);
    if (meant.length > 0)
      printWarnings(context, [
        `no backups of ${name} are known: did you mean ${meant.join(" or ")}?`,
      ]);
  }
}

/**
 * An unknown name gets only a warning, because the repository may have backups that the managers
 * have not listed.
 */
export function warnOfUnknownNames(
  context: CommandContext,
  given: readonly string[],
  known: readonly BackupStatus[],
): void {
  warnOfShortNames(context, given, known);
  const names = [CLUSTER_BACKUP, ...namesWithBackups(known)];
  const warnings = given
    .filter((key) => !names.includes(volumeName(key)) && fullNamesOf(key, known).length === 0)
    .map(
      (key) =>
        `no backups of ${key} are known, so this fails unless the repository has some: see \`skep backup ls\``,
    );
  printWarnings(context, warnings);
}

function fullNamesOf(name: string, known: readonly BackupStatus[]): string[] {
  const names = namesWithBackups(known);
  return names.includes(name) ? [] : names.filter((full) => full.endsWith(`_${name}`));
}

function namesWithBackups(known: readonly BackupStatus[]): string[] {
  const withBackups = known.filter(({ HasPolicy, Snapshots }) => HasPolicy || Snapshots.length > 0);
  return [...new Set(withBackups.map(({ Name }) => volumeName(Name)))];
}

function volumeName(key: string): string {
  return key === CLUSTER_BACKUP ? key : volumeNameOf(key);
}

/**
 * Replicated volumes are left out, as in `skep status`. Some, such as those of the database's etcd, must not be restored.
 * @param keys the keys of the volumes that have a policy
 */
export async function warnOfLeftOut(
  context: CommandContext,
  keys: readonly string[],
): Promise<void> {
  const copies = (await unless("failed", context.client.request("GET /skep/v1/volumes"))) ?? [];
  const left = copies
    .filter(({ Role = "current", Slot }) => Role === "current" && Slot !== "")
    .filter(({ Replicated }) => Replicated !== true)
    .filter(
      ({ Name, Key = Name }) => !keys.includes(Key) && !keys.includes(Name + REPLICATED_SUFFIX),
    )
    .map(({ Name }) => Name);
  if (left.length === 0) return;
  printWarnings(context, [
    `these volumes have no policy, and are not backed up: ${[...new Set(left)].join(", ")}. ` +
      'If one needs backups, give it x-backup: { schedule: "@daily" } in the Compose file',
  ]);
}
