/**
 * Measures how evenly the tasks of a service are spread: over the values of the first spread label,
 * within each over those of the second, and so on, and finally over the nodes.
 *
 * The measure has one number per level: the sum of the squares of the task counts of its branches,
 * outermost level first. Spreads are compared lexicographically; lower is more even. Moving a task
 * from a branch of `a` tasks to one of `b` changes the number by 2 (b - a + 1): an improvement if a
 * exceeds b by at least two, neutral at one. The numbers are integers that only decrease, so any
 * sequence of improving moves terminates.
 */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { spreadValue } from "../../../../../shared/model/spread-label.js";

export interface SpreadOver {
  /** `node.labels.zone`, outermost first. */
  readonly labels: readonly string[];
  /** `packed`: the distribution over nodes within a branch does not matter (binpack). */
  readonly nodes: "spread" | "packed";
}

/**
 * The improvement by a move: half of the change of each level's number, outermost first. The first
 * value that is not 0 is negative.
 */
export type Gain = readonly number[];

/** Largest gain first; at equal values the next level decides. */
export function compareGains(a: Gain, b: Gain): number {
  const level = a.findIndex((change, i) => change !== b[i]);
  return (a[level] ?? 0) - (b[level] ?? 0);
}

export class Spread {
  readonly #over: SpreadOver;
  readonly #tasks = new Map<string, number>();
  readonly #branches = new Map<NodeId, readonly string[]>();

  constructor(over: SpreadOver) {
    this.#over = over;
  }

  /** @param change tasks added to the node (negative: removed) */
  count(node: Node, change: number): void {
    for (const branch of this.#branchesOf(node)) {
      this.#tasks.set(branch, this.#tasksIn(branch) + change);
    }
  }

  /** The gain of moving a task; undefined if the spread would not improve. */
  gain(from: Node, to: Node): Gain | undefined {
    const sources = this.#branchesOf(from);
    const targets = this.#branchesOf(to);
    const changes = sources.map((source, level) => {
      const target = targets[level] ?? source;
      return source === target ? 0 : this.#tasksIn(target) - this.#tasksIn(source) + 1;
    });
    const first = changes.find((change) => change !== 0) ?? 0;
    return first < 0 ? changes : undefined;
  }

  /** Equal for nodes that are interchangeable as source or target of a move. */
  groupKey(node: Node): string {
    const branches = this.#branchesOf(node);
    const zone = branches[this.#over.labels.length - 1] ?? "";
    const own = branches[this.#over.labels.length];
    return `${own === undefined ? "" : this.#tasksIn(own)}/${zone}`;
  }

  #tasksIn(branch: string): number {
    return this.#tasks.get(branch) ?? 0;
  }

  /** One name per level, each with the previous one as prefix. */
  #branchesOf(node: Node): readonly string[] {
    const known = this.#branches.get(node.id);
    if (known !== undefined) return known;
    const path: string[] = [];
    const branches = this.#over.labels.map((label) => {
      path.push(spreadValue(label, node));
      return JSON.stringify(path);
    });
    if (this.#over.nodes === "spread") branches.push(`${branches.at(-1) ?? ""}${node.id}`);
    this.#branches.set(node.id, branches);
    return branches;
  }
}
