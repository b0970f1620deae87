/** Checks a user's request, and extends it to the group of its volumes. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NotFoundError,
} from "../../../../../shared/errors/cluster-error.js";
import {
  CLUSTER_BACKUP,
  isBackupOperation,
  NO_REPOSITORY,
} from "../../../../../shared/model/backup.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type {
  DistributedBackup,
  Listing,
  LocalBackup,
  VolumeOperation,
} from "../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../leader/operations/core/step.js";
import { describeOtherKeys } from "../../../../scheduling/volumes/core/lookup/advice.js";
import {
  backupLogOf,
  blockingOperationOf,
  findDistributed,
  findVolume,
  policyOf,
  repositoryFacts,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { mountOf } from "../../../../scheduling/volumes/core/model/distributed.js";
import {
  hasMoment,
  isFromStandby,
  nounOf,
} from "../../../../scheduling/volumes/core/model/operation-kinds.js";
import { epochOf } from "../../../../store/core/epoch.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import { groupOf } from "../../records/core/volume-group.js";
import { laterMigrationWarnings } from "./backup-log/later-migrations.js";
import { isVolumeKey } from "./backup-log/listing.js";
import { type Backup, backupWarnings, chooseBackups } from "./backup-log/moments.js";
import { checkRestoredCopy } from "./backups/restore-beside.js";
import { canRestore, checkNotOutdated, homeOf, volumeOf } from "./copies.js";
import { checkDistributed, distributedWarnings } from "./distributed/request.js";
import { chooseNode, firstKey, leavesDataAlone } from "./nodes/choose-node.js";
import type { OperationRequest, RequestFor } from "./operation-request.js";
import type { VolumePlanningInput } from "./step.js";
import {
  checkMayStop,
  lostVolumes,
  revertSources,
  unfinishedWarnings,
  withRestOfGroup,
} from "./steps/sources.js";
import { groupsOfSet } from "./steps/standby-moment.js";
import { standbyToStart } from "./steps/start-standby.js";

/** These operations can serve several requests. */
export type Joinable = DistributedBackup | Listing | LocalBackup;

/** A request with all volumes that take part. */
type Extended<Request> = Request & { by: "user"; named: string[]; volumes: string[] };

export interface Preview {
  readonly volumes: string[];
  readonly nodeId?: NodeId;
  readonly warnings: string[];
  /** The running operation that serves this request too. */
  readonly joins?: Joinable;
}

/** @throws FailedPreconditionError, InvalidArgumentError, NotFoundError */
export function previewOperation(view: StoreView, request: OperationRequest): Preview {
  checkRequest(view, request);
  const volumes = isFromStandby(request)
    ? standbyToStart(view, firstKey(request)).volumes
    : membersOf(view, request);
  for (const key of [...request.volumes, ...volumes]) {
    const running = blockingOperationOf(view, key);
    if (running === undefined) continue;
    const isJoinable = running.operation === "backup" || running.operation === "list";
    if (isJoinable && canJoin(request, running)) {
      const late = `the backup of ${key} began with that of its group, and lacks what was written since`;
      const warnings = hasMoment(running) ? [late] : [];
      return { volumes: running.volumes, warnings, joins: running };
    }
    fail(
      `a ${nounOf(running)} of ${key} is running (${running.step}): wait for it, or end it with \`skep backup cancel ${key}\``,
    );
  }
  return previewKind(view, { ...request, by: "user", named: [...request.volumes], volumes });
}

function previewKind(view: StoreView, asked: Extended<OperationRequest>): Preview {
  const { volumes } = asked;
  checkRestoredCopy(view, asked);
  const data = findDistributed(view, firstKey(asked));
  if (data !== undefined && !leavesDataAlone(asked)) {
    const chosen = asked.operation === "restore" ? (recordedBackups(view, asked) ?? []) : [];
    return {
      volumes,
      warnings: [
        ...backupWarnings(chosen),
        ...laterMigrationWarnings(view, chosen),
        ...distributedWarnings(view, data, asked),
      ],
    };
  }
  switch (asked.operation) {
    case "backup":
      for (const key of volumes) checkNotOutdated(view, volumeOf(view, key));
      return { volumes, warnings: [] };
    case "set-up":
    case "list":
      return { volumes, warnings: [] };
    case "verify":
    case "verify-archive":
    case "restore-beside":
      if (volumes.includes(CLUSTER_BACKUP)) return { volumes, warnings: [] };
      return { volumes, nodeId: chooseNode(view, asked), warnings: [] };
    case "restore":
    case "move":
    case "revert":
      return previewReplacement(view, asked);
  }
}

function previewReplacement(
  view: StoreView,
  asked: Extended<RequestFor<"move" | "restore" | "revert">>,
): Preview {
  const { named, volumes } = asked;
  const kept = asked.operation === "revert" ? revertSources(view, asked) : undefined;
  const nodeId = chooseNode(view, { ...asked, ...(kept && { nodeId: kept.nodeId }) });
  const intent = { ...asked, nodeId };
  const backups = asked.operation === "restore" ? recordedBackups(view, asked) : [];
  if (backups === undefined) {
    // Only the repository knows which other volumes have a backup of that time.
    const provided = volumes
      .filter((key) => named.includes(key) || canRestore(volumeOf(view, key)))
      .map((key) => ({ key }));
    const warnings = lostVolumes(view, intent, provided).map(({ warning }) => warning);
    return { volumes, nodeId, warnings };
  }
  const sources = withRestOfGroup(view, intent, kept?.sources ?? backups);
  if (asked.operation === "move") checkMayStop(view, { ...asked, nodeId }, sources);
  const replacedKeys = (kept?.sources ?? backups).map(({ key }) => key);
  const keepsContent = (key: string): boolean =>
    !replacedKeys.includes(key) && homeOf(view, volumeOf(view, key)) !== undefined;
  const unchanged = asked.operation === "move" ? [] : volumes.filter(keepsContent);
  const warnings = [
    ...backupWarnings(backups),
    ...laterMigrationWarnings(view, backups),
    ...unfinishedWarnings(view, sources),
    ...(isFromStandby(asked) ? standbyToStart(view, firstKey(asked)).warnings : []),
    ...unchanged.map(
      (key) =>
        `volume ${key} has no ${kept ? "kept copy" : "backup"} of that time, and keeps its present content`,
    ),
    ...lostVolumes(view, intent, sources).map(({ warning }) => warning),
  ];
  return { volumes, nodeId, warnings };
}

