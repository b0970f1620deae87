/**
 * Greedy choice of rebalance moves: repeatedly takes the move that improves the spread most, until
 * no move improves it.
 */
import type { Node } from "../../../../../shared/model/node.js";
import type { Destinations } from "../destinations.js";
import type { Slot } from "../slot.js";
import { compareGains, type Gain, type Spread } from "./spread.js";

/** A slot whose task may move. */
export interface Source {
  readonly slot: Slot;
  readonly node: Node;
  /** `soon`: the task is still starting; it is moved once it runs. */
  readonly movable: "now" | "soon";
  readonly isPrimary?: boolean;
}

export interface Move {
  readonly slot: Slot;
  readonly from: Node;
  readonly to: Node;
}

export interface ChosenMoves {
  readonly moves: readonly Move[];
  /** More moves are possible later, such as when starting tasks run. */
  readonly isWaiting: boolean;
}

/** Nodes with the same key are nearly equivalent, so only this many are compared. */
const NODES_COMPARED = 32;

export interface MoveSearch {
  /** Counts each task on its target node, including the chosen moves. */
  readonly spread: Spread;
  readonly sources: readonly Source[];
  /** Nodes that may get a task, subject to `destinations`. */
  readonly targets: readonly Node[];
  readonly destinations: Destinations;
}

/** @param limit maximum number of moves */
export function chooseMoves(search: MoveSearch, limit: number): ChosenMoves {
  const { spread, destinations } = search;
  const remaining = new Set(search.sources);
  const moves: Move[] = [];
  let isWaiting = false;
  while (moves.length < limit) {
    const best = bestMove(search, remaining);
    isWaiting = best.isWaiting;
    const { source, to } = best;
    if (source === undefined || to === undefined) break;
    remaining.delete(source);
    spread.count(source.node, -1);
    spread.count(to, 1);
    destinations.reserve(to);
    moves.push({ slot: source.slot, from: source.node, to });
  }
  return { moves, isWaiting };
}

interface BestMove {
  readonly source?: Source;
  readonly to?: Node;
  /** A better move, or the only one, must wait for a task to start. */
  readonly isWaiting: boolean;
}

function bestMove(
  { spread, targets, destinations }: MoveSearch,
  remaining: ReadonlySet<Source>,
): BestMove {
  const from = Map.groupBy(remaining, ({ node }) => spread.groupKey(node));
  const to = Map.groupBy(targets, (node) => spread.groupKey(node));
  let isWaiting = false;
  for (const { sources, nodes } of pairsByGain(from, to, spread)) {
    const node = firstAccepted(nodes, destinations);
    if (node === undefined) continue;
    const source = lastMovable(sources);
    if (source !== undefined) return { source, to: node, isWaiting };
    isWaiting = true;
  }
  return { isWaiting };
}

interface Pair {
  readonly sources: readonly Source[];
  readonly nodes: readonly Node[];
  readonly gain: Gain;
}

/** Largest gain first; ties keep the order of the groups. */
function pairsByGain(
  from: ReadonlyMap<string, readonly Source[]>,
  to: ReadonlyMap<string, readonly Node[]>,
  spread: Spread,
): Pair[] {
  const pairs: Pair[] = [];
  for (const sources of from.values()) {
    for (const nodes of to.values()) {
      const [source] = sources;
      const [node] = nodes;
      const gain = source && node && spread.gain(source.node, node);
      if (gain !== undefined) pairs.push({ sources, nodes, gain });
    }
  }
  return pairs.sort((a, b) => compareGains(a.gain, b.gain));
}

/**
 * The highest slot, which a scale-down would remove first. The primary moves only if no other can.
 */
function lastMovable(sources: readonly Source[]): Source | undefined {
  const others = sources.filter(({ isPrimary }) => isPrimary !== true);
  return (others.length > 0 ? others : sources).findLast(({ movable }) => movable === "now");
}

function firstAccepted(nodes: readonly Node[], destinations: Destinations): Node | undefined {
  for (let at = 0; at < nodes.length; at += NODES_COMPARED) {
    const accepted = nodes
      .slice(at, at + NODES_COMPARED)
      .filter((node) => destinations.accepts(node))
      .sort((a, b) => destinations.tasksOn(a) - destinations.tasksOn(b) || (a.id < b.id ? -1 : 1));
    if (accepted[0] !== undefined) return accepted[0];
  }
  return undefined;
}
