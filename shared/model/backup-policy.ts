/**
 * When and how a volume is backed up. The settings are labels of a service that mounts it,
 * `skep.backup.VOLUME.SETTING`, which Docker's clients keep and whose change replaces no task.
 */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import { PRESETS } from "./backup-presets.js";
import type { Cron } from "./cron.js";
import { givenText, type Labels, valueProblem, VOLUME } from "./settings/setting.js";
import { BACKUP } from "./settings/table/backup.js";

const PREFIX = BACKUP.labelPrefix.replace(VOLUME, "");

/** The texts of one volume's labels, by the names of the settings. */
export type BackupSettings = Readonly<Record<string, string>>;

export const DEFAULT_BACKUP_TIMEOUT_MS = BACKUP.read({}).timeout;

export interface BackupPolicy {
  /** When backups are taken. If it is absent, they are taken only on request. */
  readonly schedule?: Cron;
  /** Flags of `restic forget`; empty: all backups are kept. */
  readonly keep: readonly string[];
  /** Shell commands that write a consistent copy to their output, and read one from their input. */
  readonly dump?: string;
  readonly load?: string;
  /** The tasks of the service replicate the data among their volumes. */
  readonly replicated?: boolean;
  /** The services are stopped for a backup, for at most this time. */
  readonly stopMs?: number;
  /** A shell command that tests a restored copy. */
  readonly check?: string;
  readonly verify?: Cron;
  /** docs/design/archive.md has the arguments of the command. `secret` is the target of a secret of the service. */
  readonly archive?: { readonly command: string; readonly secret: string };
  /** Once the volume's node has been down for this time, its last backup is restored on another. */
  readonly recoverAfterMs?: number;
  readonly timeoutMs: number;
}

export function backupLabel(volume: string, setting: string): string {
  return `${PREFIX}${volume}.${setting}`;
}

const grouped = new WeakMap<Labels, ReadonlyMap<string, BackupSettings>>();
const NO_LABELS: Labels = {};

/** The settings by volume, unchecked. Callers ask once for each volume, so the result is cached. */
export function backupSettingsOf(labels = NO_LABELS): ReadonlyMap<string, BackupSettings> {
  const known = grouped.get(labels);
  if (known !== undefined) return known;
  const volumes = new Map<string, Record<string, string>>();
  for (const [key, value] of Object.entries(labels)) {
    if (!key.startsWith(PREFIX)) continue;
    const dot = key.lastIndexOf(".");
    const volume = key.slice(PREFIX.length, dot);
    const settings = volumes.get(volume) ?? {};
    settings[key.slice(dot + 1)] = value;
    volumes.set(volume, settings);
  }
  grouped.set(labels, volumes);
  return volumes;
}

/**
 * Returns the volume's policy, if it has one. Invalid labels, which an earlier release may have
 * stored, count as no policy.
 */
export function backupPolicyOf(
  labels: Labels | undefined,
  volume: string,
): BackupPolicy | undefined {
  const settings = backupSettingsOf(labels).get(volume);
  try {
    return settings && parseBackupPolicy(settings);
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}

/** An empty setting counts as absent. @throws InvalidArgumentError */
export function parseBackupPolicy(settings: BackupSettings): BackupPolicy {
  const labels: Record<string, string> = {};
  for (const [name, text] of Object.entries(settings)) {
    const setting = BACKUP.settings.find((known) => known.name === name);
    if (setting === undefined) refuse(`there is no setting "${name}"`);
    const problem = valueProblem(setting, text);
    if (problem !== undefined) refuse(`${name}: ${problem}`);
    labels[setting.label] = text;
  }
  const { preset: _, ...values } = BACKUP.read(withPreset(labels));
  const {
    archive: command,
    archive_secret: secret,
    recover_after: recoverAfterMs,
    schedule,
    stop = 0,
    timeout,
    timezone,
    verify,
    ...others
  } = values;
  const { dump, load, replicated = false } = others;
  if (replicated && stop > 0)
    refuse("replicated data is dumped while its members run, so it cannot be used with stop");
  if (replicated && recoverAfterMs !== undefined)
    refuse(
      "a lost member of replicated data is refilled by the others, so it cannot be used with recover_after",
    );
  if (replicated && dump === undefined)
    refuse(
      "replicated needs dump and load, because the files of one member cannot restore the others",
    );
  if (dump !== undefined && load === undefined)
    refuse("dump needs load, the command that reads the dump from its input in a restore");
  if (dump !== undefined && stop > 0)
    refuse("dump needs a running task, so it cannot be used with stop");
  if ((command === undefined) !== (secret === undefined))
    refuse("archive and archive_secret need each other");
  if (command !== undefined && !replicated) refuse("archive is only for replicated data");
  const zone = timezone !== undefined && { timeZone: timezone };
  return {
    ...others,
    ...(schedule !== undefined && { schedule: { expression: schedule, ...zone } }),
    ...(stop > 0 && { stopMs: stop }),
    ...(verify !== undefined && { verify: { expression: verify, ...zone } }),
    ...(recoverAfterMs !== undefined && { recoverAfterMs }),
    ...(command !== undefined && secret !== undefined && { archive: { command, secret } }),
    timeoutMs: timeout,
  };
}

/** Fills in the settings of the preset. The policy's own settings take precedence. */
function withPreset(labels: Labels): Labels {
  const { dump, load, preset, replicated = false, stop = 0 } = BACKUP.read(labels);
  if (preset === undefined) return labels;
  if (stop > 0) refuse("a preset dumps the running database, so it cannot be used with stop");
  if (replicated) refuse("a preset is for a single server: give replicated data its dump and load");
  if ((dump === undefined) !== (load === undefined))
    refuse("the dump and the load of a preset belong together: replace both, or neither");
  const texts: Labels = PRESETS[preset];
  const completed = { ...labels };
  for (const setting of BACKUP.settings) {
    const text = givenText(setting, labels[setting.label]) ?? texts[setting.name];
    if (text !== undefined) completed[setting.label] = text;
  }
  return completed;
}

function refuse(problem: string): never {
  throw new InvalidArgumentError(problem);
}
