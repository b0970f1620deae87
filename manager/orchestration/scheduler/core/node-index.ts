/**
 * Nodes grouped into classes, each ordered by load. Nodes of a class have the same state, role,
 * labels, platform and plugins, so a filter on these is evaluated once per class, and the best node
 * of a class is its first.
 *
 * Invariant: a class's list is ordered by `byLoad`. A node's load may change only while the node is
 * removed from its list (`change` does both; `take` and `giveBack` in two steps), or during
 * `changeMany`, which sorts all lists at the end.
 */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import type { Node } from "../../../../shared/model/node.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import type { Demand } from "./demand.js";
import { classAccepts } from "./filters.js";
import { byLoad, NodeLoad } from "./node-load.js";
import type { TaskKind } from "./task-kind.js";

export interface NodeClass {
  readonly key: string;
  /** Least loaded first. */
  readonly nodes: NodeLoad[];
}

export class NodeIndex {
  readonly #loads = new Map<NodeId, NodeLoad>();
  #nextRank = 0;
  readonly #classOf = new Map<NodeLoad, NodeClass>();
  readonly #classes = new Map<string, NodeClass>();
  readonly #holders = new Map<ServiceId, Set<NodeLoad>>();
  /** `deferred`: `changeMany` sorts the lists at the end. */
  #order: "sorted" | "deferred" = "sorted";
  /** Cache by requirement; cleared when a class is added or removed. */
  readonly #accepting = new Map<string, readonly NodeClass[]>();

  get(id: NodeId): NodeLoad | undefined {
    return this.#loads.get(id);
  }

  all(): Iterable<NodeLoad> {
    return this.#loads.values();
  }

  setNode(node: Node): void {
    const known = this.#loads.get(node.id);
    if (known === undefined) {
      const load = new NodeLoad(node, this.#nextRank++);
      this.#loads.set(node.id, load);
      this.#addToClass(load);
    } else {
      this.#removeFromClass(known);
      known.updateNode(node);
      this.#addToClass(known);
    }
  }

  removeNode(id: NodeId): void {
    const load = this.#loads.get(id);
    if (load === undefined) return;
    this.#removeFromClass(load);
    this.#loads.delete(id);
    for (const holders of this.#holders.values()) holders.delete(load);
  }

  classOf(load: NodeLoad): string | undefined {
    return this.#classOf.get(load)?.key;
  }

  /** Classes whose nodes pass all class filters. */
  accepting(demand: Demand, service: ServiceId): readonly NodeClass[] {
    const known = this.#accepting.get(demand.requirement);
    if (known !== undefined) return known;
    const accepting = [...this.#classes.values()].filter(({ nodes: [first] }) => {
      return first !== undefined && classAccepts(first, demand, service);
    });
    this.#accepting.set(demand.requirement, accepting);
    return accepting;
  }

  /** Nodes with active tasks of the service. */
  holders(service: ServiceId): Iterable<NodeLoad> {
    return this.#holders.get(service) ?? [];
  }

  /** Changes a node's load and restores the order of its class. */
  change(id: NodeId, change: (load: NodeLoad) => void): void {
    const load = this.#loads.get(id);
    if (load === undefined) return;
    if (this.#order === "deferred") {
      change(load);
      return;
    }
    this.take(load);
    change(load);
    this.giveBack(load);
  }

  /** Makes many changes, and sorts the lists once at the end. */
  changeMany(changes: () => void): void {
    this.#order = "deferred";
    try {
      changes();
    } finally {
      this.#order = "sorted";
      for (const { nodes } of this.#classes.values()) nodes.sort(byLoad);
    }
  }

  /** Removes a node from its class's list, so that its load may change. */
  take(load: NodeLoad): void {
    const nodes = this.#classOf.get(load)?.nodes;
    nodes?.splice(positionOf(load, nodes), 1);
  }

  /** Inserts a removed node at its new position. */
  giveBack(load: NodeLoad): void {
    const nodes = this.#classOf.get(load)?.nodes;
    nodes?.splice(positionOf(load, nodes), 0, load);
  }

  /** Counts an active task on a removed node: added (1) or removed (-1). */
  countTask(load: NodeLoad, kind: TaskKind, change: 1 | -1): void {
    const { serviceId: service } = kind;
    load.countTask(service, change);
    kind.count(load, change);
    let holders = this.#holders.get(service);
    if (holders === undefined) this.#holders.set(service, (holders = new Set()));
    if (load.tasksOf(service) > 0) holders.add(load);
    else holders.delete(load);
    if (holders.size === 0) this.#holders.delete(service);
  }

  #addToClass(load: NodeLoad): void {
    const key = classKey(load.node);
    let nodeClass = this.#classes.get(key);
    if (nodeClass === undefined) {
      this.#classes.set(key, (nodeClass = { key, nodes: [] }));
      this.#accepting.clear();
    }
    this.#classOf.set(load, nodeClass);
    this.giveBack(load);
  }

  #removeFromClass(load: NodeLoad): void {
    this.take(load);
    const nodeClass = this.#classOf.get(load);
    this.#classOf.delete(load);
    if (nodeClass?.nodes.length === 0) {
      this.#classes.delete(nodeClass.key);
      this.#accepting.clear();
    }
  }
}

/** Covers exactly the attributes that `classAccepts` reads. */
function classKey({ status, spec, description }: Node): string {
  return canonicalText([
    status.state,
    spec.Availability,
    spec.Role,
    spec.Labels,
    description?.Platform,
    description?.Release?.StateFormat,
    description?.Disk?.Full,
    description?.ContainerOptions,
    description?.Engine?.Labels,
    description?.Engine?.Plugins,
  ]);
}

/** The position of `load` in the ordered list, or its insertion point. */
function positionOf(load: NodeLoad, nodes: readonly NodeLoad[]): number {
  let [low, high] = [0, nodes.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const at = nodes[middle] as NodeLoad;
    if (at === load) return middle;
    if (byLoad(at, load) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
