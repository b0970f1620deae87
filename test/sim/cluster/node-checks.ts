/**
 * Invariants of node states: a reachable node is never marked down, a silent one is marked down in
 * time, a returning node becomes ready at once or after its flapping delay, and agents reconnect
 * promptly.
 */
import type { NodeId } from "../../../shared/model/ids.js";
import { CLOSED_LIMIT_MS, SILENCE_LIMIT_MS } from "../../../shared/model/liveness-limits.js";
import type { NodeStatus } from "../../../shared/model/node.js";
import { PROBE_ATTEMPTS, PROBE_INTERVAL_MS } from "../../../shared/model/probe.js";
import { ActualReach } from "./actual-reach.js";
import {
  type ActualNodeState,
  type ActualState,
  STRETCH_WHEN_LATE,
  TICK_MS,
} from "./actual-state.js";
import type { ReportViolation } from "./checks.js";

/** Minimum duration of faults, within the heartbeat timeout, that can explain a down node. */
const EXPLAINS_DOWN_MS = 1_500;
/** Time from the return of a manager, or of its link, until the agent has a session. */
const BACK_WITHIN_MS = 1_000;
/** Tolerance for network delays, commits and late timers. */
const SLACK_MS = 400;
/**
 * Network delays until an agent knows that a manager does not lead: probe, connect, hello, answer.
 */
const TRIPS_TO_ASK = 6;
/** An unreachable manager may be tried twice before the leader: last in one round, first in the next. */
const TRIES_IN_VAIN_MS = 800;
/** Time from a decision to its commit, during which new information is ignored. */
const DECIDED_MS = 10;
/** Time until an agent notices that its manager is unreachable and tries the next. */
const NOTICES_MS = 1_500;
/** Two missed heartbeats, after which witnesses are asked. */
const SUSPECTED_MS = 1_000;
const PROBE_MS = PROBE_ATTEMPTS * PROBE_INTERVAL_MS;
const SLOW_ABOVE_MS = 10;
const GUARD_MAX_MS = 5_000;
const GUARD_MIN_NODES = 6;
/** Losses are remembered for five minutes; slightly less here, because clocks may differ. */
const LOSS_MEMORY_MS = 280_000;
const LONGEST_WAIT_MS = 60_000;
const SILENT = "heartbeat failure";
const GONE = "the agent has no session";
const HOST_GONE = "the host no longer answers";
const NO_ENGINE = "the engine has not answered";
/** A stream that ends within this time after the last message was closed by the host. */
const CLOSED_WITHIN_MS = 1_000;
const CLOSED_GUARD_MS = 150;

export class NodeChecks {
  readonly #facts: ActualState;
  readonly #reach: ActualReach;
  readonly #note: ReportViolation;
  /** When each node was marked down by the present leader. */
  readonly #lossesMs = new Map<NodeId, number[]>();
  #leaderSinceMs = -1;
  /** The last slow phase of the network, which counts for waits that began in it. */
  #slow = { slownessMs: 0, untilMs: -1 };
  /** When many nodes were last silent at the same time. */
  #massFailureMs = Number.NEGATIVE_INFINITY;

  constructor(facts: ActualState, note: ReportViolation) {
    this.#facts = facts;
    this.#reach = new ActualReach(facts);
    this.#note = note;
  }

  tick(node: ActualNodeState): void {
    const { nowMs, slownessMs } = this.#facts.cluster;
    if (slownessMs > SLOW_ABOVE_MS) this.#slow = { slownessMs, untilMs: nowMs };
    this.#reach.tick(node);
    this.#downInTime(node);
    this.#backInTime(node);
  }

