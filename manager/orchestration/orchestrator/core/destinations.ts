/**
 * Nodes that a task may move to, according to the scheduler's own filters. The scheduler still
 * decides on each placement; a node that it rejects is not tried again.
 */
import { needsIpsec } from "../../../../shared/model/encryption-switch.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import type { Network } from "../../../../shared/model/network.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { type Demand, demandOf } from "../../../scheduling/core/demand.js";
import type { FilterFailure } from "../../../scheduling/core/filter-failure.js";
import { classAccepts, filterFailures, nodeAccepts } from "../../../scheduling/core/filters.js";
import { NodeLoad } from "../../../scheduling/core/node-load.js";
import {
  withMemberVolumes,
  withNetworkDirectories,
} from "../../../scheduling/core/revision-state.js";
import { networkDirectories } from "../../../scheduling/volumes/core/volume-demands.js";
import type { StoreView } from "../../../store/core/view.js";

export class Destinations {
  readonly #view: StoreView;
  readonly #serviceId: ServiceId;
  readonly #demand: Demand | undefined;
  readonly #demands = new Map<string, Demand | undefined>();
  readonly #loads = new Map<NodeId, NodeLoad>();
  readonly #encryptedNetworks: readonly Network[];
  readonly #isIgnored: (task: Task) => boolean;

  /**
   * Finds destinations for tasks of one revision of the service.
   * @param isIgnored the tasks whose room counts as free
   */
  constructor(
    view: StoreView,
    serviceId: ServiceId,
    revision: number,
    isIgnored: (task: Task) => boolean = () => false,
  ) {
    this.#isIgnored = isIgnored;
    this.#view = view;
    this.#encryptedNetworks = view.networks().filter(needsIpsec);
    this.#serviceId = serviceId;
    const demand = this.#demandOf(serviceId, revision);
    const shares = networkDirectories(view, serviceId, revision);
    this.#demand = demand && withNetworkDirectories(demand, shares);
  }

  /** Labels to spread over, outermost first. */
  get spreadOver(): readonly string[] {
    return this.#demand?.spreadOver ?? [];
  }

  accepts(node: Node): boolean {
    const demand = this.#demand;
    if (demand === undefined) return false;
    const load = this.#loadOf(node);
    return (
      classAccepts(load, demand, this.#serviceId) && nodeAccepts(load, demand, this.#serviceId)
    );
  }

  /** Why the node rejects this waiting task of the revision; empty if it accepts it. */
  failures(node: Node, task: Task): readonly FilterFailure[] {
    if (this.#demand === undefined) return [];
    const service = this.#view.service(this.#serviceId);
    const template = this.#view.revision(this.#serviceId, task.revision)?.template ?? {};
    const demand =
      task.nodeId === undefined ? withMemberVolumes(this.#demand, service, template) : this.#demand;
    return filterFailures(this.#loadOf(node), demand, this.#serviceId);
  }

  /** Active tasks of all services on the node. */
  tasksOn(node: Node): number {
    return this.#loadOf(node).tasks;
  }

  /** Reserves resources for a task that will move to the node. */
  reserve(node: Node): void {
    if (this.#demand === undefined) return;
    const load = this.#loadOf(node);
    load.reserve(this.#demand, load.chooseGenerics(this.#demand.generics));
    load.countTask(this.#serviceId, 1);
  }

  #loadOf(node: Node): NodeLoad {
    const known = this.#loads.get(node.id);
    if (known !== undefined) return known;
    const load = new NodeLoad(node, 0);
    for (const task of this.#view.tasksOfNode(node.id)) this.#count(load, task);
    this.#loads.set(node.id, load);
    return load;
  }

  /** A task that is moving to the node counts as already there. */
  #count(load: NodeLoad, task: Task): void {
    if (isTerminal(task.status.state) || this.#isIgnored(task)) return;
    const demand = this.#demandOf(task.serviceId, task.revision);
    if (demand !== undefined) load.reserve(demand, task.generics);
    if (shouldRun(task.desired)) load.countTask(task.serviceId, 1);
  }

  #demandOf(serviceId: ServiceId, number: number): Demand | undefined {
    const key = `${serviceId}/${number}`;
    if (!this.#demands.has(key)) {
      const revision = this.#view.revision(serviceId, number);
      this.#demands.set(key, revision && demandOf(revision, this.#encryptedNetworks));
    }
    return this.#demands.get(key);
  }
}
