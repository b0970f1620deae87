/**
 * Checks periodically which nodes are alive, and writes their changed states to the store. Exists
 * for one term of leadership.
 */
import { pause } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreReader } from "../../store/store-access.js";
import { heartbeatPeriodMs } from "./core/heartbeat-period.js";
import { CHECK_PERIOD_MS, type Liveness } from "./core/liveness.js";
import type { NodeProber } from "./node-prober.js";
import type { NodeWriter } from "./node-writer.js";

/**
 * The agent in the leader's own process sends few heartbeats. They are most of an idle leader's
 * work, and that agent cannot be lost without the leader.
 */
const OWN_AGENT_PERIOD_MS = 5_000;
/**
 * From this time after a check on, a heartbeat triggers the next check, because the process is
 * awake anyway.
 */
const EARLY_CHECK_MS = 450;
/**
 * After a stall of this process, the heartbeats that wait in the kernel are read before a check.
 */
const CATCH_UP_MS = 20;

export interface NodeMonitorOptions {
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly liveness: Liveness;
  /** The node whose agent runs in this process, if any. */
  readonly ownAgent?: NodeId;
  readonly nodeWriter: NodeWriter;
  readonly prober: NodeProber;
  /**
   * Whether a majority of managers responded within about the last second; always `fresh` for a
   * single manager.
   */
  readonly quorum: () => "fresh" | "stale";
  /** The node is down because it is silent: a remaining session must end. */
  readonly onLost: (nodeId: NodeId) => void;
}

export class NodeMonitor {
  readonly #options: NodeMonitorOptions;
  #heartbeatPeriodMs: number;
  #lastCheckMs = 0;
  readonly #wakeup = new Wakeup();

  constructor(options: NodeMonitorOptions) {
    this.#options = options;
    this.#heartbeatPeriodMs = this.#currentPeriodMs();
  }

  /** The period that the node's agent must use, as of the last check. */
  heartbeatPeriodMs(nodeId: NodeId): number {
    const periodMs = this.#heartbeatPeriodMs;
    return nodeId === this.#options.ownAgent ? Math.max(periodMs, OWN_AGENT_PERIOD_MS) : periodMs;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    for (let periodMs = CHECK_PERIOD_MS; ;) {
      await this.#untilNextCheck(periodMs, signal);
      if (signal.aborted) return;
      periodMs = this.#check();
      // Blocking is intended: while the store accepts no writes, no node's timeout advances.
      await this.#options.nodeWriter.write();
    }
  }

  heartbeatReceived(): void {
    const { clock, liveness } = this.#options;
    const earliestMs = Math.max(EARLY_CHECK_MS, liveness.shortestCheckPeriodMs);
    if (clock.nowMs() - this.#lastCheckMs >= earliestMs) this.#wakeup.wake();
  }

  /**
   * A single lost host is down at once. Several wait for the next check: each check starts more
   * probes, whose rate must stay bounded.
   */
  foundUnreachable(): void {
    if (this.#options.liveness.suspects.length === 1) this.#wakeup.wake();
  }

  /** Starts the timeout of a node that has not connected in this term. */
  expect(nodeId: NodeId): void {
    const { clock, liveness, store } = this.#options;
    const nodes = store.committed.nodes().length;
    const state = store.committed.node(nodeId)?.status.state ?? "unknown";
    const initial = { state, periodMs: this.#heartbeatPeriodMs, expectedSessions: nodes };
    liveness.expect(nodeId, initial, clock.nowMs());
  }

  stateOf(nodeId: NodeId): "down" | "up" {
    const { liveness, store } = this.#options;
    const status = liveness.statusOf(nodeId) ?? store.committed.node(nodeId)?.status;
    return status?.state === "down" ? "down" : "up";
  }

  /** @returns the longest time until the next check, in milliseconds */
  #check(): number {
    const { clock, liveness, nodeWriter, onLost, prober, quorum } = this.#options;
    const nowMs = clock.nowMs();
    this.#lastCheckMs = nowMs;
    this.#heartbeatPeriodMs = this.#currentPeriodMs();
    prober.askMissingManagers();
    const changed = liveness.check(nowMs, quorum());
    nodeWriter.enqueue(changed);
    for (const nodeId of changed) if (liveness.isLost(nodeId)) onLost(nodeId);
    prober.sendProbes();
    return liveness.scheduleCheck(nowMs);
  }

  async #untilNextCheck(limitMs: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { clock, liveness } = this.#options;
    await this.#wakeup.waitAtMost(clock, limitMs, signal);
    if (liveness.hasStalled(clock.nowMs())) await pause(clock, CATCH_UP_MS, signal);
  }

  #currentPeriodMs(): number {
    const view = this.#options.store.committed;
    return heartbeatPeriodMs(view.nodes().length, view.cluster()?.spec.Dispatcher?.HeartbeatPeriod);
  }
}
