/** Refuses operators the services whose tasks have access to their hosts, and the settings of administrators. */
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import {
  InvalidArgumentError,
  PermissionDeniedError,
} from "../../../shared/errors/cluster-error.js";
import { addedPorts } from "../../../shared/model/added-ports.js";
import { nodeHostname } from "../../../shared/model/node.js";
import { isOneOff, ONE_OFF_LABEL } from "../../../shared/model/one-off.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { checkServiceRoutes } from "../../features/routes/check-routes.js";
import { checkBackupPolicies } from "../../features/volumes/backups/core/check-policies.js";
import { isUnusedCopy } from "../../features/volumes/backups/operation-helpers.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { checkNotHelper, checkService } from "./check-tasks.js";
import { changeForAdmins, newlyStopped } from "./core/setting-roles.js";

interface ClientWithRole {
  readonly role: ClientRole;
}

/**
 * Also refuses changes that leave the tasks as they were: a new image or command would run with the
 * same access.
 * @param view the state after the changes
 * @param unread the ids of the secrets and configs whose data a dry run does not have
 * @throws PermissionDeniedError
 */
export function checkServiceChanges(
  view: StoreView,
  changes: readonly StoreEvent[],
  client: ClientWithRole,
  unread: ReadonlySet<string> = new Set(),
): void {
  for (const { after, before, type } of changes) {
    if (type !== "service") continue;
    if (after !== undefined) checkServiceChange(view, after, before, client, unread);
    else if (before === undefined || !isUnusedCopy(view, before)) checkNotHelper(before, client);
  }
}

/**
 * @param unread the ids of the secrets and configs whose data a dry run does not have
 * @throws PermissionDeniedError, InvalidArgumentError
 */
export function checkServiceChange(
  view: StoreView,
  after: Service,
  before: Service | undefined,
  client: ClientWithRole,
  unread: ReadonlySet<string> = new Set(),
): void {
  if (before !== undefined) checkService(view, before, client);
  checkService(view, after, client);
  checkOneOff(view, after, before);
  checkServiceRoutes(view, after, before, unread);
  checkBackupPolicies(view, after, before);
  checkSettings(view, after, before, client);
  checkNewPorts(view, after, before, client);
}

/** @throws InvalidArgumentError */
function checkOneOff(view: StoreView, { frame, id }: Service, before: Service | undefined): void {
  const hasRecord = findRecord(view, "one-off", id) !== undefined;
  if (hasRecord && before !== undefined)
    throw new InvalidArgumentError(
      `${serviceName(frame)} is a one-off task, which can only be removed`,
    );
  if (!hasRecord && isOneOff(frame))
    throw new InvalidArgumentError(`the label ${ONE_OFF_LABEL} marks the tasks of \`skep run\``);
}

/** @throws PermissionDeniedError */
function checkSettings(
  view: StoreView,
  { frame }: Service,
  before: Service | undefined,
  client: ClientWithRole,
): void {
  if (client.role === "admin") return;
  const reason = changeForAdmins(view, frame.Labels, before?.frame.Labels);
  if (reason !== undefined)
    throw new PermissionDeniedError(
      `service ${serviceName(frame)} needs the role admin: ${reason}`,
    );
  for (const service of newlyStopped(view, frame.Labels, before?.frame.Labels))
    checkService(view, service, client);
}

/**
 * The routing mesh takes the connections of a program that listens on the same port, such as SSH. With
 * `mode=host` the engine cannot bind such a port.
 * @throws PermissionDeniedError
 */
function checkNewPorts(
  view: StoreView,
  { frame }: Service,
  before: Service | undefined,
  { role }: ClientWithRole,
): void {
  if (role === "admin") return;
  const added = addedPorts(frame, before?.frame);
  if (added.size === 0) return;
  const isTaken = (port: string): boolean => added.get(port)?.PublishMode === "ingress";
  for (const node of view.nodes()) {
    const port = node.description?.Ports?.Listening?.find(isTaken);
    if (port === undefined) continue;
    throw new PermissionDeniedError(
      `service ${serviceName(frame)} needs the role admin: a program on ${nodeHostname(node)} listens on port ${port}`,
    );
  }
}
