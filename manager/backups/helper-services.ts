/** The short-lived services of operations. */
import { MINUTE_MS } from "../../shared/core/time.js";
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { BACKUP_HELPER_LABEL, HELPER_OPERATION_LABEL } from "../../shared/model/backup.js";
import { newId, type ServiceId } from "../../shared/model/ids.js";
import { VOLUMES_STAY_LABEL } from "../../shared/model/local-volumes.js";
import { revisionHash } from "../../shared/model/revision.js";
import { type Service, serviceName } from "../../shared/model/service.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal } from "../../shared/model/task-state.js";
import type { TaskContainer } from "../node-access/tunnels/task-exec.js";
import { isOnDownNode } from "../orchestration/orchestrator/core/node-eligibility.js";
import { hasStopped } from "../orchestration/orchestrator/core/slot.js";
import { findRecord } from "../records/core/read-records.js";
import { serviceSubset } from "../store/core/service-subset.js";
import type { StoreView } from "../store/core/view.js";
import { until, type Work } from "./work.js";

/** Enough to pull an image, and for a database to become healthy on a large copy. */
const START_LIMIT_MS = 30 * MINUTE_MS;
/** Beyond the grace period of any database. */
const STOP_LIMIT_MS = 15 * MINUTE_MS;

export interface Helper {
  readonly id: ServiceId;
  readonly operationId: string;
  /** That of a volume of the operation, or `CLUSTER_BACKUP`. */
  readonly key: string;
  /** Ends the name of its service. */
  readonly purpose: "restic" | "service";
}

export interface HelperSpec extends Pick<Helper, "key" | "purpose"> {
  readonly template: TaskSpec;
  /** The service whose login pulls the image. */
  readonly loginOf?: ServiceId;
  /** For a helper that is to outlive its operation. */
  readonly name?: string;
}

/** The helper's program has ended, or is unhealthy. */
export class HelperFailedError extends FailedPreconditionError {}

const labelledServices = serviceSubset(({ frame }) => BACKUP_HELPER_LABEL in (frame.Labels ?? {}));

/** A helper of 0.3.0 counts as an operation of its own. A restored copy has left its operation. */
export function allHelpers(view: StoreView): readonly Helper[] {
  return labelledServices(view).flatMap(({ frame, id }) => {
    const key = frame.Labels?.[BACKUP_HELPER_LABEL];
    const name = serviceName(frame);
    const operationId =
      frame.Labels?.[HELPER_OPERATION_LABEL] ?? (name.startsWith("skep-backup-") ? id : undefined);
    if (key === undefined || operationId === undefined) return [];
    return { id, operationId, key, purpose: name.endsWith("-restic") ? "restic" : "service" };
  });
}

/** Whether it is the copy of a service for an operation that has ended. Its removal disturbs nothing. */
export function isUnusedCopy(view: StoreView, { frame }: Service): boolean {
  const operationId = frame.Labels?.[HELPER_OPERATION_LABEL];
  if (operationId === undefined || !serviceName(frame).endsWith("-service")) return false;
  return findRecord(view, "volume-operation", operationId) === undefined;
}

export async function createHelper(work: Work, spec: HelperSpec): Promise<ServiceId> {
  work.signal.throwIfAborted();
  const id = newId<ServiceId>(work.random);
  const { TaskTemplate: template, ...frame } = completeServiceSpec({
    Name: spec.name ?? `skep-backup-${id.slice(0, 10)}-${spec.purpose}`,
    Labels: {
      [BACKUP_HELPER_LABEL]: spec.key,
      [HELPER_OPERATION_LABEL]: work.operationId,
      [VOLUMES_STAY_LABEL]: "false",
    },
    TaskTemplate: spec.template,
  });
  await work.store.update((tx) => {
    const times = { createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
    const hash = revisionHash(template);
    const revision = { serviceId: id, number: 1, createdAtMs: tx.atMs, template, hash };
    const service = { id, version: 0, ...times, frame, revision: 1 };
    tx.apply({ kind: "create-service", service, revision });
    const login = spec.loginOf && tx.view.registryCredential(spec.loginOf);
    if (login) tx.apply({ kind: "put-registry-credential", registryCredential: { ...login, id } });
  });
  return id;
}

/** @param title what messages call it @throws HelperFailedError, or another ClusterError */
export function untilRunning(work: Work, id: ServiceId, title: string): Promise<TaskContainer> {
  const { nodeId, store } = work;
  const task = (): Task | undefined => store.committed.tasksOfService(id)[0];
  const failure = (): string =>
    `${title} did not start: ${task()?.status.error ?? task()?.status.message ?? "it was removed"}`;
  const running = (): TaskContainer | undefined => {
    const state = task()?.status.state ?? "new";
    if (state === "failed" || state === "complete") throw new HelperFailedError(failure());
    if (isTerminal(state) || store.committed.service(id) === undefined)
      throw new FailedPreconditionError(failure());
    if ((store.committed.node(nodeId)?.status.state ?? "down") === "down")
      throw new FailedPreconditionError(`${title} did not start: its node is down`);
    return containerOf(task());
  };
  return until(work, running, START_LIMIT_MS, failure);
}

/** Undefined unless the task runs. */
export function containerOf(task: Task | undefined): TaskContainer | undefined {
  const { container, state } = task?.status ?? {};
  if (state !== "running" || task?.nodeId === undefined || container === undefined)
    return undefined;
  return { nodeId: task.nodeId, containerId: container.containerId };
}

/** Resolves once their tasks have stopped, or their nodes are down. */
export async function removeHelpers(
  work: Pick<Work, "clock" | "signal" | "store">,
  ids: readonly ServiceId[],
): Promise<void> {
  if (ids.length === 0) return;
  const { store } = work;
  await store.update((tx) => {
    for (const serviceId of ids)
      if (tx.view.service(serviceId) !== undefined) tx.apply({ kind: "remove-service", serviceId });
  });
  const haveStopped = (): boolean =>
    ids
      .flatMap((id) => store.committed.tasksOfService(id))
      .every((task) => hasStopped(task) || isOnDownNode(store.committed, task));
  await until(work, haveStopped, STOP_LIMIT_MS, () => "a container of the operation does not stop");
}
