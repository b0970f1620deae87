/**
 * The rebalancer: moves tasks of a replicated service to nodes with fewer of them, on a user's
 * request, or automatically when nodes return if the cluster is configured so.
 *
 * Each move starts the new task first and binds it to the chosen node. The service holds the state
 * of the rebalance and the tasks hold the moves, so that a new leader can continue. A rebalance
 * terminates: each move improves the spread by a whole number (`spread.ts`), and a node on which a
 * move failed is not tried again.
 */
import { HOUR_MS } from "../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { hasNetworkFault, type Node, nodeAvailability } from "../../../../../shared/model/node.js";
import { isUpdatePaused, type RebalanceProgress } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { avoidanceSettings, FailureLog } from "../../../../scheduling/core/failure-log.js";
import { passVolumesOn } from "../../../../scheduling/volumes/core/inherited-volumes.js";
import { staysOnNode } from "../../../../scheduling/volumes/core/volume-node.js";
import { type Action, NO_RESTART_HISTORY } from "../action.js";
import { Destinations } from "../destinations.js";
import { disconnectedPeer } from "../disconnected-peer.js";
import type { ServiceContext } from "../service-context.js";
import { hasStopped, type Slot, type SlotKey } from "../slot.js";
import { isStopped } from "../stop-slot.js";
import { isOutdated } from "../updater/slot-progress.js";
import { isUpdateInProgress } from "../updater/update-settings.js";
import { chooseMoves, type ChosenMoves, type Move, type Source } from "./choose-moves.js";
import { type MoveState, moveState, nodeOf } from "./move-state.js";
import type { ReadyTimes } from "./ready-times.js";
import { progressAfter, startedRebalance } from "./rebalance-progress.js";
import { type RebalanceSettings, rebalanceSettings } from "./rebalance-settings.js";
import { Spread } from "./spread.js";

export interface RebalancePlan {
  readonly actions: readonly Action[];
  /** Slots affected by `actions`: nothing else may change them in this plan. */
  readonly affectedSlots: ReadonlySet<SlotKey>;
  readonly wakeInMs?: number;
}

const NOTHING: RebalancePlan = { actions: [], affectedSlots: new Set() };

/**
 * Limits the moves of one plan, also with unlimited parallelism. The next plan follows when their
 * tasks run.
 */
const MOVES_PER_PLAN = 100;
/** How long an automatic rebalance avoids a node on which a move failed. */
const AVOIDED_MS = HOUR_MS;

/** @param slots the held slots that stay */
export function planRebalance(
  slots: readonly Slot[],
  context: ServiceContext,
  readyTimes: ReadyTimes,
): RebalancePlan {
  const { service, view } = context;
  if (service.frame.Mode?.Replicated === undefined) return NOTHING;
  const rules = rebalanceSettings(view);
  const isRunning = service.rebalance?.state === "rebalancing";
  const isRelevant =
    isRunning || rules.when === "on-return" || slots.some(({ active }) => active.length > 1);
  if (!isRelevant || slots.some((slot) => isStopped(slot, context))) return NOTHING;
  const rebalance = new Rebalance(slots, context, { rules, readyTimes });
  if (isBeingUpdated(slots, context)) return rebalance.plan([]);
  if (isRunning) return rebalance.continue(service.rebalance);
  return rules.when === "on-return" ? rebalance.startIfUneven() : rebalance.plan([]);
}

/**
 * Moves wait while an update is in progress or paused: outdated tasks are about to be replaced
 * anyway.
 */
function isBeingUpdated(slots: readonly Slot[], context: ServiceContext): boolean {
  const { update } = context.service;
  if (isUpdateInProgress(update) || isUpdatePaused(update)) return true;
  return slots.some((slot) => isOutdated(slot, context));
}

class Rebalance {
  readonly #slots: readonly Slot[];
  readonly #context: ServiceContext;
  readonly #rules: RebalanceSettings;
  readonly #readyTimes: ReadyTimes;
  readonly #spread: Spread;
  readonly #destinations: Destinations;
  readonly #states: readonly MoveState[];

