/** What is particular to a user's request about replicated or shared data. */
import { InvalidArgumentError } from "../../../../../../shared/errors/cluster-error.js";
import {
  isBackupHelper,
  isKeptBackup,
  NO_REPOSITORY,
} from "../../../../../../shared/model/backup.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { isSharedMount } from "../../../../../../shared/model/volumes/shared-volumes.js";
import { REPLICATED_SUFFIX } from "../../../../../../shared/model/volumes/volume-key.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import {
  type DistributedData,
  findDistributed,
  findVolume,
  policyOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { mountOf } from "../../../../../scheduling/volumes/core/model/distributed.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { spanAt } from "../backups/archive-spans.js";
import { leavesDataAlone } from "../nodes/choose-node.js";
import type { OperationRequest } from "../operation-request.js";
import { uncertainContentReason } from "./content.js";

/** @throws FailedPreconditionError, InvalidArgumentError */
export function checkDistributed(view: StoreView, key: string, request: OperationRequest): void {
  const { nodeId, operation } = request;
  const data = findDistributed(view, key);
  if (data !== undefined) {
    if (nodeId !== undefined && !leavesDataAlone(request))
      throw new InvalidArgumentError(
        `the data of ${key} is ${data.kind}, and cannot be put on one node`,
      );
    if (operation === "restore") checkNotInArchive(data.volume, request.untilMs);
    if (operation !== "revert") return;
    if (repositoryFacts(view).settings === undefined) fail(NO_REPOSITORY);
    keptBackup(data.volume, request.copy);
    return;
  }
  if (key.endsWith(REPLICATED_SUFFIX))
    fail(
      `no service has a policy for ${key}: deploy the service first, because its tasks run the dump and the load`,
    );
  checkNoMember(view, key, operation);
  if (operation !== "restore") return;
  // The restore would create a local volume, which hides the share on its node.
  const user = view
    .services()
    .find(
      (service) =>
        !isBackupHelper(service.frame) && isSharedMount(mountOf(view, service, key) ?? {}),
    );
  if (user !== undefined)
    fail(
      `service ${serviceName(user.frame)} mounts ${key} from shared storage: give the volume a backup policy first`,
    );
  if (request.discardsCurrent === true)
    throw new InvalidArgumentError(
      `--discard-current is for replicated and shared data: the present copy of ${key} is always kept`,
    );
}

/** A restore in place takes the last dump before the time, which may be a day older than the user expects. */
function checkNotInArchive(
  { backups: { archive }, key }: Volume,
  untilMs: number | undefined,
): void {
  if (archive === undefined || untilMs === undefined || !spanAt(archive, untilMs)) return;
  const time = new Date(untilMs).toISOString();
  fail(
    `this would restore a dump from before that time, although the archive has the time itself. Run \`skep backup restore --beside --at ${time} ${key}\`, and then \`skep backup replace ${key}\`. To restore a dump, give its --id`,
  );
}

/** Replicated data has its backups as a whole, and the key of one member never stands for the others. */
function checkNoMember(
  view: StoreView,
  key: string,
  operation: OperationRequest["operation"],
): void {
  const { memberOf } = findVolume(view, key) ?? {};
  if (memberOf === undefined) return;
  const reason = `volume ${key} is one member of replicated data, and has no backups of its own`;
  if (operation === "backup")
    fail(`${reason}: back up the data of all members with \`skep backup run ${memberOf}\``);
  if (operation === "verify")
    fail(`${reason}: verify the backup of all members with \`skep backup verify ${memberOf}\``);
  if (operation === "restore")
    fail(
      `${reason}. The other members fill one that starts empty. To overwrite the data of all members, run \`skep backup restore ${memberOf}\``,
    );
}

export function distributedWarnings(
  view: StoreView,
  data: DistributedData,
  request: OperationRequest,
): string[] {
  const { key } = data.volume;
  if (request.operation === "backup")
    return uncertainContentReason(view, data) === undefined
      ? []
      : [
          `${key} may be empty or partly restored, and this becomes its newest backup; the earlier ones stay`,
        ];
  if (request.operation === "restore" && request.discardsCurrent === true)
    return [`the present content of ${key} is overwritten without a backup`];
  if (policyOf(view, key)?.policy.dump === undefined) return [];
  const clients = `service ${serviceName(data.service.frame)} keeps running, and what its clients write during the ${request.operation} may be lost`;
  if (request.operation !== "restore") return [clients];
  const isDumpChosen =
    request.snapshotId !== undefined ||
    request.untilMs !== undefined ||
    request.usesRestoredCopy === true;
  if (data.volume.backups.archive === undefined || isDumpChosen) return [clients];
  return [
    clients,
    `this restores a dump, and the archive has later commits: \`skep backup restore --beside ${key}\` restores these`,
  ];
}

/** The backup to which a revert returns. @param id its beginning @throws FailedPreconditionError */
export function keptBackup(
  { backups, content, key }: Volume,
  id = content?.keptId,
  snapshots: readonly Snapshot[] = backups.snapshots,
): Snapshot {
  const [kept, other] = snapshots.filter(
    (snapshot) => isKeptBackup(snapshot) && snapshot.id.startsWith(id ?? ""),
  );
  const list = `\`skep backup ls ${key}\``;
  if (kept === undefined)
    fail(`${key} has no kept backup${id === undefined ? "" : ` ${id}`}: see ${list}`);
  if (other !== undefined)
    fail(`${key} has several kept backups: choose one of ${list} with --copy`);
  return kept;
}
