/** The cluster of this host, through the API of its `skepd`. */
import { NO_PLAN } from "../../../cli/cluster/drain/drain.js";
import { API_VERSION, Client } from "../../../cli/daemon/client.js";
import { chooseAddress, parseAddress } from "../../../cli/daemon/endpoint.js";
import { DaemonResponseError } from "../../../cli/errors.js";
import { readOperation, resultOf } from "../../../cli/operations/follow-operation.js";
import { updateNode } from "../../../cli/operations/update-node.js";
import { unless } from "../../../cli/optional-answer.js";
import { MINUTE_NS } from "../../../shared/core/time.js";
import type { BackupStatus, BegunOperation } from "../../../shared/docker-api/backups.js";
import { describeLeftBehind, type HostData } from "../../../shared/docker-api/host-data.js";
import type { DrainPlan } from "../../../shared/docker-api/maintenance.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { OPERATIONS_FORMAT } from "../../../shared/docker-api/operation.js";
import type { RegistryLogin } from "../../../shared/docker-api/registry.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { operationNoun } from "../../../shared/model/operation-noun.js";
import { ROUTER_LABELS } from "../../../shared/model/settings/table/router.js";
import { isTerminal, observedRank, type ObservedState } from "../../../shared/model/task-state.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { DRAIN_DEADLINE_MINUTES } from "../core/shared-settings.js";
import { ARCHIVES_LABEL, isDisposable, isReplaced } from "./core/handover.js";
import type { ClusterNode } from "./core/situation.js";

/** The label of a leaving node with the name of the host that gets its other labels and its volumes. */
const SUCCESSOR_LABEL = "skep.aws.successor";
/** The first format of the state whose release moves volumes from node to node. */
const MOVES_FORMAT = 9;
const OPERATION_POLL_MS = 500;

/** Methods throw DaemonUnreachableError and DaemonResponseError. */
export class Cluster {
  readonly client: Client;
  readonly #signal: AbortSignal;

  constructor(env: NodeJS.ProcessEnv, signal: AbortSignal) {
    const endpoint = parseAddress(chooseAddress(undefined, env));
    this.client = new Client({ endpoint, apiVersion: API_VERSION, signal });
    this.#signal = signal;
  }

  /** Returns the state of this host. It counts as a `manager` only once it has a vote. */
  async state(): Promise<"outside" | "joining" | "worker" | "manager"> {
    const { Swarm: swarm } = await this.client.request("GET /info");
    if (swarm?.LocalNodeState === "pending") return "joining";
    if (swarm?.LocalNodeState !== "active") return "outside";
    if (!swarm.ControlAvailable) return "worker";
    const node = await this.client.request("GET /nodes/:id", { id: swarm.NodeID });
    return node.ManagerStatus?.Reachability === "reachable" ? "manager" : "worker";
  }

  /**
   * Whether this host is the leader. This call is cheap, unlike `state`, for which `skepd` asks the
   * engine.
   */
  async leads(): Promise<boolean> {
    try {
      const { role } = await this.client.request("GET /skep/v1/swarm/raft");
      return role === "leader";
    } catch (error) {
      // This host is not in a cluster yet, or is not a manager.
      if (error instanceof DaemonResponseError && error.code === "unavailable") return false;
      throw error;
    }
  }

  /** Lists the nodes, without their volumes and the numbers of their tasks. */
  async nodes(): Promise<readonly ClusterNode[]> {
    const nodes = await this.client.request("GET /nodes");
    return nodes.map((node) => {
      const {
        [SUCCESSOR_LABEL]: successor,
        [ARCHIVES_LABEL]: archives,
        ...labels
      } = node.Spec.Labels ?? {};
      return {
        id: node.ID,
        hostname: node.Description.Hostname ?? "",
        role: roleOf(node),
        isDrained: node.Spec.Availability === "drain",
        drainWait: node.Status.DrainWaits?.join("; "),
        isDown: node.Status.State === "down",
        takesTasks: node.Spec.Availability === "active" && node.Status.State === "ready",
        isOutdated: (node.Description.Release?.StateFormat ?? 1) < MOVES_FORMAT,
        allowsArchives: archives === "true",
        labels,
        successor,
        volumes: [],
        tasks: 0,
      };
    });
  }

