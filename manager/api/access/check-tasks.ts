/** Refuses operators every action on tasks that have access to their hosts, or that Skep runs for a backup. */
import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";
import { HELPER_OPERATION_LABEL, isBackupHelper } from "../../../shared/model/backup.js";
import { wantedRevisions } from "../../../shared/model/canary.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { hostAccessOf } from "../../dispatcher/node-access/host-access.js";
import { findVolume, policyOf } from "../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../scheduling/volumes/core/lookup/volume-users.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord } from "../../store/records/core/read-records.js";
import type { ApiClient } from "./core/api-client.js";

type Client = Pick<ApiClient, "role">;

/**
 * Checks every revision that still has tasks, because the labels of a service also apply to tasks that an update has not replaced.
 * @throws PermissionDeniedError the client may not change this service
 */
export function checkService(view: StoreView, service: Service, client: Client): void {
  if (client.role === "admin") return;
  checkNotHelper(service, client);
  const revisions = new Set(wantedRevisions(service));
  view.visitTasksOfService(service.id, ({ desired, revision, status }) => {
    const isEndedJob = desired === "complete" && isTerminal(status.state);
    if (shouldRun(desired) && !isEndedJob) revisions.add(revision);
  });
  for (const revision of revisions) {
    const access = hostAccessOf(view.revision(service.id, revision)?.template ?? {});
    if (access === undefined) continue;
    refuse(service, revision === service.revision ? access : `of revision ${revision} ${access}`);
  }
}

/**
 * A helper gets the repository's credentials or builds a restored volume, and its removal cancels its operation.
 * @throws PermissionDeniedError
 */
export function checkNotHelper(service: Service | undefined, { role }: Client): void {
  if (role !== "admin" && service !== undefined && isBackupHelper(service.frame))
    refuse(service, "belong to an operation on backups");
}

/**
 * A backup may run a command in a task or stop tasks, and a verification may start a copy of one.
 * @throws PermissionDeniedError
 */
export function checkBackupTasks(
  view: StoreView,
  keys: readonly string[],
  operation: "backup" | "restore" | "verify",
  client: Client,
): void {
  const volumes = keys.map((key) => findVolume(view, key)).filter((volume) => volume !== undefined);
  const policies = keys.map((key) => policyOf(view, key)).filter((found) => found !== undefined);
  for (const { policy, service } of policies) {
    const command = operation === "backup" ? policy.dump : (policy.load ?? policy.check);
    if (command !== undefined && service !== undefined) checkService(view, service, client);
  }
  if (operation === "backup" && policies.some(({ policy }) => policy.stopMs !== undefined))
    for (const { service } of volumes.flatMap((volume) => usersOf(view, volume)))
      checkService(view, service, client);
}

function refuse({ frame }: Service, reason: string): never {
  throw new PermissionDeniedError(
    `service ${serviceName(frame)} needs the role admin: its tasks ${reason}`,
  );
}

/** Whether the service is a copy that an ended operation has left behind, so that its removal is harmless. */
export function isUnusedCopy(view: StoreView, { frame }: Service): boolean {
  const operationId = frame.Labels?.[HELPER_OPERATION_LABEL];
  if (operationId === undefined || !serviceName(frame).endsWith("-service")) return false;
  return findRecord(view, "volume-operation", operationId) === undefined;
}
