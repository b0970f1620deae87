/** What the commands for a cluster that exists have in common: finding it, and testing its ports. */
import { isIPv4 } from "node:net";

import type { Node } from "../../shared/docker-api/node-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { DEFAULT_DATA_PATH } from "../../shared/model/cluster.js";
import { CLUSTER_PORT } from "../../shared/rpc/host-port.js";
import type { Context, KnownHost } from "../daemon/contexts.js";
import { printRouterWarnings } from "../operations/routes.js";
import { unless } from "../optional-answer.js";
import { hasEncryption } from "../stacks/core/default-encryption.js";
import { clusterNetworks } from "../stacks/stack-objects.js";
import { nodeOf } from "./core/plan-set-up.js";
import { type ClusterState, type Fleet, get, type Host } from "./fleet.js";
import type { Installer } from "./installer.js";
import { checkPorts, type PortCheck, type PortResult } from "./port-check.js";

export interface FoundCluster {
  readonly managers: readonly Host[];
  readonly cluster: ClusterState;
}

/**
 * @param clusterId defaults to the cluster of the first manager among the hosts
 * @throws ClusterError if none of the cluster's managers answers
 */
export async function findCluster(fleet: Fleet, clusterId?: string): Promise<FoundCluster> {
  const id = clusterId ?? fleet.hosts.find(({ managerOf }) => managerOf)?.managerOf;
  const managers = fleet.hosts.filter(({ managerOf }) => id !== undefined && managerOf === id);
  if (managers.length > 0) return { managers, cluster: await fleet.readCluster(managers) };
  const reasons = [...fleet.unreachable.values()];
  for (const { ssh, trouble } of fleet.hosts)
    if (trouble !== undefined) reasons.push(`${ssh.label}: ${trouble}`);
  const lines = reasons.map((reason) => `\n  ${reason}`);
  throw new FailedPreconditionError(
    `none of these hosts is a working manager of the cluster${lines.join("")}`,
  );
}

/** The command has done its work, so it does not fail if no manager answers now. */
export async function warnOfRouters(fleet: Fleet, { managers }: FoundCluster): Promise<void> {
  const list = fleet.onManager(managers, (client) => get(client, "GET /skep/v1/routes"));
  printRouterWarnings(fleet.context, await unless("failed", list));
}

export function nameOf({ Description, ID }: Node): string {
  return Description.Hostname ?? ID;
}

/** The probe knows only IPv4, and one address for each host. */
export function canBeProbed(host: Host, cluster: ClusterState | undefined): boolean {
  const node = nodeOf(host, cluster);
  if (!host.nodeId) return true;
  return (
    isIPv4(node?.Status.Addr ?? host.nodeAddress ?? "") && !node?.Description.Network?.DataPathAddr
  );
}

export async function hasEncryptedNetworks(
  fleet: Fleet,
  { managers }: FoundCluster,
): Promise<boolean> {
  const networks = await fleet.onManager(managers, (client) =>
    get(client, "GET /networks", clusterNetworks()),
  );
  return networks.some(hasEncryption);
}

export function testPorts(
  hosts: readonly Host[],
  cluster: ClusterState | undefined,
  {
    advertise,
    installer,
    needsEsp,
  }: Pick<PortCheck, "advertise" | "needsEsp"> & { readonly installer: Installer },
): Promise<PortResult> {
  const targets = hosts.map((host) => ({
    ssh: host.ssh,
    runtime: installer.runtimeOn(host),
    memberAddress: host.nodeId
      ? (nodeOf(host, cluster)?.Status.Addr ?? host.nodeAddress)
      : undefined,
  }));
  const listener = cluster?.nodes.find(({ ManagerStatus }) => ManagerStatus?.Addr)?.ManagerStatus;
  return checkPorts(targets, {
    advertise,
    needsEsp,
    probe: installer.probe,
    controlPort: Number(/\d+$/.exec(listener?.Addr ?? "")?.[0] ?? CLUSTER_PORT),
    dataPort: cluster?.swarm.DataPathPort || DEFAULT_DATA_PATH.port,
  });
}

/**
 * Builds the context of a cluster from those hosts that are its nodes, with the managers first. If
 * a node has several entries in `hosts`, the last entry counts.
 */
export function contextOf(
  name: string,
  cluster: ClusterState,
  hosts: readonly KnownHost[],
): Context {
  const byName = cluster.nodes.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)));
  const managers = byName.filter(({ Spec }) => Spec.Role === "manager");
  const workers = byName.filter(({ Spec }) => Spec.Role !== "manager");
  const members: KnownHost[] = [];
  for (const node of [...managers, ...workers]) {
    const known = hosts.findLast(({ nodeId }) => nodeId === node.ID);
    if (known !== undefined) members.push({ ...known, name: nameOf(node) });
  }
  return { name, clusterId: cluster.id, hosts: members };
}
