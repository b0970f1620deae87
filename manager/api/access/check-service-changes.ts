/** Refuses operators the services whose tasks have access to their hosts, and the settings of administrators. */
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";
import { addedPorts } from "../../../shared/model/added-ports.js";
import { nodeHostname } from "../../../shared/model/node.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { FeatureRules } from "../feature-rules.js";
import { checkNotHelper, checkService, isUnusedCopy } from "./check-tasks.js";
import { changeForAdmins, newlyStopped } from "./core/setting-roles.js";

interface ClientWithRole {
  readonly role: ClientRole;
}

interface ChangeChecks {
  readonly client: ClientWithRole;
  readonly features: readonly FeatureRules[];
  /** The ids of the secrets and configs whose data a dry run does not have. */
  readonly unread?: ReadonlySet<string>;
}

/**
 * Also refuses changes that leave the tasks as they were: a new image or command would run with the
 * same access.
 * @param view the state after the changes
 * @throws PermissionDeniedError
 */
export function checkServiceChanges(
  view: StoreView,
  changes: readonly StoreEvent[],
  checks: ChangeChecks,
): void {
  for (const { after, before, type } of changes) {
    if (type !== "service") continue;
    if (after !== undefined) checkServiceChange(view, after, before, checks);
    else if (before === undefined || !isUnusedCopy(view, before))
      checkNotHelper(before, checks.client);
  }
}

/** @throws PermissionDeniedError, InvalidArgumentError */
export function checkServiceChange(
  view: StoreView,
  after: Service,
  before: Service | undefined,
  { client, features, unread = new Set() }: ChangeChecks,
): void {
  if (before !== undefined) checkService(view, before, client);
  checkService(view, after, client);
  for (const feature of features) feature.checkServiceChange?.(view, after, before, unread);
  checkSettings(view, after, before, client);
  checkNewPorts(view, after, before, client);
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
