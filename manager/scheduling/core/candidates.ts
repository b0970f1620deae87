/**
 * The eligible nodes for a group of tasks, best first. `next` takes a node out; after it got its
 * task, `putBack` makes it available for another one.
 */
import type { PlacementStrategy } from "../../../shared/docker-api/swarm-spec.js";
import { spreadValue } from "../../../shared/model/spread-label.js";
import type { Demand } from "./demand.js";
import { nodeAccepts } from "./filters.js";
import { Heap } from "./heap.js";
import type { NodeClass, NodeIndex } from "./node-index.js";
import { byFullness, byLoad, type NodeLoad } from "./node-load.js";
import type { TaskKind } from "./task-kind.js";

export interface Candidates {
  /** The best node that accepts one more task; undefined if there is none. */
  next(): NodeLoad | undefined;
  /** Call once for each node returned by `next`, after its task was counted. */
  putBack(node: NodeLoad): void;
}

/** Whether the search may return the node at all. */
export type NodePredicate = (node: NodeLoad) => boolean;

/** The group of tasks to find nodes for. */
export interface CandidateSearch {
  readonly kind: TaskKind;
  readonly demand: Demand;
  readonly admits: NodePredicate;
  readonly strategy: PlacementStrategy;
}

/**
 * Prefers nodes with the fewest tasks of the same kind, then of the service, then the least load.
 */
export class SpreadByService implements Candidates {
  readonly #search: CandidateSearch;
  /** Nodes with tasks of the service: few for a new service, all for a large one. */
  readonly #holding: Heap<NodeLoad>;
  /** One cursor per node class for nodes without tasks of the service; the least loaded on top. */
  readonly #unused: Heap<Cursor>;

  constructor(index: NodeIndex, search: CandidateSearch) {
    this.#search = search;
    const { demand } = search;
    const { serviceId: service } = search.kind;
    const classes = index.accepting(demand, service);
    const accepted = new Set<string | undefined>(classes.map(({ key }) => key));
    const holding = [...index.holders(service)].filter(
      (node) => accepted.has(index.classOf(node)) && this.#accepts(node),
    );
    this.#holding = new Heap(byKind(search.kind), holding);
    const cursors = classes
      .filter(({ nodes }) => nodes.length > 0)
      .map((nodeClass) => new Cursor(nodeClass));
    this.#unused = new Heap((a, b) => byLoad(a.node, b.node), cursors);
  }

  next(): NodeLoad | undefined {
    return this.#nextUnused() ?? this.#holding.pop();
  }

  putBack(node: NodeLoad): void {
    if (this.#accepts(node)) this.#holding.push(node);
  }

  #nextUnused(): NodeLoad | undefined {
    for (let cursor = this.#unused.peek(); cursor !== undefined; cursor = this.#unused.peek()) {
      const node = cursor.node;
      cursor.advance();
      this.#unused.pop();
      if (!cursor.ended) this.#unused.push(cursor);
      if (node.tasksOf(this.#search.kind.serviceId) === 0 && this.#accepts(node)) return node;
    }
    return undefined;
  }

  #accepts(node: NodeLoad): boolean {
    return accepts(this.#search, node);
  }
}

/** A position in a class's list. Only the loads before it change, so the rest stays in order. */
class Cursor {
  readonly #nodes: readonly NodeLoad[];
  #position = 0;

  constructor(nodeClass: NodeClass) {
    this.#nodes = nodeClass.nodes;
  }

  get ended(): boolean {
    return this.#position >= this.#nodes.length;
  }

  get node(): NodeLoad {
    return this.#nodes[this.#position] as NodeLoad;
  }

  advance(): void {
    this.#position += 1;
  }
}

/**
 * Spreads evenly over the values of the first label, within each over those of the second, and so
 * on; within the last by the cluster's strategy. As in Docker, nodes without the label form a
 * branch of their own. Without labels all nodes form one branch.
 */
export class SpreadByLabels implements Candidates {
  readonly #search: CandidateSearch;
  readonly #root: Branch;

  constructor(index: NodeIndex, search: CandidateSearch) {
    this.#search = search;
    const { demand } = search;
    const { serviceId: service } = search.kind;
    this.#root = new Branch(search);
    for (const { nodes } of index.accepting(demand, service)) {
      for (const node of nodes) this.#root.add(node, this.#path(node), this.#room(node));
    }
  }

  next(): NodeLoad | undefined {
    return this.#root.next();
  }

  putBack(node: NodeLoad): void {
    this.#root.putBack(node, this.#path(node), this.#room(node));
  }

  #path(node: NodeLoad): readonly string[] {
    return this.#search.demand.spreadOver.map((label) => spreadValue(label, node.node));
  }

  #room(node: NodeLoad): Room {
    return accepts(this.#search, node) ? "open" : "full";
  }
}

/** Whether a node accepts another task. */
type Room = "open" | "full";

class Branch {
  readonly #search: CandidateSearch;
  /**
   * The value of the label. It breaks ties, because the order of the children depends on past
   * events.
   */
  readonly #value: string;
  readonly #children = new Map<string, Branch>();
  readonly #nodes: Heap<NodeLoad>;
  /** Tasks of the service on the nodes of this branch, including full nodes. */
  #tasks = 0;
  /** Subset of `#tasks` that is of the same kind as the tasks to be placed. */
  #tasksOfKind = 0;
  /** Nodes of this branch that accept another task. */
  #openNodes = 0;