  changed(node: ActualNodeState, before: NodeStatus, after: NodeStatus): void {
    const { leaderSinceMs, nowMs } = this.#facts.cluster;
    const { nodeId } = node.worker;
    if (leaderSinceMs !== this.#leaderSinceMs) this.#lossesMs.clear();
    this.#leaderSinceMs = leaderSinceMs;
    if (after.state === "down") {
      if (after.message === SILENT) this.#wentDown(node, SILENCE_LIMIT_MS, after.message);
      if (after.message === GONE) this.#wentDown(node, CLOSED_LIMIT_MS, after.message);
      if (after.message === HOST_GONE) this.#hostWentAway(node);
      const lostEngine = after.message.startsWith(NO_ENGINE) && before.state !== "down";
      if ([SILENT, GONE, HOST_GONE].includes(after.message) || lostEngine) {
        this.#lossesMs.set(nodeId, [...(this.#lossesMs.get(nodeId) ?? []), nowMs]);
      }
    }
    if (before.state !== "down" || after.state === "down") return;
    if (node.lastReceivedMs < leaderSinceMs)
      this.#note(`${node.worker.name} is ready without having sent anything`);
    if (after.state === "ready") this.#cameBack(node);
  }

  #wentDown(node: ActualNodeState, limitMs: number, message: string): void {
    const { nowMs, leaderSinceMs, isolatedSinceMs = nowMs } = this.#facts.cluster;
    const { name } = node.worker;
    const heardMs = this.#facts.lastReceivedMs(node, DECIDED_MS);
    const silentMs = nowMs - Math.max(heardMs, leaderSinceMs);
    // A change that was decided before the disk was slow may be committed after the node has
    // returned.
    const delayed = this.#facts.heldUpMs(limitMs) > 0;
    const windowMs = limitMs + this.#facts.heldUpMs(2 * limitMs) + BACK_WITHIN_MS;
    const isUnreachable = message === SILENT && this.#reach.wasUnreachable(node, windowMs);
    const witness = this.#reach.witnessOf(node);
    if (witness !== undefined && !delayed) this.#note(`${name} is down, but ${witness} reaches it`);
    // A new leader may have learned of the silence from the agents.
    const earliestMs = PROBE_MS + (heardMs > leaderSinceMs ? SUSPECTED_MS : 0);
    if (silentMs < (isUnreachable ? earliestMs : limitMs) && !delayed) {
      this.#note(`${name} is down after ${silentMs} ms: ${message}`);
    }
    const endedMs = nowMs - (node.endedMs ?? nowMs);
    if (
      limitMs < CLOSED_LIMIT_MS &&
      wasClosedByHost(node) &&
      endedMs < CLOSED_LIMIT_MS &&
      !delayed
    ) {
      this.#note(`${name} ended its session, and is down ${endedMs} ms later: ${message}`);
    }
    const impairedMs = this.#facts.impairedMs(node, windowMs);
    if (impairedMs < (isUnreachable ? PROBE_MS : EXPLAINS_DOWN_MS)) {
      this.#note(`${name} is down (${message}), with faults for ${impairedMs} ms only`);
    }
    const isolatedMs = nowMs - isolatedSinceMs;
    const patienceMs = SILENCE_LIMIT_MS + GUARD_MAX_MS - CLOSED_WITHIN_MS;
    if (isolatedMs > 0 && isolatedMs < patienceMs && heardMs > isolatedSinceMs - CLOSED_WITHIN_MS) {
      this.#note(`${name} is down ${isolatedMs} ms into an isolation`);
    }
  }

  /** A daemon that only restarts must have the whole session limit. */
  #hostWentAway(node: ActualNodeState): void {
    const windowMs = SILENCE_LIMIT_MS + GUARD_MAX_MS + this.#facts.heldUpMs(CLOSED_LIMIT_MS);
    if (!this.#reach.wasMissed(node, windowMs))
      this.#note(`${node.worker.name} is down, although its host answers every probe`);
  }

