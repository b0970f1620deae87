/**
 * Determines which nodes are alive. Failures are detected quickly (by witnesses, or after three
 * seconds of silence), with protection against false positives: stalls of this manager do not
 * count, a host that closed its stream or answers probes gets more time, a flapping node must stay
 * connected before it is ready, and a mass failure is first treated as the manager's own.
 *
 * Exists for one term of leadership: a new leader restarts all timeouts, and keeps nodes `down`
 * that were down.
 */
import type { EngineHealth } from "../../../../shared/model/engine-health.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import {
  DEFAULT_LIVENESS_LIMITS,
  type LivenessLimits,
} from "../../../../shared/model/liveness-limits.js";
import type { NodeState } from "../../../../shared/model/node.js";
import { silenceLimitOfSizeMs } from "./heartbeat-period.js";
import { type ContactSummary, MassFailureGuard } from "./mass-failure-guard.js";
import {
  type Contact,
  type Departure,
  type LivenessStatus,
  NodeLiveness,
  silenceLimitMs,
} from "./node-liveness.js";
import { probeTurnMs, type Verdict } from "./witnesses.js";

/**
 * Time to accept one session at the start of a term, when all agents connect at once: a thousand of
 * them may take ten seconds, and the last ones must not count as silent.
 */
const SESSION_START_MS = 10;
/** From this number of agents on, those that connect at once have to queue. */
const LARGE_CLUSTER_NODES = 100;
/** A check visits every node. Large clusters check less often, and have longer limits anyway. */
const CHECKED_NODES_PER_MS = 5;
/** A timer may fire a millisecond early, and the check must find the limit passed. */
const TIMER_MARGIN_MS = 5;

export class Liveness {
  readonly #clock: StallCompensatedClock;
  readonly #massFailureGuard = new MassFailureGuard();
  readonly #nodes = new Map<NodeId, NodeLiveness>();
  /** Whether an awaited node has connected since the last check. */
  #hasAwaitedNodeConnected = false;
  /** The number of suspected nodes at the last check. */
  #suspectCount = 0;

  readonly #readLimits: () => LivenessLimits;
  #currentLimits: LivenessLimits;
  readonly #limits = (): LivenessLimits => this.#currentLimits;

  /** @param limits read at every check, so that changed cluster settings apply immediately */
  constructor(nowMs: number, limits: () => LivenessLimits = () => DEFAULT_LIVENESS_LIMITS) {
    this.#readLimits = () => ({
      ...limits(),
      ofSizeMs: silenceLimitOfSizeMs(this.#nodes.size),
      turnMs: probeTurnMs(this.#suspectCount, this.shortestCheckPeriodMs + TOLERANCE_MS),
    });
    this.#currentLimits = this.#readLimits();
    this.#clock = new StallCompensatedClock(nowMs);
  }