  constructor(search: CandidateSearch, value = "") {
    this.#search = search;
    this.#value = value;
    this.#nodes = new Heap(search.strategy === "binpack" ? byFullness : byKind(search.kind));
  }

  add(node: NodeLoad, path: readonly string[], room: Room): void {
    const { kind } = this.#search;
    this.#tasks += node.tasksOf(kind.serviceId);
    this.#tasksOfKind += kind.tasksOn(node);
    if (room === "open") this.#openNodes += 1;
    const [value, ...rest] = path;
    if (value === undefined) {
      if (room === "open") this.#nodes.push(node);
    } else {
      this.#child(value).add(node, rest, room);
    }
  }

  putBack(node: NodeLoad, path: readonly string[], room: Room): void {
    this.#tasks += 1;
    this.#tasksOfKind += 1;
    if (room === "open") this.#openNodes += 1;
    const [value, ...rest] = path;
    if (value !== undefined) this.#child(value).putBack(node, rest, room);
    else if (room === "open") this.#nodes.push(node);
  }

  next(): NodeLoad | undefined {
    if (this.#openNodes === 0) return undefined;
    this.#openNodes -= 1;
    return this.#emptiestChild()?.next() ?? this.#nodes.pop();
  }

  #emptiestChild(): Branch | undefined {
    let emptiest: Branch | undefined;
    for (const child of this.#children.values()) {
      if (child.#openNodes === 0) continue;
      if (emptiest === undefined || child.#isEmptierThan(emptiest)) emptiest = child;
    }
    return emptiest;
  }

  #isEmptierThan(other: Branch): boolean {
    const difference = this.#tasksOfKind - other.#tasksOfKind || this.#tasks - other.#tasks;
    return difference === 0 ? this.#value < other.#value : difference < 0;
  }

  #child(value: string): Branch {
    let child = this.#children.get(value);
    if (child === undefined) this.#children.set(value, (child = new Branch(this.#search, value)));
    return child;
  }
}

function accepts({ demand, kind, admits }: CandidateSearch, node: NodeLoad): boolean {
  return admits(node) && nodeAccepts(node, demand, kind.serviceId);
}

/** Fewest tasks of the kind first, then of the service, then least load. */
function byKind(kind: TaskKind): (a: NodeLoad, b: NodeLoad) => number {
  const { serviceId } = kind;
  const byService = (a: NodeLoad, b: NodeLoad): number =>
    a.tasksOf(serviceId) - b.tasksOf(serviceId) || byLoad(a, b);
  if (kind.isOnly) return byService;
  return (a, b) => kind.tasksOn(a) - kind.tasksOn(b) || byService(a, b);
}
