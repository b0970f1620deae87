/** The instances of the groups and the nodes of the cluster, as the leader sees them in one round. */

export interface Group {
  readonly name: string;
  /** Its desired capacity. */
  readonly size: number;
  /** Whether it keeps an instance whose termination is abandoned. */
  readonly retains: boolean;
}

export interface Instance {
  /** The instance's id is also the name of the host in the cluster. */
  readonly id: string;
  readonly group: Group;
  /**
   * `leaving` means that the instance waits for permission to terminate, and `retained` that its
   * group has given up terminating it.
   * `other` means that it is starting, ending, on standby, or marked as unhealthy.
   */
  readonly state: "in-service" | "leaving" | "retained" | "other";
  /** It has the group's present launch template, so a running update will not replace it. */
  readonly isCurrent: boolean;
}

export interface Fleet {
  readonly instances: readonly Instance[];
  /** False while a group does not exist, as during the creation of the stack. */
  readonly isComplete: boolean;
}

export interface NodeVolume {
  readonly name: string;
  readonly isUsed: boolean;
  /** It was replaced, and stays where it is until a user removes it. */
  readonly isKept: boolean;
  /** It ends with the instance: its tasks do not follow it, or it is out of reach and other replicas have its data. */
  readonly isDisposable: boolean;
  /** Why other replicas may lack its data. Only a replicated volume that cannot move has such a reason. */
  readonly unconfirmed?: string | undefined;
}

export interface ClusterNode {
  readonly id: string;
  readonly hostname: string;
  /** A `demoting` node has been made a worker, but is still a member of the Raft group. */
  readonly role: "manager" | "demoting" | "worker";
  readonly isDrained: boolean;
  /** Why the minimum of a service holds back its drain. */
  readonly drainWait?: string | undefined;
  readonly isDown: boolean;
  /** It is ready and active. */
  readonly takesTasks: boolean;
  /** Its release cannot take part in the cluster's moves. */
  readonly isOutdated: boolean;
  /** A user has agreed that its volumes may lose their ACLs and extended attributes. */
  readonly allowsArchives: boolean;
  readonly labels: Readonly<Record<string, string>>;
  /** The name of the host that gets its labels and volumes. */
  readonly successor: string | undefined;
  readonly volumes: readonly NodeVolume[];
  /** Describes a directory or an anonymous volume for which a service would wait, with the remedy. */
  readonly hostData?: string | undefined;
  /** The number of tasks that are assigned to the node and have not ended. */
  readonly tasks: number;
}

export interface Hosts extends Fleet {
  readonly nodes: readonly ClusterNode[];
}

export interface Situation extends Hosts {
  /** The instance that executes the steps. */
  readonly self: string;
  /** How long each host of `troubledHosts` has been in its present trouble. */
  readonly waitedMs: ReadonlyMap<string, number>;
}

/** A host is `missing` if its instance is in service, but has no node in the cluster. */
export type Trouble = "leaving" | "down" | "missing";

/** Matches the names of hosts on EC2. The cluster may also have other hosts. */
const INSTANCE_ID = /^i-[0-9a-f]{8,17}$/;

/** The hosts that need the leader's attention, by name. */
export function troubledHosts(hosts: Hosts): ReadonlyMap<string, Trouble> {
  const troubled = new Map<string, Trouble>();
  for (const { id, state } of hosts.instances) {
    if (state === "leaving") troubled.set(id, "leaving");
    if (state !== "in-service") continue;
    const nodes = hosts.nodes.filter(({ hostname }) => hostname === id);
    if (nodes.length === 0) troubled.set(id, "missing");
    // An operator drains a node before working on its host.
    else if (nodes.every(({ isDown, isDrained }) => isDown && !isDrained)) troubled.set(id, "down");
  }
  for (const { hostname } of leavingNodes(hosts)) troubled.set(hostname, "leaving");
  return troubled;
}

export function leavingNodes(hosts: Hosts): readonly ClusterNode[] {
  return hosts.nodes.filter((node) => {
    const state = instanceOf(node, hosts)?.state;
    if (state !== undefined) return state === "leaving" || state === "retained";
    // The instance was terminated without the lifecycle hook, as happens after a hardware failure.
    return hosts.isComplete && node.isDown && INSTANCE_ID.test(node.hostname);
  });
}

export function instanceOf({ hostname }: ClusterNode, { instances }: Fleet): Instance | undefined {
  return instances.find(({ id }) => id === hostname);
}

/** Whether the group is about to start an instance, or has started one that is not ready yet. */
export function lacksInstances({ name, size }: Group, { instances }: Fleet): boolean {
  const inService = instances.filter(
    ({ group, state }) => group.name === name && state === "in-service",
  );
  return inService.length < size;
}

/** The volumes that would be lost with the node's instance. There are none if it has already ended. */
export function volumesToKeep(node: ClusterNode, fleet: Fleet): readonly NodeVolume[] {
  if (instanceOf(node, fleet) === undefined) return [];
  return node.volumes.filter(
    ({ isDisposable, unconfirmed }) => !isDisposable || unconfirmed !== undefined,
  );
}

/** Whether volumes, directories or anonymous volumes would be lost with the node's instance. */
export function hasDataToKeep(node: ClusterNode, fleet: Fleet): boolean {
  return volumesToKeep(node, fleet).length > 0 || hostDataToKeep(node, fleet) !== undefined;
}

export function hostDataToKeep(node: ClusterNode, fleet: Fleet): string | undefined {
  return instanceOf(node, fleet) === undefined ? undefined : node.hostData;
}

/** The volumes among `volumesToKeep` that a successor can take. */
export function volumesToMove(node: ClusterNode, fleet: Fleet): readonly NodeVolume[] {
  return volumesToKeep(node, fleet).filter(({ isDisposable, isKept }) => !isDisposable && !isKept);
}

/** Measures how long hosts have been in trouble. A new leader counts from zero, which only delays it. */
export class TroubleTimer {
  #since: ReadonlyMap<string, { readonly trouble: Trouble; readonly atMs: number }> = new Map();

  observe(troubled: ReadonlyMap<string, Trouble>, nowMs: number): Situation["waitedMs"] {
    const since = [...troubled].map(([host, trouble]) => {
      const known = this.#since.get(host);
      return [host, known?.trouble === trouble ? known : { trouble, atMs: nowMs }] as const;
    });
    this.#since = new Map(since);
    return new Map(since.map(([host, { atMs }]) => [host, nowMs - atMs]));
  }
}
