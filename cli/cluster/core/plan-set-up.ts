/**
 * What `cluster up` and `cluster add` still have to do. The plan depends only on the present state of
 * the hosts, so a command that was interrupted is continued by the same one.
 */
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import type { HostFacts } from "./host-facts.js";

/** A label of the cluster, which names the hosts that the cluster was created for. */
export const HOSTS_LABEL = "skep.cluster.hosts";
const MANAGERS_DEFAULT = 3;

export type SetUpStep =
  | "install-docker"
  | "start-docker"
  | "install-skep"
  | "grant-access"
  | "create"
  | "join-as-manager"
  | "join-as-worker";

export interface SeenHost {
  readonly facts: HostFacts;
  /**
   * The id of the host's node, in whichever cluster. It is empty if the daemon says that it is in
   * no cluster.
   */
  readonly nodeId: string | undefined;
  /** Why its daemon does not answer, or cannot take part in its cluster. */
  readonly trouble?: string | undefined;
}

export interface SeenCluster {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly nodes: readonly Node[];
}

export function nodeOf({ nodeId }: SeenHost, cluster: SeenCluster | undefined): Node | undefined {
  return cluster?.nodes.find(({ ID }) => ID === nodeId);
}

/**
 * Finds the hosts that must not join. Hosts join an existing cluster only if the user clearly means
 * that cluster. A host that is in another cluster is never changed.
 * @param knownIds the clusters that the user has chosen to extend
 */
export function membershipProblems(
  hosts: readonly SeenHost[],
  cluster: SeenCluster | undefined,
  knownIds: readonly string[],
): string[] {
  const members = hosts.filter((host) => nodeOf(host, cluster) !== undefined);
  const createdFor = cluster?.labels[HOSTS_LABEL]?.split(",") ?? [];
  const isMeant =
    members.length === hosts.length ||
    knownIds.includes(cluster?.id ?? "") ||
    hosts.every(({ facts }) => createdFor.includes(facts.hostname));
  const problems: string[] = [];
  for (const host of hosts) {
    if (isMeant && members.includes(host)) continue;
    const problem = problemOf(host, isMeant ? cluster : undefined);
    if (problem !== undefined) problems.push(`${host.facts.label} ${problem}`);
  }
  return problems;
}

function problemOf(
  { facts, nodeId, trouble }: SeenHost,
  cluster: SeenCluster | undefined,
): string | undefined {
  if (trouble !== undefined) return `has a skepd that needs attention: ${trouble}`;
  if (nodeId)
    return "is in another cluster, which this command never changes: leave the host out, or run `skep swarm leave` on it, with --force if it is a manager. To extend that cluster, use skep cluster add HOST";
  if (nodeId === undefined && facts.hasState)
    return `has the state of a cluster in /var/lib/skep, but no Skep: install Skep to go on with it, or purge it (${docsCommand("install uninstall")})`;
  if (facts.isInDockerSwarm)
    return `is in a Docker Swarm, which this command never changes: run docker swarm leave on it, or see ${docsCommand("from-swarm")} to run both`;
  const sameName = cluster?.nodes.find(
    ({ Description }) => Description.Hostname === facts.hostname,
  );
  return (
    sameName &&
    `has the host name of the node ${sameName.ID}, ${facts.hostname}: rename the host, or remove that node with skep cluster remove --force ${facts.hostname}`
  );
}

/** A host that is killed while it joins forgets its node. Such a node has never reported a name. */
export function abandonedNodes(
  hosts: readonly SeenHost[],
  cluster: SeenCluster | undefined,
): Node[] {
  return (cluster?.nodes ?? []).filter(
    ({ Description, ID }) => !Description.Hostname && !hosts.some(({ nodeId }) => nodeId === ID),
  );
}

export function countManagers(
  hosts: readonly SeenHost[],
  cluster: SeenCluster | undefined,
): number {
  const abandoned = abandonedNodes(hosts, cluster);
  return (cluster?.nodes ?? []).filter(
    (node) => node.Spec.Role === "manager" && !abandoned.includes(node),
  ).length;
}

/**
 * Members keep their roles. Other hosts become managers in their order, until there are enough.
 * @returns the steps of each host
 */
export function planSetUp(
  hosts: readonly SeenHost[],
  cluster: SeenCluster | undefined,
  wantedManagers = MANAGERS_DEFAULT,
): SetUpStep[][] {
  let managers = countManagers(hosts, cluster);
  const entryOf = (): SetUpStep => {
    if (managers >= wantedManagers) return "join-as-worker";
    return managers++ === 0 ? "create" : "join-as-manager";
  };
  return hosts.map((host) => {
    const { docker, mayUseSocket, skep } = host.facts;
    const isNew = nodeOf(host, cluster) === undefined;
    const steps = [
      isNew && docker === "missing" && "install-docker",
      isNew && docker === "stopped" && "start-docker",
      typeof skep !== "object" && "install-skep",
      !mayUseSocket && "grant-access",
      isNew && entryOf(),
    ] as const;
    return steps.filter((step) => step !== false);
  });
}

/**
 * Keeps an earlier release from getting a state that it cannot read.
 * @param format the newest state format that this release reads
 */
export function formatProblems(cluster: SeenCluster | undefined, format: number): string[] {
  const later = cluster?.nodes.find(
    ({ Description }) => (Description.Release?.StateFormat ?? 1) > format,
  );
  if (later === undefined) return [];
  return [
    `${later.Description.Hostname ?? later.ID} has a later release than this skep: upgrade this skep first`,
  ];
}
