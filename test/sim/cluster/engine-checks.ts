/**
 * Invariants for unavailable engines: the node soon gets no new tasks, its tasks are replaced after
 * a timeout but not before, and it is ready again as soon as the engine responds.
 */
import type { NodeId } from "../../../shared/model/ids.js";
import { ENGINE_LIMIT_MS } from "../../../shared/model/liveness-limits.js";
import type { NodeStatus } from "../../../shared/model/node.js";
import {
  type ActualNodeState,
  type ActualState,
  STRETCH_WHEN_LATE,
  TICK_MS,
} from "./actual-state.js";
import type { ReportViolation } from "./checks.js";

const LOST = "the engine has not answered";
/** An engine that hangs is detected when it misses the next ping. */
const SHOWS_MS = 5_500;
const SLACK_MS = 400;
/** Time from an engine's return until the managers know. */
const NOTICES_MS = 1_000;
/** Network delays from the agent's detection to the assignment change. */
const TRIPS = 4;

export class EngineChecks {
  readonly #facts: ActualState;
  readonly #note: ReportViolation;
  /** Time of the last status change of each node. */
  readonly #statusChangedMs = new Map<NodeId, number>();

  constructor(facts: ActualState, note: ReportViolation) {
    this.#facts = facts;
    this.#note = note;
  }

  changed(node: ActualNodeState, { state, message }: NodeStatus): void {
    const { engineSinceMs, engineState, worker } = node;
    const { nowMs } = this.#facts.cluster;
    this.#statusChangedMs.set(worker.nodeId, nowMs);
    if (state !== "down" || !message.startsWith(LOST)) return;
    const sinceMs = nowMs - engineSinceMs;
    // Changes that were decided before the engine's return may be committed after it.
    const heldUpMs = this.#facts.heldUpMs(ENGINE_LIMIT_MS);
    const unknownMs = heldUpMs + this.#facts.impairedMs(node, ENGINE_LIMIT_MS) + NOTICES_MS;
    if (engineState === "there" && sinceMs < unknownMs) return;
    const awayMs = engineState === "away" ? sinceMs : 0;
    if (awayMs + TICK_MS < ENGINE_LIMIT_MS) {
      this.#note(`${worker.name} is down, its engine was away for ${awayMs} ms`);
    }
  }

  tick(node: ActualNodeState): void {
    const forMs = this.#evidentForMs(node);
    if (forMs === undefined) return;
    const { cluster } = this.#facts;
    const { name, nodeId } = node.worker;
    const { state, message } = cluster.view.node(nodeId)!.status;
    const shownMs = SHOWS_MS + SLACK_MS + TRIPS * cluster.slownessMs;
    if (forMs < shownMs) return;
    if (node.engineState === "there") {
      if (message.includes("the engine")) this.#note(`${name}'s engine is back: ${message}`);
    } else if (state === "ready") {
      this.#note(`${name} is ready, and its engine is away`);
    } else if (forMs > shownMs + ENGINE_LIMIT_MS && state !== "down") {
      this.#note(`${name} is ${state}, and its engine is away for long`);
    }
  }

  /** How long all components involved could have known the engine's state. */
  #evidentForMs(node: ActualNodeState): number | undefined {
    const { cluster, leaderHealthySinceMs } = this.#facts;
    const { engineSinceMs, unhinderedSinceMs, worker } = node;
    if (cluster.leader === undefined || worker.state.kind !== "connected") return undefined;
    if (leaderHealthySinceMs === undefined || unhinderedSinceMs === undefined) return undefined;
    const sinceMs = Math.max(
      engineSinceMs,
      leaderHealthySinceMs,
      unhinderedSinceMs,
      worker.stateSinceMs,
      this.#statusChangedMs.get(worker.nodeId) ?? 0,
      cluster.leaderSinceMs,
    );
    return (cluster.nowMs - sinceMs) / (cluster.isLate ? STRETCH_WHEN_LATE : 1);
  }
}
