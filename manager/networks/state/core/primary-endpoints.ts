/** How a primary changes the endpoints of its service on a network. */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { isIngress, type Network } from "../../../../shared/model/network.js";
import type { Endpoint, NetworkService } from "../../../../shared/model/node-networks.js";
import { hasPrimaryCheck, primaryOf } from "../../../../shared/model/primary.js";
import { type PrimaryAlias, primaryAlias } from "../../../../shared/model/primary-alias.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";

export interface PrimaryRouting {
  readonly alias: PrimaryAlias;
  /** The tasks that get new connections. */
  readonly targets: ReadonlySet<TaskId>;
  /** The tasks that get none, and keep those that they have. */
  readonly finishing: ReadonlySet<TaskId>;
}

/** @param serving the tasks that would get connections without a primary check */
export function primaryRouting(
  view: StoreView,
  serviceId: ServiceId,
  serving: readonly Task[],
): PrimaryRouting | undefined {
  const service = view.service(serviceId);
  const alias =
    service && primaryAlias(service.frame, view.revision(serviceId, service.revision)?.template);
  if (alias === undefined) return undefined;
  const primary = primaryOf(view, serviceId);
  if (primary !== undefined) return { alias, targets: idsOf([primary]), finishing: new Set() };
  // While an update adds the check, the primary is among the tasks without one, and has clients.
  const isUnchecked = ({ revision }: Task): boolean =>
    !hasPrimaryCheck(view.revision(serviceId, revision)?.template);
  const isFinishing = (task: Task): boolean =>
    isUnchecked(task) || (!shouldRun(task.desired) && task.status.role?.claim === "primary");
  return {
    alias,
    targets: idsOf(alias.kind === "own" ? serving.filter(isUnchecked) : []),
    finishing: idsOf(view.tasksOfService(serviceId).filter(isFinishing)),
  };
}

export function withRole(
  { alias, finishing, targets }: PrimaryRouting,
  network: Network,
  endpoint: Endpoint,
): Endpoint {
  const { routed, ...unrouted } = endpoint;
  const isStandby = !targets.has(endpoint.taskId) && !finishing.has(endpoint.taskId);
  if (alias.kind === "additional")
    return isStandby && !isIngress(network) ? { ...endpoint, role: "standby" } : endpoint;
  if (isStandby) return { ...unrouted, role: "standby" };
  // A canary that is the primary gets all requests.
  return routed ? { ...endpoint, routed: { ...routed, pool: "main" } } : endpoint;
}

/**
 * @param plain the entry that the service would have without a primary
 * @param vips the virtual IPs of an additional alias
 */
export function withAlias(
  { alias: { kind, name }, targets }: PrimaryRouting,
  plain: NetworkService,
  endpoints: readonly Endpoint[],
  vips: readonly string[],
): NetworkService[] {
  const backends = endpoints
    .filter(({ taskId }) => targets.has(taskId))
    .flatMap(({ addresses }) => addresses);
  const narrowed = { ...plain, backends, primaryOf: { members: plain.backends } };
  if (kind === "additional") return [plain, { ...narrowed, name, aliases: [], vips }];
  return [{ ...narrowed, aliases: [...new Set([...plain.aliases, name])] }];
}

function idsOf(tasks: readonly Task[]): ReadonlySet<TaskId> {
  return new Set(tasks.map(({ id }) => id));
}
