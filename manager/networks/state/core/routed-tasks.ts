/** On which network routers reach the tasks of a service, and which requests each task gets. */
import { isCanary, selectsCanaryRequests } from "../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { isRouteNetwork, type Network } from "../../../../shared/model/network.js";
import type { RoutedTask } from "../../../../shared/model/node-networks.js";
import { hashWithoutPlacement, type Revision } from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";

type RoutedOn = (network: Network, task: Task) => RoutedTask | undefined;

/** @param serving the tasks of the service that accept connections */
export function routedTasks(
  view: StoreView,
  serviceId: ServiceId,
  serving: readonly Task[],
): RoutedOn {
  const service = view.service(serviceId);
  if (service === undefined || !isRouted(service.frame)) return () => undefined;
  const isAborted = abortedCanaries(view, service, serving);
  const isSelected = selectsCanaryRequests(service);
  const newestFirst = view.revisions(serviceId).toSorted((a, b) => b.number - a.number);
  const firstRevisions = new Map(
    newestFirst.map((revision) => [containerHash(revision), revision.number]),
  );
  return (network, task) => {
    const { revision } = task;
    const stored = view.revision(serviceId, revision);
    if (stored === undefined || !isRouteNetwork(stored, network)) return undefined;
    const isApart = isAborted(task) || (isSelected && isCanary(service, task));
    const firstRevision = firstRevisions.get(containerHash(stored)) ?? revision;
    return {
      serviceId,
      revision,
      ...(firstRevision < revision && { firstRevision }),
      pool: isApart ? "canary" : "main",
    };
  };
}

const containerHashes = new WeakMap<Revision, string>();

function containerHash(revision: Revision): string {
  return containerHashes.getOrInsertComputed(revision, () => hashWithoutPlacement(revision));
}

/**
 * An abort ends the hold one command before the canaries are removed. They must not get the requests of
 * all clients in between, and are recognized as the surplus of a rollback that has nothing to replace.
 */
function abortedCanaries(
  view: StoreView,
  service: Service,
  serving: readonly Task[],
): (task: Task) => boolean {
  const { rollbackOf = Infinity } = view.revision(service.id, service.revision) ?? {};
  const isUndone = ({ revision }: Task): boolean =>
    revision > rollbackOf && revision < service.revision;
  const restored = serving.filter((task) => !isUndone(task)).length;
  return restored >= (service.frame.Mode?.Replicated?.Replicas ?? Infinity)
    ? isUndone
    : () => false;
}
