/**
 * The labels that Prometheus gives the targets of the stack in `discovery-stack.ts` on a Docker
 * Swarm, without their prefix. It leaves out labels that are empty.
 */
import { expect } from "vitest";

import type { Labels, Role } from "./prometheus.js";
import type { TaskContainer } from "./task-containers.js";

const ID: unknown = expect.stringMatching(/^[a-z0-9]{25}$/);
const IMAGE = "skep/busybox:1";
const NAMESPACE = { com_docker_stack_namespace: "site" };
const SWARM = "com.docker.swarm.";

interface ServiceLabels {
  readonly image?: string;
  readonly mode?: "global";
  readonly port?: number;
  readonly publishMode?: "ingress" | "host";
  readonly labels?: Labels;
  readonly containerLabels?: Labels;
}

const SERVICES: Readonly<Record<string, ServiceLabels>> = {
  site_web: { labels: { team: "shop" }, containerLabels: { tier: "front" } },
  site_api: { port: 8081, publishMode: "ingress", labels: { traefik_swarm_lbswarm: "true" } },
  site_agent: { mode: "global", port: 9100, publishMode: "host" },
  site_proxy: { port: 8080, publishMode: "ingress", image: "skep/nginx:1" },
  site_prometheus: {},
};

const NODES = {
  host1: {
    ...{ role: "manager", address: "192.168.77.1" },
    manager: { leader: "true", reachability: "reachable", address: "192.168.77.1:2377" },
  },
  host2: { role: "worker", address: "192.168.77.2", label: { zone: "east" } },
  host3: { role: "worker", address: "192.168.77.3" },
} as const;
type Host = keyof typeof NODES;

type Expected = Readonly<Record<string, unknown>>;

/** @param containers all of the stack */
export function expectedTargets(role: Role, containers: readonly TaskContainer[]): Expected[] {
  if (role === "nodes") return (Object.keys(NODES) as Host[]).map(nodeTarget);
  if (role === "services") return Object.keys(SERVICES).flatMap(serviceTargets);
  return containers.flatMap(taskTargets);
}

function nodeTarget(host: Host): Expected {
  const node = NODES[host];
  const engine = { node_engine_version: expect.stringMatching(/^\d+\.\d+/) as unknown };
  const manager = "manager" in node ? prefixed("node_manager", node.manager) : {};
  return { address: `${node.address}:80`, ...nodeLabels(host), ...engine, ...manager };
}

function nodeLabels(host: Host): Expected {
  const node = NODES[host];
  return {
    ...{ node_id: ID, node_hostname: host, node_role: node.role, node_address: node.address },
    ...{ node_availability: "active", node_status: "ready" },
    ...{ node_platform_os: "linux", node_platform_architecture: expect.any(String) as unknown },
    ...("label" in node ? prefixed("node_label", node.label) : {}),
  };
}

/** One for each network with a virtual address. */
function serviceTargets(name: string): Expected[] {
  const { image = IMAGE, port = 80, publishMode } = SERVICES[name]!;
  return networksOf(name).map((network) => ({
    ...{ address: addressWith(port), ...serviceLabels(name), ...network },
    service_task_container_image: image,
    ...(publishMode && { service_endpoint_port_publish_mode: publishMode }),
  }));
}

/** One for each network, and one for each port that its host publishes. */
function taskTargets({ id, host, labels, name, service }: TaskContainer): Expected[] {
  const { containerLabels, port = 80, publishMode } = SERVICES[service]!;
  const common = {
    ...{ ...serviceLabels(service), ...nodeLabels(host as Host) },
    ...{ task_id: labels[`${SWARM}task.id`], task_container_id: id },
    ...{ task_slot: name.split(".")[1] ?? "0" },
    ...{ task_state: "running", task_desired_state: "running" },
    ...{ node_id: labels[`${SWARM}node.id`], service_id: labels[`${SWARM}service.id`] },
    ...prefixed("container_label", { ...NAMESPACE, ...containerLabels }),
    ...(publishMode && { task_port_publish_mode: publishMode }),
  };
  const onHost = { address: `${NODES[host as Host].address}:${port}`, ...common };
  return [
    ...(publishMode === "host" ? [onHost] : []),
    ...networksOf(service).map((network) => ({
      address: addressWith(port),
      ...common,
      ...network,
    })),
  ];
}

function serviceLabels(name: string): Expected {
  const { image = IMAGE, labels, mode = "replicated" } = SERVICES[name]!;
  const ofStack = { ...NAMESPACE, com_docker_stack_image: image };
  return {
    ...{ service_id: ID, service_name: name, service_mode: mode },
    ...prefixed("service_label", { ...ofStack, ...labels }),
  };
}

function networksOf(service: string): Expected[] {
  const common = { network_id: ID, network_scope: "swarm", network_internal: "false" };
  const front = {
    ...{ ...common, network_name: "site_front", network_ingress: "false" },
    ...prefixed("network_label", NAMESPACE),
  };
  const ingress = { ...common, network_name: "ingress", network_ingress: "true" };
  return SERVICES[service]!.publishMode === "ingress" ? [ingress, front] : [front];
}

function addressWith(port: number): unknown {
  return expect.stringMatching(new RegExp(`^10\\.\\d+\\.\\d+\\.\\d+:${port}$`));
}

function prefixed(prefix: string, labels: Labels): Labels {
  return Object.fromEntries(
    Object.entries(labels).map(([name, value]) => [`${prefix}_${name}`, value]),
  );
}
