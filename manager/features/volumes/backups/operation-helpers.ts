/**
 * The helper services of operations on volumes. Their labels are the only record of them, so a new leader finds
 * the helpers of a former leader.
 */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { BACKUP_HELPER_LABEL, HELPER_OPERATION_LABEL } from "../../../../shared/model/backup.js";
import { newId, type ServiceId } from "../../../../shared/model/ids.js";
import { serviceName } from "../../../../shared/model/service.js";
import { VOLUMES_STAY_LABEL } from "../../../../shared/model/volumes/local-volumes.js";
import { isLostWithNode } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import { hasStopped } from "../../../orchestration/orchestrator/core/slot.js";
import {
  helperState,
  type TaskContainer,
} from "../../../orchestration/own-services/core/helper-state.js";
import {
  createHelperService,
  removeHelperService,
} from "../../../orchestration/own-services/helper-service.js";
import { serviceSubset } from "../../../store/core/service-subset.js";
import type { StoreView } from "../../../store/core/view.js";
import { earlierHelperOperationId } from "../../../store/earlier-releases/core/backups.js";
import { type JobContext, until } from "./job-context.js";

/** This is enough to pull an image, and for a database to become healthy on a large copy. */
const START_LIMIT_MS = 30 * MINUTE_MS;
/** This exceeds the grace period of any database. */
const STOP_LIMIT_MS = 15 * MINUTE_MS;

export interface Helper {
  readonly id: ServiceId;
  readonly operationId: string;
  /** The key of one of the operation's volumes, or `CLUSTER_BACKUP`. */
  readonly key: string;
  /** The last word of the helper's name. `service` is the copy of a user's service. */
  readonly purpose: "restic" | "service";
}

export interface HelperSpec extends Pick<Helper, "key" | "purpose"> {
  readonly template: TaskSpec;
  /** The service whose registry login the helper needs for its image. */
  readonly loginOf?: ServiceId;
  /** Only a helper that outlives its operation gets a name that users can remember. */
  readonly name?: string | undefined;
}

/** The helper's program has ended, or is unhealthy. */
export class HelperFailedError extends FailedPreconditionError {}

const labelledServices = serviceSubset(({ frame }) => BACKUP_HELPER_LABEL in (frame.Labels ?? {}));

/** A restored copy is not among them, because it no longer belongs to an operation. */
export function allHelpers(view: StoreView): readonly Helper[] {
  const helpers: Helper[] = [];
  for (const service of labelledServices(view)) {
    const { frame, id } = service;
    const key = frame.Labels?.[BACKUP_HELPER_LABEL];
    const operationId = frame.Labels?.[HELPER_OPERATION_LABEL] ?? earlierHelperOperationId(service);
    if (key === undefined || operationId === undefined) continue;
    const purpose = serviceName(frame).endsWith("-restic") ? "restic" : "service";
    helpers.push({ id, operationId, key, purpose });
  }
  return helpers;
}

export async function createHelper(context: JobContext, spec: HelperSpec): Promise<ServiceId> {
  context.signal.throwIfAborted();
  const id = newId<ServiceId>(context.random);
  const serviceSpec = {
    Name: spec.name ?? `skep-backup-${id.slice(0, 10)}-${spec.purpose}`,
    Labels: {
      [BACKUP_HELPER_LABEL]: spec.key,
      [HELPER_OPERATION_LABEL]: context.operationId,
      [VOLUMES_STAY_LABEL]: "false",
    },
    TaskTemplate: spec.template,
  };
  await context.store.update((tx) => {
    createHelperService(tx, id, serviceSpec);
    const login = spec.loginOf && tx.view.registryCredential(spec.loginOf);
    if (login) tx.apply({ kind: "put-registry-credential", registryCredential: { ...login, id } });
  });
  return id;
}

/**
 * Waits until the helper's container runs.
 * @param title the name of the helper in messages
 * @throws HelperFailedError, or another ClusterError if the cause is not in the container
 */
export function untilRunning(
  context: JobContext,
  id: ServiceId,
  title: string,
): Promise<TaskContainer> {
  const { nodeId, store } = context;
  const failure = (): string => {
    const { status } = helperState(store.committed, id);
    return `${title} did not start: ${status?.error ?? status?.message ?? "it was removed"}`;
  };
  const running = (): TaskContainer | undefined => {
    const helper = helperState(store.committed, id);
    const hasExited = helper.status?.state === "failed" || helper.status?.state === "complete";
    if (hasExited) throw new HelperFailedError(failure());
    if (helper.kind === "ended" || helper.kind === "removed")
      throw new FailedPreconditionError(failure());
    // The state `node-down` is not enough here: a task that still waits for this node has no node yet.
    if ((store.committed.node(nodeId)?.status.state ?? "down") === "down")
      throw new FailedPreconditionError(`${title} did not start: its node is down`);
    return helper.kind === "running" ? helper.container : undefined;
  };
  return until(context, running, START_LIMIT_MS, failure);
}

/** Resolves once their tasks have stopped, or their nodes are down. */
export async function removeHelpers(
  context: Pick<JobContext, "clock" | "signal" | "store">,
  ids: readonly ServiceId[],
): Promise<void> {
  if (ids.length === 0) return;
  const { store } = context;
  await store.update((tx) => {
    for (const id of ids) removeHelperService(tx, id);
  });
  const haveStopped = (): boolean =>
    ids
      .flatMap((id) => store.committed.tasksOfService(id))
      .every((task) => hasStopped(task) || isLostWithNode(store.committed, task));
  await until(
    context,
    haveStopped,
    STOP_LIMIT_MS,
    () => "a container of the operation does not stop",
  );
}
