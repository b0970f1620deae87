/** Checks the backup policies in the labels of a service, in the state after a client's change. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../../shared/errors/cluster-error.js";
import {
  ARCHIVES_FORMAT,
  BACKUP_HELPER_LABEL,
  BACKUPS_FORMAT,
  isBackupHelper,
  isRestoredCopy,
  isVolumeName,
  NO_REPOSITORY,
} from "../../../../../shared/model/backup.js";
import {
  backupPolicyOf,
  type BackupSettings,
  backupSettingsOf,
  parseBackupPolicy,
} from "../../../../../shared/model/backup-policy.js";
import { PRESETS_FORMAT } from "../../../../../shared/model/backup-presets.js";
import { operationNoun } from "../../../../../shared/model/operation-noun.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { givenText } from "../../../../../shared/model/settings/setting.js";
import { BACKUP } from "../../../../../shared/model/settings/table/backup.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { volumesStay } from "../../../../../shared/model/volumes/local-volumes.js";
import { WARNINGS_MAX } from "../../../../../shared/settings/core/check-labels.js";
import {
  operationOf,
  repositoryFacts,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { sourcesOf } from "../../../../scheduling/volumes/core/model/mounts.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import { distributedProblem } from "./check-distributed.js";

/** Each policy is compared with those of all other services, and is a record of the state. */
const POLICIES_MAX = 256;
/** These placeholders are allowed. With others, such as labels, an operator could direct an administrator's policy at another volume. */
const PLACEHOLDERS = /\{\{ ?\.(?:Task\.Slot|Service\.Name|Node\.(?:ID|Hostname)) ?\}\}/g;

/** @throws InvalidArgumentError, FailedPreconditionError */
export function checkBackupPolicies(view: StoreView, service: Service, before?: Service): void {
  if (before !== undefined && isRestoredCopy(before.frame))
    throw new FailedPreconditionError(
      `service ${serviceName(before.frame)} is a restored copy, which a change would start empty: it can only be removed`,
    );
  const key = service.frame.Labels?.[BACKUP_HELPER_LABEL];
  const busy = key === undefined ? undefined : operationOf(view, key);
  if (busy !== undefined)
    throw new FailedPreconditionError(
      `service ${serviceName(service.frame)} belongs to the ${operationNoun(busy.operation)} of ${busy.volumes.join(", ")}, and cannot be changed: try again when that has ended`,
    );
  if (isBackupHelper(service.frame))
    throw new InvalidArgumentError(
      `the label ${BACKUP_HELPER_LABEL} marks the services that Skep creates for backups; a policy has labels such as ${BACKUP_HELPER_LABEL}.VOLUME.schedule`,
    );
  const policies = backupSettingsOf(service.frame.Labels);
  if (policies.size === 0) return;
  if (policies.size > Math.max(POLICIES_MAX, backupSettingsOf(before?.frame.Labels).size))
    throw new InvalidArgumentError(
      `a service can have backup policies for ${POLICIES_MAX} volumes, not ${policies.size}`,
    );
  const mounted = new Set(sourcesOf(view, service));
  for (const [volume, settings] of policies) {
    try {
      const isNew = !backupSettingsOf(before?.frame.Labels).has(volume);
      checkPolicy(view, service, { volume, settings, isLocal: mounted.has(volume), isNew });
    } catch (cause) {
      if (!(cause instanceof InvalidArgumentError)) throw cause;
      throw new InvalidArgumentError(`invalid backup of volume "${volume}": ${cause.message}`, {
        cause,
      });
    }
  }
  checkReadableByManagers(view, BACKUPS_FORMAT);
}

interface SentPolicy {
  readonly volume: string;
  readonly settings: BackupSettings;
  readonly isLocal: boolean;
  readonly isNew: boolean;
}