  constructor(
    slots: readonly Slot[],
    context: ServiceContext,
    { rules, readyTimes }: { readonly rules: RebalanceSettings; readonly readyTimes: ReadyTimes },
  ) {
    const { view, service } = context;
    this.#slots = slots;
    this.#context = context;
    this.#rules = rules;
    this.#readyTimes = readyTimes;
    this.#destinations = new Destinations(view, service.id, service.revision);
    const packed = view.cluster()?.spec.Orchestration?.PlacementStrategy === "binpack";
    this.#spread = new Spread({
      labels: this.#destinations.spreadOver,
      nodes: packed ? "packed" : "spread",
    });
    for (const { active } of slots) {
      const latest = active.at(-1);
      const node = latest && nodeOf(latest, context);
      if (node !== undefined) this.#spread.count(node, 1);
    }
    this.#states = slots.map((slot) => moveState(slot, context, this.#spread));
  }

  /** Failed moves are abandoned in every plan. */
  plan(actions: readonly Action[], moves: readonly Move[] = []): RebalancePlan {
    const abandoned: Action[] = [];
    const affectedSlots = new Set<SlotKey>(moves.map(({ slot }) => slot.key));
    for (const [i, state] of this.#states.entries()) {
      if (state.kind !== "failed") continue;
      abandoned.push({ kind: "stop-task", taskId: state.replacement.id });
      const slot = this.#slots[i];
      if (slot !== undefined) affectedSlots.add(slot.key);
    }
    return {
      actions: [...abandoned, ...moves.map((move) => this.#begin(move)), ...actions],
      affectedSlots,
    };
  }

  continue(before: RebalanceProgress): RebalancePlan {
    const { parallelism } = this.#rules;
    const running = this.#count("running");
    const starting = this.#count("starting");
    const failedAt = this.#states
      .filter((state) => state.kind === "failed")
      .map(({ avoid }) => avoid)
      .filter((nodeId) => nodeId !== undefined);
    const avoided = [...new Set([...before.avoided, ...failedAt])];
    const limit = Math.min(MOVES_PER_PLAN, parallelism === 0 ? MOVES_PER_PLAN : parallelism);
    const targets = this.#targets(before.by, new Set(avoided));
    const { moves, isWaiting } = this.#choose(targets, Math.max(0, limit - starting));
    const inProgress = starting + running + this.#count("failed");
    const idle = inProgress === 0 && !this.#isFreeingResources();
    const isOver = idle && moves.length === 0 && !isWaiting;
    const { atMs } = this.#context.time;
    const moved = before.moved + running;
    const after = progressAfter(before, { moved, avoided, isOver, atMs });
    if (after === before) return this.plan([], moves);
    const { startedAtMs: basis } = before;
    return this.plan([{ kind: "observe-rebalance", basis, rebalance: after }], moves);
  }

  /**
   * Starts an automatic rebalance, limited to nodes that have been ready for a while, and
   * rate-limited.
   */
  startIfUneven(): RebalancePlan {
    const { atMs } = this.#context.time;
    const { rebalance } = this.#context.service;
    const cooldownMs = this.#cooldownMs(rebalance?.completedAtMs);
    if (cooldownMs > 0) return { ...this.plan([]), wakeInMs: cooldownMs };
    const targets = this.#targets("cluster", this.#stillAvoided());
    const { moves } = this.#choose(targets, 1);
    if (moves.length === 0) return this.#withWakeUp(this.plan([]));
    const basis = rebalance?.startedAtMs;
    const action = {
      kind: "observe-rebalance",
      ...(basis !== undefined && { basis }),
      rebalance: startedRebalance("cluster", atMs),
    } as const;
    return this.plan([action]);
  }

  /** The cooldown is over if the wall clock was set back: otherwise it could last for ever. */
  #cooldownMs(completedAtMs: number | undefined): number {
    const sinceMs = this.#context.time.atMs - (completedAtMs ?? -Infinity);
    return sinceMs < 0 ? 0 : this.#rules.coolDownMs - sinceMs;
  }

  /** An automatic rebalance retries a failed node after a while, or after the node has returned. */
  #stillAvoided(): ReadonlySet<NodeId> {
    const { avoided = [], completedAtMs } = this.#context.service.rebalance ?? {};
    const sinceMs = this.#context.time.atMs - (completedAtMs ?? 0);
    if (sinceMs > AVOIDED_MS) return new Set();
    return new Set(avoided.filter((id) => this.#readyTimes.readyForMs(id) >= sinceMs));
  }

  #withWakeUp(plan: RebalancePlan): RebalancePlan {
    const waits = this.#context.view
      .nodes()
      .filter(acceptsTasks)
      .map(({ id }) => this.#rules.coolDownMs - this.#readyTimes.readyForMs(id))
      .filter((waitMs) => waitMs > 0);
    return waits.length === 0 ? plan : { ...plan, wakeInMs: Math.min(...waits) };
  }

  #choose(targets: readonly Node[], limit: number): ChosenMoves {
    const sources = this.#slots
      .map((slot) => this.#sourceOf(slot))
      .filter((source) => source !== undefined);
    const search = {
      spread: this.#spread,
      sources,
      targets,
      destinations: this.#destinations,
    };
    const chosen = chooseMoves(search, limit);
    const { service, view } = this.#context;
    const mustWait = chosen.moves.length > 0 && disconnectedPeer(view, service) !== undefined;
    return mustWait ? { moves: [], isWaiting: true } : chosen;
  }

  /** Only a current, running task on an eligible node may move. */
  #sourceOf(slot: Slot): Source | undefined {
    const [task, ...others] = slot.active;
    if (task?.desired !== "running" || others.length > 0) return undefined;
    const node = nodeOf(task, this.#context);
    if (node === undefined || !acceptsTasks(node)) return undefined;
    if (!this.#context.isCurrent(task) || this.#context.eligibilityOf(task) !== "eligible") {
      return undefined;
    }
    if (staysOnNode(this.#context.view, task)) return undefined;
    if (passVolumesOn(this.#context.view, this.#context.service, [task])) return undefined;
    return {
      slot,
      node,
      movable: task.status.state === "running" ? "now" : "soon",
      isPrimary: this.#context.hasPrimary(slot),
    };
  }

  #targets(by: RebalanceProgress["by"], avoided: ReadonlySet<NodeId>): readonly Node[] {
    const { view, time } = this.#context;
    const failing = this.#failures().avoided(time.atMs, avoidanceSettings(view.cluster()));
    const settledAfterMs = by === "cluster" ? this.#rules.coolDownMs : 0;
    return view
      .nodes()
      .filter((node) => acceptsTasks(node) && !hasNetworkFault(node))
      .filter(({ id }) => !avoided.has(id) && !failing.has(id))
      .filter(({ id }) => this.#readyTimes.readyForMs(id) >= settledAfterMs);
  }

  #failures(): FailureLog {
    const log = new FailureLog();
    const past = this.#slots.flatMap((slot) => slot.past);
    for (const task of past) if (this.#context.isCurrent(task)) log.record(task);
    return log;
  }

  #begin({ slot, from, to }: Move): Action {
    const [old] = slot.active;
    if (old === undefined) throw new Error("a slot without a task has nothing to move");
    return {
      kind: "replace-task",
      taskId: old.id,
      order: "start-first",
      successor: {
        slot: slot.key,
        revision: this.#context.revisionAfter(old),
        desired: "running",
        restarts: { ...NO_RESTART_HISTORY, earlierMs: old.restartsAtMs ?? [] },
        move: { from: from.id, to: to.id },
      },
    };
  }

  /** A stopping task holds resources that the next move may need. */
  #isFreeingResources(): boolean {
    const isStopping = (task: Task): boolean =>
      !hasStopped(task) && nodeOf(task, this.#context)?.status.state === "ready";
    return this.#slots.some(({ past, removing }) => [...past, ...removing].some(isStopping));
  }

  #count(kind: MoveState["kind"]): number {
    return this.#states.filter((state) => state.kind === kind).length;
  }
}

function acceptsTasks(node: Node): boolean {
  return node.status.state === "ready" && nodeAvailability(node) === "active";
}