  async withTasks(node: ClusterNode): Promise<ClusterNode> {
    const query = { filters: JSON.stringify({ node: [node.id] }) };
    const tasks = await this.client.request("GET /tasks", { query });
    const states = tasks.map(({ Status }) => Status.State as ObservedState);
    // A task that waits for this node, because its volumes are or were there, does not run on it.
    const placed = states.filter((state) => observedRank(state) >= observedRank("assigned"));
    return { ...node, tasks: placed.filter((state) => !isTerminal(state)).length };
  }

  /** @param troubled the names of the hosts that may lose their instances */
  async withVolumes(
    nodes: readonly ClusterNode[],
    troubled: readonly string[],
  ): Promise<readonly ClusterNode[]> {
    const services = await this.client.request("GET /services");
    const specs = services.map(({ Spec }) => Spec);
    const all = await this.volumes();
    const hostData = await this.#hostData();
    const volumesOn = ({ id }: ClusterNode): ClusterVolume[] =>
      all.filter(({ NodeID }) => NodeID === id);
    // The volumes of a live node move if they can, which saves their group the time without a spare member.
    const isAtRisk = (volume: ClusterVolume, node: ClusterNode): boolean =>
      troubled.includes(node.hostname) &&
      volume.Role === "current" &&
      (node.isDown || isDisposable(volume, specs));
    const { Members, UnconfirmedMembers = [] } = await this.#planDrain(
      nodes.filter((node) => volumesOn(node).some((volume) => isAtRisk(volume, node))),
    );
    return nodes.map((node) => {
      const volumes = volumesOn(node).map((volume) => {
        const isSame = ({ Key }: { readonly Key: string }): boolean =>
          Key === volume.Key && isAtRisk(volume, node);
        return {
          name: volume.Name,
          isUsed: volume.Tasks.length > 0,
          isKept: isReplaced(volume, all),
          isDisposable: isDisposable(volume, specs) || Members.some(isSame),
          unconfirmed: UnconfirmedMembers.find(isSame)?.Reason,
        };
      });
      const data = hostData.find(({ NodeID }) => NodeID === node.id);
      return { ...node, volumes, hostData: data && describeLeftBehind(data) };
    });
  }

  /**
   * The managers decide which replicas can be given up, as they do for `skep cluster remove`. One plan has
   * all nodes, so that two replicas that leave together do not count for each other.
   */
  async #planDrain(nodes: readonly ClusterNode[]): Promise<DrainPlan> {
    if (nodes.length === 0) return NO_PLAN;
    const body = { Nodes: nodes.map(({ id }) => id) };
    return await this.client.request("POST /skep/v1/drain/plan", { body });
  }

  async volumes(): Promise<readonly ClusterVolume[]> {
    return await this.client.request("GET /skep/v1/volumes");
  }

  /** Lists the names of the hosts that have volumes, or directories with which services stay. */
  async hostsWithData(): Promise<readonly string[]> {
    const ids = new Set((await this.#hostData()).map(({ NodeID }) => NodeID));
    const nodes = ids.size === 0 ? [] : await this.nodes();
    return [
      ...(await this.volumes()).map(({ Hostname }) => Hostname),
      ...nodes.filter(({ id }) => ids.has(id)).map(({ hostname }) => hostname),
    ];
  }

  async #hostData(): Promise<readonly HostData[]> {
    return (await unless("unknown-route", this.client.request("GET /skep/v1/host-data"))) ?? [];
  }

  async carriesOutOperations(): Promise<boolean> {
    const nodes = await this.client.request("GET /nodes");
    return nodes
      .filter((node) => roleOf(node) !== "worker")
      .every(({ Description }) => (Description.Release?.StateFormat ?? 1) >= OPERATIONS_FORMAT);
  }

  /** Has the leader move the volumes, and waits for that. @throws FailedPreconditionError */
  async handOver({ id }: ClusterNode, successor: ClusterNode, keys: string[]): Promise<void> {
    const body = { Successor: successor.id, Volumes: keys };
    const { ID } = await this.client.request("POST /skep/v1/nodes/:id/handover", { id, body });
    let operation = await readOperation(this.client, ID);
    while (operation.State === "running")
      operation = await readOperation(this.client, ID, operation.Version);
    if (operation.State !== "succeeded") throw new FailedPreconditionError(resultOf(operation));
  }

  /** Moves the volume with its group. A move that is running already is followed. */
  async move({ Key, Name, NodeID }: ClusterVolume, successor: ClusterNode): Promise<void> {
    const request = { id: Key ?? Name, query: { node: NodeID, to: successor.id, stop: true } };
    await this.follow(await this.client.request("POST /skep/v1/volumes/:id/move", request));
  }

  /**
   * Waits for the end of an operation.
   * @throws FailedPreconditionError if it has failed
   */
  async follow({ ID: id }: BegunOperation): Promise<void> {
    if (id === "") return;
    for (;;) {
      const status = await this.client.request("GET /skep/v1/volume-operations/:id", { id });
      if (!("Result" in status)) await systemClock.sleep(OPERATION_POLL_MS, this.#signal);
      else if (status.Result === "completed") return;
      else
        throw new FailedPreconditionError(
          `the ${operationNoun(status.Operation)} failed: ${status.Message}`,
        );
    }
  }

  async stateBackups(): Promise<{
    readonly repository: string | undefined;
    readonly state: BackupStatus | undefined;
  }> {
    const { Repository, Volumes } = await this.client.request("GET /skep/v1/backups");
    return { repository: Repository, state: Volumes.find(({ Name }) => Name === CLUSTER_BACKUP) };
  }

  async appoint({ id }: ClusterNode, { hostname }: ClusterNode): Promise<void> {
    await updateNode(this.client, id, ({ Spec }) => {
      return { ...Spec, Labels: { ...Spec.Labels, [SUCCESSOR_LABEL]: hostname } };
    });
  }

  /** The successor keeps the values that it has. */
  async label({ labels }: ClusterNode, successor: ClusterNode): Promise<void> {
    await updateNode(this.client, successor.id, ({ Spec }) => {
      return { ...Spec, Labels: { ...labels, ...Spec.Labels } };
    });
  }

  async drain({ id }: ClusterNode): Promise<void> {
    const body = { Within: DRAIN_DEADLINE_MINUTES * MINUTE_NS };
    await this.client.request("POST /skep/v1/nodes/:id/drain", { id, body });
  }

  async demote({ id }: ClusterNode): Promise<void> {
    await updateNode(this.client, id, ({ Spec }) => ({ ...Spec, Role: "worker" }));
  }

  async remove({ id }: ClusterNode): Promise<void> {
    await this.client.request("DELETE /nodes/:id", { id, query: { force: true } });
  }

  /** Ranges that a user has set stay as they are. */
  async trustProxiesByDefault(ranges: readonly string[]): Promise<void> {
    if (ranges.length === 0) return;
    const { Spec, Version } = await this.client.request("GET /swarm");
    const label = ROUTER_LABELS.trustedProxies;
    if (Spec.Labels?.[label] !== undefined) return;
    const body = { ...Spec, Labels: { ...Spec.Labels, [label]: ranges.join("\n") } };
    await this.client.request("POST /swarm/update", { query: { version: Version.Index }, body });
  }

  async registryLogins(): Promise<readonly RegistryLogin[]> {
    return await this.client.request("GET /skep/v1/registries");
  }

  async logIn(registry: string, username: string, password: string): Promise<void> {
    const body = { username, password, serveraddress: registry };
    await this.client.request("POST /skep/v1/registries/login", { body });
  }
}

function roleOf({ ManagerStatus, Spec }: Node): ClusterNode["role"] {
  if (Spec.Role === "manager") return "manager";
  return ManagerStatus === undefined ? "worker" : "demoting";
}