function checkPolicy(
  view: StoreView,
  service: Service,
  { isLocal, isNew, settings, volume }: SentPolicy,
): void {
  const refuse = (problem: string): never => {
    throw new InvalidArgumentError(problem);
  };
  if (volume === "") refuse(`the labels have the form ${BACKUP_HELPER_LABEL}.VOLUME.SETTING`);
  if (!isVolumeName(volume.replaceAll(PLACEHOLDERS, "x")))
    refuse(
      "a volume with backups needs a plain name, with no placeholders but .Task.Slot, .Service.Name, .Node.ID and .Node.Hostname",
    );
  const { archive, check, load, recoverAfterMs, replicated } = parseBackupPolicy(settings);
  if (archive !== undefined) checkReadableByManagers(view, ARCHIVES_FORMAT);
  if (settings["preset"] !== undefined) checkReadableByManagers(view, PRESETS_FORMAT);
  if (!isLocal || replicated === true) {
    const problem = distributedProblem(view, service, volume);
    if (problem !== undefined) refuse(problem);
    checkReadableByManagers(view, RECORDS_FORMAT);
  }
  const hasCommands = load !== undefined || check !== undefined;
  if (hasCommands && (isJob(service.frame) || isScheduled(service.frame)))
    refuse(
      "dump, load and check run in the container of a service that keeps running, and this is a job",
    );
  const { Global, GlobalJob } = service.frame.Mode ?? {};
  const isGlobal = Global !== undefined || GlobalJob !== undefined;
  const canMove = !isGlobal && !volume.includes(".Node.");
  if (recoverAfterMs !== undefined && !(canMove && volumesStay(service.frame.Labels)))
    refuse(
      "recover_after needs a replicated service that stays with its volume, and a name that is the same on every node",
    );
  // Services that share a policy can only change it one after the other.
  const conflicting = isNew ? serviceWithOtherPolicy(view, service, volume) : undefined;
  if (conflicting !== undefined)
    refuse(
      `service ${conflicting} has its policy already; give both the same settings, or remove it there first`,
    );
}

/** The name of a service that has another policy for the volume. */
function serviceWithOtherPolicy(
  view: StoreView,
  service: Service,
  volume: string,
): string | undefined {
  if (volume.includes(".Service.Name")) return undefined;
  const own = canonicalText(backupSettingsOf(service.frame.Labels).get(volume));
  const conflicting = view.services().find(({ frame }) => {
    const other = backupSettingsOf(frame.Labels).get(volume);
    return (
      other !== undefined &&
      canonicalText(other) !== own &&
      backupPolicyOf(frame.Labels, volume) !== undefined
    );
  });
  return conflicting && serviceName(conflicting.frame);
}

export const NO_BACKUPS_WARNING = `no backups are taken: ${NO_REPOSITORY}.`;

export function backupWarnings(view: StoreView, service: Service): string[] {
  const volumes = [...backupSettingsOf(service.frame.Labels).keys()];
  if (volumes.length === 0) return [];
  const warnings: string[] = [];
  if (repositoryFacts(view).settings === undefined) warnings.push(NO_BACKUPS_WARNING);
  warnings.push(...conflictWarnings(view, service, volumes).slice(0, WARNINGS_MAX));
  for (const name of volumesThatPreventRecovery(view, service).slice(0, WARNINGS_MAX))
    warnings.push(
      `it cannot start on another node by itself, because volume "${name}" has no recover_after.`,
    );
  return warnings;
}

function conflictWarnings(view: StoreView, service: Service, volumes: readonly string[]): string[] {
  const warnings: string[] = [];
  for (const name of volumes) {
    const conflicting = serviceWithOtherPolicy(view, service, name);
    if (conflicting === undefined) continue;
    warnings.push(
      `service ${conflicting} has another backup policy for volume "${name}", and only that of the service in \`skep backup ls\` applies.`,
    );
  }
  return warnings;
}

/** The service's volumes that no policy recovers. They matter only if the service asks for any recovery. */
function volumesThatPreventRecovery(view: StoreView, service: Service): string[] {
  if (recoveredVolumes(service).length === 0) return [];
  const recovered = new Set(view.services().flatMap(recoveredVolumes));
  return sourcesOf(view, service).filter((name) => !recovered.has(name));
}

/** The volumes with `recover_after`. This parses no policy, because the number of policies has not been checked yet. */
function recoveredVolumes({ frame }: Service): string[] {
  const setting = BACKUP.rows.recover_after;
  return [...backupSettingsOf(frame.Labels)]
    .filter(([, settings]) => givenText(setting, settings[setting.name]) !== undefined)
    .map(([volume]) => volume);
}