/** The fields that a new operation of any kind gets in addition to its request. */
export function initialFields(
  input: Pick<VolumePlanningInput, "atMs" | "newId" | "view">,
): Pick<VolumeOperation, "epoch" | "id" | "startedAtMs" | "step"> {
  const { atMs, newId, view } = input;
  return { id: newId(), startedAtMs: atMs, epoch: epochOf(view), step: "waiting" };
}

/**
 * The named volumes, and those of their group that take part. A move or a revert may name several groups of one set.
 * @throws InvalidArgumentError
 */
export function membersOf(
  view: StoreView,
  { operation, volumes }: Pick<OperationRequest, "operation" | "volumes">,
): string[] {
  const [first = ""] = volumes;
  if (operation === "restore-beside" || operation === "verify-archive") return [first];
  const mayNameSet = operation === "move" || operation === "revert";
  const [, ...otherGroups] = mayNameSet ? groupsOfSet(view, first) : [];
  const namedGroups = otherGroups.filter((other) => other.some(({ key }) => volumes.includes(key)));
  const group = [...groupOf(view, first), ...namedGroups.flat()];
  const outsideGroup = volumes.find(
    (key) => key !== first && !group.some((volume) => volume.key === key),
  );
  if (outsideGroup !== undefined)
    throw new InvalidArgumentError(
      `no service uses ${first} together with ${outsideGroup}: ask for each by itself`,
    );
  const homeId = homeOf(view, volumeOf(view, first))?.id;
  const takesPart = (volume: Volume): boolean => {
    if (volumes.includes(volume.key) || (operation !== "backup" && operation !== "verify"))
      return true;
    if (policyOf(view, volume.key) === undefined) return false;
    return operation === "backup"
      ? homeOf(view, volume)?.id === homeId
      : volume.backups.snapshots.length > 0;
  };
  return group.length === 0 ? [first] : group.filter(takesPart).map(({ key }) => key);
}

function checkRequest(view: StoreView, request: OperationRequest): void {
  const { operation, volumes } = request;
  checkReadableByManagers(view, RECORDS_FORMAT);
  if (
    isBackupOperation(request.operation) &&
    operation !== "set-up" &&
    !repositoryFacts(view).settings
  )
    fail(NO_REPOSITORY);
  if (volumes.length === 0) throw new InvalidArgumentError("name a volume");
  for (const key of volumes) {
    if (key === CLUSTER_BACKUP && operation === "restore")
      throw new InvalidArgumentError(
        "the state of the cluster is restored on a new host, with `skep swarm restore`",
      );
    if (key !== CLUSTER_BACKUP && !isVolumeKey(key))
      throw new InvalidArgumentError(`${JSON.stringify(key)} is not the name of a volume`);
    if (!isBackupOperation(request.operation) && !findVolume(view, key))
      throw new NotFoundError("volume", key);
    checkDistributed(view, key, request);
    if (operation === "backup") checkKnown(view, key);
    if (operation === "backup" && policyOf(view, key) === undefined)
      fail(
        `volume ${key} has no backup policy: give it x-backup: { schedule: "@daily" } in the Compose file, or give its service the label skep.backup.${volumeOf(view, key).name}.schedule`,
      );
  }
}

/** Other operations accept an unknown key, because the repository may have its backups. */
function checkKnown(view: StoreView, key: string): void {
  if (key === CLUSTER_BACKUP || findVolume(view, key) !== undefined) return;
  // A share without a policy has no record, nor has a volume that no task has created yet.
  if (view.services().some((service) => mountOf(view, service, key) !== undefined)) return;
  const advice =
    describeOtherKeys(view, key) ?? "Run `skep backup ls` to see which volumes are backed up";
  fail(`volume ${key} not found. ${advice}`);
}

/**
 * A client may ask for the volumes of a group one by one. Any other request must get a backup with what
 * was written before it, so it joins only one that has not read the volumes yet.
 */
function canJoin(request: OperationRequest, running: Joinable): boolean {
  if (running.operation === "list") return request.operation === "list";
  const { by, momentMs, named, volumes } = running;
  return (
    request.operation === "backup" &&
    Boolean(request.isByOperator) === Boolean(running.isByOperator) &&
    request.volumes.every(
      (key) =>
        volumes.includes(key) &&
        (momentMs === undefined || (by === "user" && !named.includes(key))),
    )
  );
}

/** Undefined if the records have none that fit. The operation reads the repository, which may have more. */
function recordedBackups(
  view: StoreView,
  asked: Extended<RequestFor<"restore">>,
): readonly Backup[] | undefined {
  if (asked.usesRestoredCopy === true) return undefined;
  try {
    return chooseBackups(view, asked, (key) => backupLogOf(view, key).snapshots);
  } catch (error) {
    if (error instanceof FailedPreconditionError) return undefined;
    throw error;
  }
}
