/**
 * Executes a rotation: stores the new version, updates the services that use the secret or config,
 * and removes earlier versions that are no longer needed.
 */
import type { FileRotateResponse } from "../../../shared/docker-api/file-rotation.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { newId, type SecretId, type ServiceId } from "../../../shared/model/ids.js";
import { VERSION_OF_LABEL } from "../../../shared/model/secret.js";
import { serviceName } from "../../../shared/model/service.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { updateInBatches } from "../../store/batches.js";
import type { RequestOutcome } from "../../store/core/request-history.js";
import type { StoreWriter, Transaction, UpdateOptions } from "../../store/store-access.js";
import { checkService } from "../access/check-tasks.js";
import type { ApiClient } from "../access/core/api-client.js";
import type { ApiContext } from "../api-context.js";
import type { FileKind, StoredFile } from "../lookup/core/file-kind.js";
import { findFile } from "../lookup/core/find-object.js";
import { checkSize, type FileData } from "./core/file-changes.js";
import { planCleanup, planNewVersion, planServiceRotation, usersOf } from "./core/rotation.js";

export interface RotationRequest {
  readonly reference: string;
  readonly data: FileData;
  /** Names of services that are not updated. */
  readonly except: readonly string[];
  /** The client's `User-Agent`. */
  readonly by: string | undefined;
  readonly client: ApiClient;
  readonly writer: StoreWriter;
  /** A repeated request stores no further version, and completes the rest. */
  readonly once: (replay: (outcome: RequestOutcome) => string) => UpdateOptions<string> | undefined;
}

/** A rotation that has begun is completed, even if the client disconnects. */
const NEVER = new AbortController().signal;

/** @throws InvalidArgumentError, FailedPreconditionError; NotFoundError, AmbiguousError */
export async function rotate(
  { features, host, random }: ApiContext,
  kind: FileKind,
  { client, reference, data, except, by, once, writer }: RotationRequest,
): Promise<FileRotateResponse> {
  const { store } = host.manager();
  checkSize(kind, data);
  const next = { id: newId<SecretId>(random), data: data.base64 };
  const nameOf = ({ objectId }: RequestOutcome): string => {
    const files = kind.all(store.committed);
    const { spec } =
      files.find(({ id }) => id === objectId) ?? findFile(kind.kind, files, reference);
    return spec.Labels?.[VERSION_OF_LABEL] ?? spec.Name ?? "";
  };
  const name = await writer.update((tx) => {
    const current = findFile(kind.kind, kind.all(tx.view), reference);
    kind.checkNotReserved(current.spec.Name);
    checkIsCurrent(kind, current);
    for (const feature of features) feature.checkRotation?.(tx.view, current);
    // The role is checked now, because the services are updated by later commands.
    for (const service of usersOf(kind, tx.view, current.spec.Name ?? "", except).services)
      checkService(tx.view, service, client);
    for (const change of planNewVersion(kind, tx.view, current, next)) tx.apply(change);
    return current.spec.Name ?? "";
  }, once(nameOf));
  const { services, outdatedJobs } = usersOf(kind, store.committed, name, except);
  const updated = new Set<ServiceId>();
  const update = (tx: Transaction, id: ServiceId): void => {
    const change = planServiceRotation(kind, tx.view, { id, name }, { atMs: tx.atMs, by });
    if (change === undefined) return;
    tx.apply(change);
    for (const kept of planServiceCredential(tx.view, id, "current")) tx.apply(kept);
    updated.add(id);
  };
  const ids = services.map(({ id }) => id);
  await updateInBatches(writer, ids, update, { signal: NEVER });
  await writer.update((tx) => {
    for (const change of planCleanup(kind, tx.view, name)) tx.apply(change);
  });
  const rotated = kind.byName(store.committed, name);
  const Warnings = [
    ...deploymentWarnings(kind, rotated),
    ...(kind.kind === "secret"
      ? features.flatMap((feature) => feature.secretWarnings?.(store.committed, name) ?? [])
      : []),
  ];
  return {
    ID: rotated?.id ?? "",
    Services: services.map(({ id, frame }) => ({
      ID: id,
      Name: serviceName(frame),
      Updated: updated.has(id),
    })),
    SkippedJobs: outdatedJobs.map(({ frame }) => serviceName(frame)),
    ...(Warnings.length > 0 && { Warnings }),
  };
}

/** Generated and external secrets lack the label of a stack, and keep their value. */
function deploymentWarnings({ kind }: FileKind, file: StoredFile | undefined): string[] {
  const stack = file?.spec.Labels?.[STACK_LABEL];
  if (stack === undefined) return [];
  return [
    `the next deployment of stack ${stack} takes this ${kind} from its files again: put the new value there too, or the former value returns`,
  ];
}

export function checkIsCurrent({ kind }: FileKind, { spec }: StoredFile): void {
  const current = spec.Labels?.[VERSION_OF_LABEL];
  if (current === undefined) return;
  throw new InvalidArgumentError(
    `${kind} ${spec.Name ?? ""} is an earlier version of ${current}: rotate ${current}`,
  );
}
