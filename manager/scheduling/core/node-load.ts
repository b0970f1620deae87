/** A node's capacity, the resources that its tasks hold, and its task counts per service. */
import { genericCapacity, type GenericDemand } from "../../../shared/model/generic-resources.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import {
  addResources,
  fits,
  NO_RESOURCES,
  offeredResources,
  type Resources,
  subtractResources,
} from "../../../shared/model/resources.js";
import type { GenericShare } from "../../../shared/model/task.js";
import type { Demand } from "./demand.js";
import { GenericResourcePool } from "./generic-resource-pool.js";

export class NodeLoad {
  /** Order of registration: breaks ties between equally loaded nodes. */
  readonly rank: number;
  #node: Node;
  #capacity: Resources;
  #reserved: Resources = NO_RESOURCES;
  #tasks = 0;
  #share = 0;
  readonly #tasksOf = new Map<ServiceId, number>();
  readonly #ports = new Map<string, number>();

  readonly #generics = new GenericResourcePool();

  constructor(node: Node, rank: number) {
    this.rank = rank;
    this.#node = node;
    this.#capacity = offeredResources(node);
    this.#generics.setCapacity(genericCapacity(node));
  }

  get node(): Node {
    return this.#node;
  }

  /** Updates the node's spec and description; the resources held by its tasks stay. */
  updateNode(node: Node): void {
    this.#node = node;
    this.#capacity = offeredResources(node);
    this.#generics.setCapacity(genericCapacity(node));
    this.#share = this.#reservedShare();
  }

  /** Active tasks on this node. */
  get tasks(): number {
    return this.#tasks;
  }

  /** The larger of the reserved shares of CPU and memory, in thousandths. */
  get share(): number {
    return this.#share;
  }

  get available(): Resources {
    return subtractResources(this.#capacity, this.#reserved);
  }

  tasksOf(service: ServiceId): number {
    return this.#tasksOf.get(service) ?? 0;
  }

  hasRoomFor(resources: Resources): boolean {
    return fits(resources, this.available);
  }

  portsFree(ports: readonly string[]): boolean {
    return ports.every((port) => !this.#ports.has(port));
  }

  hasGenerics(demands: readonly GenericDemand[]): boolean {
    return demands.length === 0 || this.#generics.hasRoomFor(demands);
  }

  genericsLeft(kind: string): number {
    return this.#generics.left(kind);
  }

  /** The generic resources that a task would get; undefined if it requests none. */
  chooseGenerics(demands: readonly GenericDemand[]): readonly GenericShare[] | undefined {
    return demands.length === 0 ? undefined : this.#generics.choose(demands);
  }

  /**
   * Reserves a task's resources and ports, from its assignment until its reported end.
   * @param generics assigned to the task
   */
  reserve(demand: Demand, generics: readonly GenericShare[] | undefined): void {
    if (demand.isFree) return;
    if (generics !== undefined) this.#generics.count(generics, 1);
    this.#reserved = addResources(this.#reserved, demand.resources);
    for (const port of demand.hostPorts) count(this.#ports, port, 1);
    this.#share = this.#reservedShare();
  }

  release(demand: Demand, generics: readonly GenericShare[] | undefined): void {
    if (demand.isFree) return;
    if (generics !== undefined) this.#generics.count(generics, -1);
    this.#reserved = subtractResources(this.#reserved, demand.resources);
    for (const port of demand.hostPorts) count(this.#ports, port, -1);
    this.#share = this.#reservedShare();
  }

  /** Counts an active task: added (1) or removed (-1). */
  countTask(service: ServiceId, change: 1 | -1): void {
    this.#tasks += change;
    count(this.#tasksOf, service, change);
  }

  #reservedShare(): number {
    return Math.max(
      share(this.#reserved.nanoCpus, this.#capacity.nanoCpus),
      share(this.#reserved.memoryBytes, this.#capacity.memoryBytes),
    );
  }
}

function share(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.floor((part * 1000) / whole);
}

function count<Key>(counts: Map<Key, number>, key: Key, change: 1 | -1): void {
  const sum = (counts.get(key) ?? 0) + change;
  if (sum === 0) counts.delete(key);
  else counts.set(key, sum);
}

/**
 * Least loaded first: by reserved share, then by number of tasks, then by rank, for a total order.
 */
export function byLoad(a: NodeLoad, b: NodeLoad): number {
  return a.share - b.share || a.tasks - b.tasks || a.rank - b.rank;
}

/** Fullest first, so that whole nodes stay free; ties by rank. */
export function byFullness(a: NodeLoad, b: NodeLoad): number {
  return b.share - a.share || b.tasks - a.tasks || a.rank - b.rank;
}
