/** Translates a service of a Docker Swarm into the service that Skep runs. */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ClusterObjects, NamedService } from "../cluster-objects.js";
import { portOf, withoutHostPorts } from "../host-ports.js";
import { beforeHandOver } from "./hand-over-marks.js";

export type HostPorts = "converted" | "kept";

/** The same host has another node id in each cluster. */
export function matchingNode(node: Node, others: readonly Node[]): Node | undefined {
  const { Hostname: hostname } = node.Description;
  const named = others.filter((other) => other.Description.Hostname === hostname);
  const { Addr: address = "" } = node.Status;
  const [only, ...rest] = named;
  if (only !== undefined && rest.length === 0) return only;
  return others.find((other) => address !== "" && other.Status.Addr === address);
}

/** Returns the spec with names instead of ids. */
export function importedSpec(
  { service, spec }: NamedService,
  clusters: { readonly source: ClusterObjects; readonly target: Pick<ClusterObjects, "nodes"> },
  hostPorts: HostPorts,
): ServiceSpec {
  const original = withAssignedPorts(beforeHandOver(spec), service.Endpoint.Ports ?? []);
  const { ForceUpdate: _, ...task } = original.TaskTemplate ?? {};
  const moved = {
    ...original,
    TaskTemplate: {
      ...task,
      Placement: {
        ...task.Placement,
        Constraints: (task.Placement?.Constraints ?? []).map((constraint) =>
          withNodeId(constraint, clusters),
        ),
      },
    },
  };
  if (hostPorts === "kept") return moved;
  const published = clusters.source.services.flatMap(({ spec: { EndpointSpec: endpoint } }) =>
    (endpoint?.Ports ?? []).map(portOf),
  );
  return withoutHostPorts(
    moved,
    (port) => published.filter((other) => other === portOf(port)).length > 1,
  );
}

/** Clients know the port that the cluster has chosen. */
function withAssignedPorts(
  spec: ServiceSpec,
  assigned: readonly EndpointPortConfig[],
): ServiceSpec {
  const { EndpointSpec: { Ports: ports, ...endpoint } = {} } = spec;
  if (ports === undefined) return spec;
  const left = [...assigned];
  const complete = ports.map((port) => {
    if ((port.PublishedPort ?? 0) > 0 || port.PublishMode === "host") return port;
    const at = left.findIndex(
      ({ TargetPort: target, Protocol: protocol }) =>
        target === port.TargetPort && protocol === port.Protocol,
    );
    const [found] = at < 0 ? [] : left.splice(at, 1);
    return { ...port, ...(found?.PublishedPort && { PublishedPort: found.PublishedPort }) };
  });
  return { ...spec, EndpointSpec: { ...endpoint, Ports: complete } };
}

const NODE_ID_CONSTRAINT = /^(\s*node\.id\s*[!=]=\s*)(\S+)\s*$/i;

function withNodeId(
  constraint: string,
  { source, target }: Parameters<typeof importedSpec>[1],
): string {
  const [, start = "", id] = NODE_ID_CONSTRAINT.exec(constraint) ?? [];
  const node = source.nodes.find(({ ID: nodeId }) => nodeId === id);
  const match = node && matchingNode(node, target.nodes);
  return match === undefined ? constraint : `${start}${match.ID}`;
}
