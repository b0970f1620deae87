/** What users ask for. A request only stores or removes a record, and the leader does the rest. */
import { isBackupOperation, NO_REPOSITORY } from "../../../../shared/model/backup.js";
import { newId } from "../../../../shared/model/ids.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { fail } from "../../../leader/operations/core/step.js";
import {
  allOperations,
  allVolumes,
  findVolume,
  operationOf,
  repositoryFacts,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  isAutomatic,
  isBeingCancelled,
  isFromStandby,
  isOverwriting,
  type Overwriting,
} from "../../../scheduling/volumes/core/model/operation-kinds.js";
import { hasBackups } from "../../../scheduling/volumes/core/model/volume-state.js";
import type { Transaction } from "../../../store/store-access.js";
import { allHelpers } from "../backups/operation-helpers.js";
import { removeRepository } from "../backups/repository.js";
import { putRepository, putVolume } from "../records/write-volumes.js";
import { end } from "./core/backup-log/ending.js";
import { withListing } from "./core/backup-log/listing.js";
import type { OperationRequest } from "./core/operation-request.js";
import { initialFields, type Joinable, previewOperation } from "./core/request.js";
import { write } from "./write-step.js";

export interface Begun {
  readonly operation: VolumeOperation;
  readonly warnings: string[];
}

/** @throws what `previewOperation` throws */
export function beginOperation(tx: Transaction, request: OperationRequest, random: Random): Begun {
  const { atMs, view } = tx;
  const { joins, warnings, ...scope } = previewOperation(view, request);
  const isChosen = request.nodeId === undefined && scope.nodeId !== undefined;
  const named = [...new Set(request.volumes)];
  const operation: VolumeOperation = joins
    ? joined(joins, request)
    : {
        ...request,
        ...scope,
        by: "user",
        named,
        ...(isChosen && { mayChangeNode: true }),
        ...initialFields({ atMs, view, newId: () => newId(random) }),
      };
  storeOperation(tx, operation);
  return { operation, warnings };
}

function joined(running: Joinable, request: OperationRequest): Joinable {
  const named = [...new Set([...(running.named ?? []), ...request.volumes])];
  const ignoresMinimum = request.operation === "backup" && request.ignoresMinimum;
  return { ...running, named, ...(ignoresMinimum && { ignoresMinimum }) };
}

export function storeOperation(tx: Transaction, operation: VolumeOperation): void {
  // A volume that no service has used has no stored record yet, and gets no current copy during an operation.
  const volumes = operation.volumes
    .map((key) => findVolume(tx.view, key))
    .filter((volume) => volume !== undefined);
  write(tx, { operation, volumes });
}

/**
 * A load is first asked to end, because only its exit status says whether it has changed data. A second cancellation
 * does not wait for that.
 * @throws FailedPreconditionError none is running
 */
export function cancelOperation(tx: Transaction, key: string): void {
  const operation = operationOf(tx.view, key) ?? fail(`no operation on ${key} is running`);
  if (isOverwriting(operation) && isLoading(operation) && !isBeingCancelled(operation))
    write(tx, { operation: { ...operation, cancelledAtMs: tx.atMs } });
  else endCancelled(tx, operation);
}

function isLoading({ access, overwrite }: Overwriting): boolean {
  return access.taskId !== undefined && overwrite !== undefined && !overwrite.done;
}

function endCancelled(tx: Transaction, operation: VolumeOperation): void {
  const { atMs, view } = tx;
  write(tx, end({ atMs, operation, view }, "failed", "it was cancelled", "cancelled"));
}

/** Ends the automatic verifications whose copy of a service would keep a secret or a config from being removed. */
export function releaseFile(tx: Transaction, fileId: string): void {
  const { view } = tx;
  for (const { id: serviceId, operationId } of allHelpers(view)) {
    const operation = allOperations(view).find(({ id }) => id === operationId);
    // The helpers of an operation that has ended are about to be removed.
    if (operation !== undefined && !isAutomatic(operation)) continue;
    const { Configs = [], Secrets = [] } =
      view.revision(serviceId, 1)?.template.ContainerSpec ?? {};
    const ids = [
      ...Configs.map(({ ConfigID }) => ConfigID),
      ...Secrets.map(({ SecretID }) => SecretID),
    ];
    if (!ids.includes(fileId)) continue;
    if (operation !== undefined) write(tx, { ended: operation });
    tx.apply({ kind: "remove-service", serviceId });
  }
}

/** The repository itself stays as it is. @throws FailedPreconditionError */
export function disconnectRepository(tx: Transaction): void {
  if (repositoryFacts(tx.view).settings === undefined) fail(NO_REPOSITORY);
  for (const operation of allOperations(tx.view).filter(
    (running) => isBackupOperation(running.operation) && !isFromStandby(running),
  ))
    endCancelled(tx, operation);
  removeRepository(tx, "repository");
  putRepository(tx, { backups: withListing(repositoryFacts(tx.view).backups, []) });
  for (const volume of allVolumes(tx.view))
    if (hasBackups({ backups: volume.backups }) || volume.backups.incomplete.length > 0)
      putVolume(tx, { ...volume, backups: withListing(volume.backups, []) });
}
