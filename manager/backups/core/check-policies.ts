/** Checks the backup policies in the labels of a service, in the state after a client's change. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import {
  BACKUP_HELPER_LABEL,
  BACKUPS_FORMAT,
  isBackupHelper,
  isVolumeName,
  NO_REPOSITORY,
} from "../../../shared/model/backup.js";
import {
  backupPolicyOf,
  type BackupSettings,
  backupSettingsOf,
  parseBackupPolicy,
} from "../../../shared/model/backup-policy.js";
import { hasOneCopy, localVolumes } from "../../../shared/model/local-volumes.js";
import { isScheduled } from "../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../shared/model/service.js";
import { WARNINGS_MAX } from "../../../shared/model/settings/check-labels.js";
import { givenText } from "../../../shared/model/settings/setting.js";
import { BACKUP } from "../../../shared/model/settings/table/backup.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { operationOf, repositoryFacts } from "../../volumes/core/read-volumes.js";

/** Each policy is compared with those of all other services, and is a record of the state. */
const POLICIES_MAX = 256;

/** @throws InvalidArgumentError, FailedPreconditionError */
export function checkBackupPolicies(view: StoreView, service: Service, before?: Service): void {
  const key = service.frame.Labels?.[BACKUP_HELPER_LABEL];
  const busy = key === undefined ? undefined : operationOf(view, key);
  if (busy !== undefined)
    throw new FailedPreconditionError(
      `service ${serviceName(service.frame)} belongs to the ${busy.operation} of ${busy.volumes.join(", ")}, and cannot be changed: try again when that has ended`,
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
  const mounted = new Set(volumesOf(view, service));
  for (const [volume, settings] of policies) {
    try {
      checkPolicy(view, service, { volume, settings, isMounted: mounted.has(volume) });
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
  readonly isMounted: boolean;
}

function checkPolicy(
  view: StoreView,
  service: Service,
  { isMounted, settings, volume }: SentPolicy,
): void {
  const refuse = (problem: string): never => {
    throw new InvalidArgumentError(problem);
  };
  if (volume === "") refuse(`the labels have the form ${BACKUP_HELPER_LABEL}.VOLUME.SETTING`);
  if (!isVolumeName(volume))
    refuse("a volume with backups needs a plain name, without placeholders");
  const { check, load, recoverAfterMs } = parseBackupPolicy(settings);
  if (!isMounted) refuse("the service mounts no such volume whose content is on its node");
  if ((isJob(service.frame) || isScheduled(service.frame)) && (load ?? check) !== undefined)
    refuse(
      "dump, load and check run in the container of a service that keeps running, and this is a job",
    );
  if (recoverAfterMs !== undefined && !hasOneCopy(service))
    refuse("recover_after needs a service with one replica that stays with its volume");
  const rival = view
    .services()
    .find(
      ({ frame, id }) => id !== service.id && backupPolicyOf(frame.Labels, volume) !== undefined,
    );
  if (rival !== undefined)
    refuse(
      `service ${serviceName(rival.frame)} has its policy already; to move it, remove it there first`,
    );
}

export function backupWarnings(view: StoreView, service: Service): string[] {
  if (backupSettingsOf(service.frame.Labels).size === 0) return [];
  const own = recoveredVolumes(service);
  const recovered = new Set(own.length === 0 ? [] : view.services().flatMap(recoveredVolumes));
  const left =
    own.length === 0 ? [] : volumesOf(view, service).filter((name) => !recovered.has(name));
  return [
    ...(repositoryFacts(view).settings === undefined
      ? [`no backups are taken: ${NO_REPOSITORY}.`]
      : []),
    ...(hasOneCopy(service)
      ? []
      : ["backups fail while its tasks have volumes of the same name on several nodes."]),
    ...left
      .slice(0, WARNINGS_MAX)
      .map(
        (name) =>
          `it cannot start on another node by itself, because volume "${name}" has no recover_after.`,
      ),
  ];
}

function recoveredVolumes({ frame }: Service): string[] {
  const setting = BACKUP.rows.recover_after;
  return [...backupSettingsOf(frame.Labels)]
    .filter(([, settings]) => givenText(setting, settings[setting.name]) !== undefined)
    .map(([volume]) => volume);
}

function volumesOf(view: StoreView, { id, revision }: Service): readonly string[] {
  return localVolumes(view.revision(id, revision)?.template ?? {});
}
