/**
 * Decides which swarm runs a service first during its hand-over. Two copies of a service that writes to
 * a volume could damage the data, and a port with `mode=host` has one holder on each host.
 */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { dataMounts } from "../../../shared/model/default-order.js";
import type { ClusterObjects, NamedService } from "../cluster-objects.js";
import { replicasOf } from "./hand-over-marks.js";

const FIXED_TO_NODE = /^\s*node\.(?:hostname|id)\s*==/i;

export interface HandOverOrder {
  readonly order: "start-first" | "stop-first";
  /** Why the service does not answer for a moment. */
  readonly reason: string;
}

/** An update order of `start-first` says that two copies may run at the same time. */
export function handOverOrder(spec: ServiceSpec): HandOverOrder {
  const port = (spec.EndpointSpec?.Ports ?? []).find(isHostPort);
  if (port !== undefined) {
    return { order: "stop-first", reason: `both need port ${port.PublishedPort ?? 0} of a host` };
  }
  const [mount] = dataMounts(spec.TaskTemplate);
  return mount === undefined || spec.UpdateConfig?.Order === "start-first"
    ? { order: "start-first", reason: "" }
    : { order: "stop-first", reason: `it writes to ${mount.Source ?? ""}` };
}

function isHostPort({ PublishMode: mode, PublishedPort: published = 0 }: EndpointPortConfig) {
  return mode === "host" && published > 0;
}

/** The host with the data of a single task, unless its constraints already name a host. */
export function hostOfData(
  { service, spec }: NamedService,
  { tasks, nodes }: Pick<ClusterObjects, "tasks" | "nodes">,
): string | undefined {
  const isLocal = ({ VolumeOptions: options }: Mount): boolean =>
    ["", "local"].includes(options?.DriverConfig?.Name ?? "");
  const constraints = spec.TaskTemplate?.Placement?.Constraints ?? [];
  const isFixed = constraints.some((constraint) => FIXED_TO_NODE.test(constraint));
  if (isFixed || replicasOf(spec) !== 1 || !dataMounts(spec.TaskTemplate).some(isLocal))
    return undefined;
  const running = tasks.filter(
    ({ ServiceID: id, Status: status }) => id === service.ID && status.State === "running",
  );
  const hosts = new Set(running.map(({ NodeID: id }) => id));
  const node = nodes.find(({ ID: id }) => hosts.size === 1 && hosts.has(id));
  return node?.Description.Hostname;
}
