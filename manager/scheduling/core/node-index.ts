/**
 * Nodes grouped into classes, each ordered by load. Nodes of a class have the same state, role,
 * labels, platform and plugins, so a filter on these is evaluated once per class, and the best node
 * of a class is its first.
 *
 * A changed load stays at its place in the list until the next search begins: moving it at once
 * would shift thousands of nodes for every task.
 */
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import type { Demand } from "./demand.js";
import { classAccepts } from "./filters.js";
import { byLoad, NodeLoad } from "./node-load.js";
import type { TaskKind } from "./task-kind.js";

/** With more changed nodes, sorting is faster than moving each. */
const MOVED_MAX = 16;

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
  /** The nodes that may be out of order. */
  readonly #changed = new Set<NodeLoad>();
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

  /** Classes whose nodes pass all class filters. They are in order until a load changes. */
  accepting(demand: Demand, service: ServiceId): readonly NodeClass[] {
    this.#restoreOrder();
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

  /** The load of a node that the caller is about to change. */
  changing(id: NodeId): NodeLoad | undefined {
    const load = this.#loads.get(id);
    if (load !== undefined) this.#changed.add(load);
    return load;
  }

  /** Counts an active task on a node: added (1) or removed (-1). */
  countTask(load: NodeLoad, kind: TaskKind, change: 1 | -1): void {
    const { serviceId: service } = kind;
    this.#changed.add(load);
    load.countTask(service, change);
    kind.count(load, change);
    let holders = this.#holders.get(service);
    if (holders === undefined) this.#holders.set(service, (holders = new Set()));
    if (load.tasksOf(service) > 0) holders.add(load);
    else holders.delete(load);
    if (holders.size === 0) this.#holders.delete(service);
  }

  #restoreOrder(): void {
    if (this.#changed.size === 0) return;
    const nodesOf = (load: NodeLoad): NodeLoad[] => this.#classOf.get(load)?.nodes ?? [];
    const changed = [...this.#changed];
    this.#changed.clear();
    if (changed.length > MOVED_MAX) {
      for (const nodes of new Set(changed.map(nodesOf))) nodes.sort(byLoad);
      return;
    }
    for (const load of changed) remove(load, nodesOf(load));
    for (const load of changed) insert(load, nodesOf(load));
  }

  #addToClass(load: NodeLoad): void {
    const key = classKey(load.node);
    let nodeClass = this.#classes.get(key);
    if (nodeClass === undefined) {
      this.#classes.set(key, (nodeClass = { key, nodes: [] }));
      this.#accepting.clear();
    }
    this.#classOf.set(load, nodeClass);
    nodeClass.nodes.push(load);
    this.#changed.add(load);
  }

  #removeFromClass(load: NodeLoad): void {
    const nodeClass = this.#classOf.get(load);
    remove(load, nodeClass?.nodes ?? []);
    this.#changed.delete(load);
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
    description?.Network?.Fault !== undefined,
    description?.ContainerOptions,
    description?.Engine?.Labels,
    description?.Engine?.Plugins,
  ]);
}

function remove(load: NodeLoad, nodes: NodeLoad[]): void {
  nodes.splice(nodes.indexOf(load), 1);
}

/** @param nodes in order */
function insert(load: NodeLoad, nodes: NodeLoad[]): void {
  let low = 0;
  let high = nodes.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (byLoad(nodes[middle] as NodeLoad, load) < 0) low = middle + 1;
    else high = middle;
  }
  nodes.splice(low, 0, load);
}