  #cameBack({ worker: { name, nodeId }, helloMs, engineSinceMs }: ActualNodeState): void {
    const { nowMs } = this.#facts.cluster;
    const remembered = (this.#lossesMs.get(nodeId) ?? []).filter(
      (atMs) => atMs > nowMs - LOSS_MEMORY_MS,
    );
    const losses = remembered.length;
    const waitMs = losses < 2 ? 0 : Math.min(LONGEST_WAIT_MS, 1_000 * 2 ** (losses - 2));
    const stayedMs = nowMs - Math.max(helloMs, engineSinceMs);
    if (stayedMs + TICK_MS < waitMs && this.#facts.heldUpMs(2 * waitMs) === 0) {
      this.#note(
        `${name} is ready ${stayedMs} ms after its return, having been lost ${losses} times`,
      );
    }
  }

  #downInTime(node: ActualNodeState): void {
    const { cluster, awakeMs, leaderAwakeMs } = this.#facts;
    const { name, nodeId } = node.worker;
    const { state } = cluster.view.node(nodeId)!.status;
    const doubtMs = this.#guardMs();
    if (state === "down" || cluster.leader === undefined) return;
    const silentMs = awakeMs - Math.max(node.heardAwakeMs, leaderAwakeMs);
    const ended = endedAfterMs(node) < CLOSED_WITHIN_MS + CLOSED_GUARD_MS;
    const unknown = state === "unknown" || state === "disconnected";
    const limitMs = ended || unknown ? CLOSED_LIMIT_MS : SILENCE_LIMIT_MS;
    const countedMs = ended ? awakeMs - Math.max(node.endedAwakeMs, leaderAwakeMs) : silentMs;
    const toleranceMs = doubtMs + SLACK_MS + 2 * TICK_MS;
    const isRecent = (atMs: number): boolean =>
      awakeMs - atMs < SILENCE_LIMIT_MS + SUSPECTED_MS + toleranceMs;
    if (isRecent(this.#reach.reachedAwakeMs(node))) return;
    if (isRecent(this.#reach.isolatedAwakeMs) && countedMs < CLOSED_LIMIT_MS + toleranceMs) return;
    if (countedMs > limitMs + toleranceMs) {
      this.#note(`${name} is ${state} after ${countedMs} ms of silence`);
    }
  }

  #backInTime({ worker, unhinderedSinceMs }: ActualNodeState): void {
    const { cluster, leaderHealthySinceMs } = this.#facts;
    const { leader, nowMs, leaderSinceMs } = cluster;
    if (leader === undefined || unhinderedSinceMs === undefined) return;
    if (leaderHealthySinceMs === undefined) return;
    const { state } = worker;
    if (state.kind === "connected" && state.address === leader.host) return;
    const stretch = cluster.isLate ? STRETCH_WHEN_LATE : 1;
    const sinceMs = Math.max(
      unhinderedSinceMs,
      leaderHealthySinceMs,
      worker.stateSinceMs,
      leaderSinceMs + NOTICES_MS,
    );
    const slownessMs = this.#slow.untilMs >= sinceMs ? this.#slow.slownessMs : cluster.slownessMs;
    const slowMs = cluster.managers.length * TRIPS_TO_ASK * slownessMs;
    const cutOff = cluster.managers.filter(
      ({ host }) => !cluster.network.isOpen(worker.name, host),
    );
    const allowedMs = BACK_WITHIN_MS + SLACK_MS + cutOff.length * TRIES_IN_VAIN_MS;
    if (nowMs - sinceMs > allowedMs * stretch + slowMs) {
      this.#note(`${worker.name} has been ${state.kind} for ${nowMs - sinceMs} ms, unhindered`);
    }
  }

  /** Extra time that the mass-failure guard may take if many nodes are silent. */
  #guardMs(): number {
    const { cluster, nodes, awakeMs } = this.#facts;
    if (cluster.workers.length < GUARD_MIN_NODES) return 0;
    const silent = [...nodes.values()].filter(
      (each) => awakeMs - each.heardAwakeMs > CLOSED_WITHIN_MS,
    );
    if (silent.length * 4 > cluster.workers.length) this.#massFailureMs = cluster.nowMs;
    return cluster.nowMs - this.#massFailureMs < GUARD_MAX_MS ? GUARD_MAX_MS : 0;
  }
}

/** Time between the node's last message and the end of its stream. */
function endedAfterMs({ endedMs, lastReceivedMs }: ActualNodeState): number {
  return endedMs === undefined ? Number.POSITIVE_INFINITY : endedMs - lastReceivedMs;
}

/** The stream was certainly closed by the host itself. */
function wasClosedByHost(node: ActualNodeState): boolean {
  return endedAfterMs(node) < CLOSED_WITHIN_MS - CLOSED_GUARD_MS;
}
