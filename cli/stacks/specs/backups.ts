/** `x-backup` of a volume, as labels of one service that mounts it. */
import {
  backupLabel,
  type BackupSettings,
  parseBackupPolicy,
} from "../../../shared/model/backup-policy.js";
import { BACKUP } from "../../../shared/model/settings/table/backup.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { SettingValues } from "../schema/settings.js";
import { objectName } from "./file-objects.js";
import { settingTexts } from "./settings.js";

/**
 * Chooses the service whose labels hold the backup policy of a volume.
 * @returns undefined if the volume has no policy, or if no deployed service mounts it
 * @throws InvalidArgumentError
 */
export function serviceOfBackup(model: ComposeFile, volume: string): string | undefined {
  const backup = model.volumes?.get(volume)?.["x-backup"];
  if (backup === undefined) return undefined;
  const service = backup["service"]?.toString();
  const { check, load } = parseBackupPolicy(settingsOf(backup));
  const users = [...(model.services ?? [])]
    .filter(([, { volumes = [] }]) =>
      volumes.some(({ source, type = "volume" }) => type === "volume" && source === volume),
    )
    .map(([name]) => name)
    .sort();
  if (service !== undefined && users.length > 0 && !users.includes(service))
    throw new ComposeFileError(
      `${service} does not mount the volume; ${users.join(", ")} does`,
      "service",
    );
  if (service === undefined && users.length > 1 && (load ?? check) !== undefined)
    throw new ComposeFileError(
      `${users.join(" and ")} mount the volume: name the one that runs the commands with "service"`,
    );
  return service ?? users[0];
}

/** @param owners maps each volume to the service whose labels hold its policy */
export function backupLabels(
  stack: string,
  service: string,
  model: ComposeFile,
  owners: ReadonlyMap<string, string | undefined>,
): Record<string, string> {
  const labels: Record<string, string> = {};
  for (const [key, { "x-backup": backup = {} }] of model.volumes ?? []) {
    if (owners.get(key) !== service) continue;
    const settings = settingsOf(backup);
    const name = objectName(stack, key, model.volumes);
    for (const [setting, value] of Object.entries(settings))
      labels[backupLabel(name, setting)] = value;
  }
  return labels;
}

function settingsOf(backup: SettingValues): BackupSettings {
  return Object.fromEntries(settingTexts(BACKUP, backup).map(([{ name }, text]) => [name, text]));
}