  /**
   * Adds a node from the store that has not connected in this term; a known one is unchanged.
   * @param initial.periodMs its expected heartbeat period
   * @param initial.expectedSessions number of nodes that are expected to connect at the same time
   */
  expect(
    nodeId: NodeId,
    initial: {
      readonly state: NodeState;
      readonly periodMs: number;
      readonly expectedSessions: number;
    },
    nowMs: number,
  ): void {
    if (this.#nodes.has(nodeId)) return;
    this.#currentLimits = this.#readLimits();
    const limitMs = Math.max(
      silenceLimitMs(initial.periodMs, this.#limits()),
      initial.expectedSessions * SESSION_START_MS,
    );
    const expected = { state: initial.state, limitMs };
    this.#nodes.set(nodeId, NodeLiveness.expected(expected, this.#clock.at(nowMs), this.#limits));
  }

  remove(nodeId: NodeId): void {
    this.#nodes.delete(nodeId);
  }

  /** A session started. @returns the node's new status: still `down` if it is flapping. */
  sessionStarted(
    nodeId: NodeId,
    host: { readonly periodMs: number; readonly engineReported: EngineHealth },
    nowMs: number,
  ): LivenessStatus {
    let node = this.#nodes.get(nodeId);
    if (node === undefined) this.#nodes.set(nodeId, (node = NodeLiveness.unknown(this.#limits)));
    this.#hasAwaitedNodeConnected ||= node.isAwaited;
    return node.sessionStarted(host, this.#clock.at(nowMs));
  }

  messageReceived(nodeId: NodeId, nowMs: number): void {
    this.#nodes.get(nodeId)?.messageReceived(this.#clock.at(nowMs));
  }

  /** A heartbeat was answered with the period that the agent must use from now on. */
  periodSent(nodeId: NodeId, periodMs: number): void {
    this.#nodes.get(nodeId)?.periodSent(periodMs);
  }

  /** The agent reported the state of its engine; it takes effect at the next check. */
  engineReported(nodeId: NodeId, health: EngineHealth, nowMs: number): void {
    this.#nodes.get(nodeId)?.engineReported(health, this.#clock.at(nowMs));
  }

  /** The node's stream ended, and not by the manager. */
  streamClosed(nodeId: NodeId, nowMs: number): void {
    this.#nodes.get(nodeId)?.streamClosed(this.#clock.at(nowMs));
  }

  /** Nodes that were ready in an earlier term, and should have connected in this one by now. */
  missing(nowMs: number): readonly NodeId[] {
    const atMs = this.#clock.at(nowMs);
    return [...this.#nodes].filter(([, node]) => node.isMissing(atMs)).map(([nodeId]) => nodeId);
  }

  /** Number of nodes, rounded down so that it seldom changes. */
  get clusterSize(): number {
    return this.#nodes.size - (this.#nodes.size % LARGE_CLUSTER_NODES);
  }

  /** The host of a missing node answers, so its daemon is restarting. */
  daemonRestarts(nodeId: NodeId): void {
    this.#nodes.get(nodeId)?.daemonRestarts();
  }

  /** The nodes that witnesses should be asked about, as of the last check. */
  get suspects(): readonly NodeId[] {
    return [...this.#nodes].filter(([, { evidence }]) => evidence).map(([nodeId]) => nodeId);
  }

  /** The node's daemon has ended its session, and nothing suggests that the host is gone. */
  isRestarting(nodeId: NodeId): boolean {
    return this.#nodes.get(nodeId)?.isRestarting === true;
  }

  contactOf(nodeId: NodeId, nowMs: number): Contact {
    return this.#nodes.get(nodeId)?.contact(this.#clock.at(nowMs)) ?? "not-expected";
  }

  /** An agent's session with this manager's node became silent before this term. */
  reportedSilent(nodeId: NodeId): void {
    this.#nodes.get(nodeId)?.reportedSilent();
  }

  /** Records a verdict of the witnesses. It takes effect at the next check. */
  probed(nodeId: NodeId, verdict: Verdict, nowMs: number): void {
    this.#nodes.get(nodeId)?.evidence?.probed(verdict, this.#clock.at(nowMs));
  }

  /** No other host is in contact with the leader. */
  leaderIsolated(nowMs: number): void {
    for (const { evidence } of this.#nodes.values())
      evidence?.leaderIsolated(this.#clock.at(nowMs));
  }

  /** The node is down from now on, by its own report. */
  departed(nodeId: NodeId, departure: Departure): void {
    this.#nodes.get(nodeId)?.departed(departure);
  }

  /**
   * Must be called at every check interval.
   * @returns the nodes whose status has changed.
   */
  check(nowMs: number, quorum: "fresh" | "stale"): readonly NodeId[] {
    const atMs = this.#clock.tick(nowMs);
    this.#currentLimits = this.#readLimits();
    if (this.#hasAwaitedNodeConnected && this.#nodes.size >= LARGE_CLUSTER_NODES) {
      for (const node of this.#nodes.values()) {
        node.keepAwaiting(atMs);
        node.evidence?.mayBeQueued(atMs + this.#nodes.size * SESSION_START_MS);
      }
    }
    this.#hasAwaitedNodeConnected = false;
    const down = this.#massFailureGuard.decide(this.#contactSummary(atMs, quorum), atMs);
    const changed: NodeId[] = [];
    this.#suspectCount = 0;
    for (const [nodeId, node] of this.#nodes) {
      if (node.check(atMs, down) === "changed") changed.push(nodeId);
      if (node.evidence !== undefined) this.#suspectCount++;
    }
    return changed;
  }

  /** Called after a check. @returns the longest time until the next one, in milliseconds */
  scheduleCheck(nowMs: number): number {
    const atMs = this.#clock.at(nowMs);
    let quietMs = QUIET_PERIOD_MS;
    for (const node of this.#nodes.values()) quietMs = Math.min(quietMs, node.quietForMs(atMs));
    const periodMs = Math.max(this.shortestCheckPeriodMs, Math.floor(quietMs) + TIMER_MARGIN_MS);
    this.#clock.expectCheck(periodMs);
    return periodMs;
  }

  get shortestCheckPeriodMs(): number {
    return Math.max(CHECK_PERIOD_MS, this.#nodes.size / CHECKED_NODES_PER_MS);
  }

  /** Whether this process has stalled since the last check. */
  hasStalled(nowMs: number): boolean {
    return this.#clock.hasStalled(nowMs);
  }

  /** Returns undefined if the status in the store still holds. */
  statusOf(nodeId: NodeId): LivenessStatus | undefined {
    return this.#nodes.get(nodeId)?.status;
  }

  /** Whether the node is down, and not because of its engine. Its session must then be closed. */
  isLost(nodeId: NodeId): boolean {
    return this.#nodes.get(nodeId)?.isLost === true;
  }

  #contactSummary(atMs: number, quorum: "fresh" | "stale"): ContactSummary {
    const count = { fresh: 0, late: 0, silent: 0, due: 0, "not-expected": 0 };
    for (const node of this.#nodes.values()) {
      const contact = node.contact(atMs);
      // A node that stays up past its limit is left out, because it would prolong the guard's
      // incident.
      if (contact !== "due" || node.status?.state !== "disconnected") count[contact]++;
    }
    const { fresh, late, silent, due } = count;
    return { expected: fresh + late + silent + due, due, silent: silent + due, fresh, quorum };
  }
}

/** Interval of the dispatcher's liveness checks. */
export const CHECK_PERIOD_MS = 100;

/**
 * The longest interval, which applies while no limit can be reached: waking up costs more than
 * checking. It is above the default heartbeat period, so that a heartbeat usually comes first.
 */
const QUIET_PERIOD_MS = 600;
/** How late a check may be, because timers are never exact. */
const TOLERANCE_MS = 100;

/**
 * A clock that compensates for stalls of this process. While the event loop is blocked, heartbeats
 * wait unread in the kernel, and that time must not count as silence of the nodes. So deadlines are
 * measured on a clock that advances with every check, but only by a limited step if a check is
 * late.
 */
export class StallCompensatedClock {
  #compensatedMs = 0;
  #lastCheckMs: number;
  #periodMs = CHECK_PERIOD_MS;

  constructor(nowMs: number) {
    this.#lastCheckMs = nowMs;
  }

  /**
   * Must be called at every check. @returns the compensated time since the start, in
   * milliseconds.
   */
  tick(nowMs: number): number {
    this.#compensatedMs = this.at(nowMs);
    this.#lastCheckMs = nowMs;
    return this.#compensatedMs;
  }

  /** The next check is due so long after the last one. */
  expectCheck(periodMs: number): void {
    this.#periodMs = periodMs;
  }

  /** Whether the next check is later than a timer's inaccuracy explains. */
  hasStalled(nowMs: number): boolean {
    return nowMs - this.#lastCheckMs > this.#periodMs + TOLERANCE_MS;
  }

  /** The compensated time between two checks. */
  at(nowMs: number): number {
    return (
      this.#compensatedMs +
      Math.min(this.#periodMs + TOLERANCE_MS, Math.max(0, nowMs - this.#lastCheckMs))
    );
  }
}
