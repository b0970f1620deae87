/**
 * Decides which nodes are asked whether they reach a silent one, and draws a verdict from their
 * answers. Exists for one term of leadership.
 *
 * A firewall may drop probes. So nodes are also probed while they work, and a witness counts
 * against a worker only if it has reached that worker before. Every node must be able to reach the
 * managers.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { type LivenessLimits, SILENCE_LIMIT_MS } from "../../../../shared/model/liveness-limits.js";
import type { NodeRole } from "../../../../shared/model/node.js";
import {
  type Probe,
  PROBE_ATTEMPTS,
  PROBE_INTERVAL_MS,
  type ProbeResult,
  type Reach,
} from "../../../../shared/model/probe.js";

/** Managers come first: five include a member of every majority of up to nine. */
const WITNESSES_MAX = 5;
/** A single witness may be on the leader's host, and see no more than the leader. */
const WITNESSES_MIN = 2;
/** A round is repeated after this time; later answers are ignored. */
const ROUND_MS = 1_000;
/** Silent nodes whose round starts per check, in turns. Bounds the sockets of a witness. */
const SUSPECTS_AT_ONCE = 16;
/**
 * Working nodes that are probed per check, in turns; more in a cluster that would need further
 * turns.
 */
const BASELINES = { atOnce: 8, turns: 32 };
/** The time until a witness that did not reach a working node tries again. */
const RETRY_MS = 60_000;
/** The time until a witness that did reach the node probes it again, because firewalls change. */
const REFRESH_MS = 300_000;

/**
 * `host-only`: the host answers, but its daemon hangs or has stopped, or UDP is blocked.
 * `unanswered`: no witness has reached the host, but too few have reported that for `unreachable`.
 */
export type Verdict = "reachable" | "host-only" | "unanswered" | "unreachable";

export interface ProbedNode {
  readonly nodeId: NodeId;
  /** `host:port` */
  readonly address: string;
  readonly role: NodeRole;
}

export interface ProbeOrder {
  readonly witness: NodeId;
  readonly probe: Probe;
}

interface Round {
  readonly probeId: number;
  readonly node: ProbedNode;
  /** A `baseline` round probes a node that works. */
  readonly purpose: "baseline" | "suspicion";
  /** The answer of each witness; undefined until it has answered. */
  readonly answers: Map<NodeId, Reach | undefined>;
  endMs: number;
}

/** When each witness was last asked about the working node, and whether it reached the host. */
type Baseline = Map<NodeId, { readonly askedMs: number; isReached: boolean }>;

export class Witnesses {
  readonly #rounds = new Map<NodeId, Round>();
  readonly #baselines = new Map<NodeId, { readonly address: string; readonly of: Baseline }>();
  /** When the last round about a silent node started. */
  readonly #suspectedMs = new Map<NodeId, number>();
  #lastProbeId = 0;
  #turn = 0;

  /**
   * Called at every liveness check while there are suspects, otherwise at least every few seconds.
   * @param working nodes with recent heartbeats that accept probes, in a stable order
   */
  plan(
    suspects: readonly ProbedNode[],
    working: readonly ProbedNode[],
    nowMs: number,
  ): readonly ProbeOrder[] {
    const suspected = new Set(suspects.map(({ nodeId }) => nodeId));
    for (const [nodeId, { endMs, purpose }] of this.#rounds) {
      const isObsolete = suspected.has(nodeId) !== (purpose === "suspicion");
      if (isObsolete || nowMs >= endMs) this.#rounds.delete(nodeId);
    }
    const workers = working.filter(({ role }) => role === "worker");
    const witnesses = [...working.filter(({ role }) => role === "manager"), ...workers]
      .slice(0, WITNESSES_MAX)
      .map(({ nodeId }) => nodeId);
    const atOnce = Math.max(BASELINES.atOnce, Math.ceil(workers.length / BASELINES.turns));
    const from = (this.#turn++ % Math.ceil(workers.length / atOnce)) * atOnce;
    return [
      ...this.#nextSuspects(suspects, nowMs).flatMap((node) =>
        this.#ask(witnesses, node, "suspicion", nowMs),
      ),
      ...workers
        .slice(from, from + atOnce)
        .flatMap((node) => this.#completeBaseline(witnesses, node, nowMs)),
    ];
  }

  /** @returns undefined if the answers so far allow no verdict */
  answered(witness: NodeId, result: ProbeResult): Verdict | undefined {
    const round = this.#rounds.get(result.nodeId);
    if (round?.probeId !== result.probeId || !round.answers.has(witness)) return undefined;
    round.answers.set(witness, result);
    const baseline = this.#baselineOf(round.node);
    if (round.purpose === "suspicion") return verdictOf(round, baseline);
    const known = baseline.get(witness);
    if (known !== undefined) known.isReached = result.hostAnswers;
    return undefined;
  }

  remove(nodeId: NodeId): void {
    this.#rounds.delete(nodeId);
    this.#suspectedMs.delete(nodeId);
    this.#baselines.delete(nodeId);
    for (const { of } of this.#baselines.values()) of.delete(nodeId);
  }

  /** Selects the suspects with a running round, and those that have waited longest for one. */
  #nextSuspects(suspects: readonly ProbedNode[], nowMs: number): readonly ProbedNode[] {
    const lastMs = ({ nodeId }: ProbedNode): number => this.#suspectedMs.get(nodeId) ?? -1;
    const starting = suspects
      .filter(({ nodeId }) => !this.#rounds.has(nodeId))
      .sort((a, b) => lastMs(a) - lastMs(b))
      .slice(0, SUSPECTS_AT_ONCE);
    for (const { nodeId } of starting) this.#suspectedMs.set(nodeId, nowMs);
    return [...suspects.filter(({ nodeId }) => this.#rounds.has(nodeId)), ...starting];
  }

  #completeBaseline(
    witnesses: readonly NodeId[],
    node: ProbedNode,
    nowMs: number,
  ): readonly ProbeOrder[] {
    const baseline = this.#baselineOf(node);
    const missing = witnesses.filter((witness) => {
      const known = baseline.get(witness);
      return (
        known === undefined || nowMs - known.askedMs >= (known.isReached ? REFRESH_MS : RETRY_MS)
      );
    });
    for (const witness of missing)
      baseline.set(witness, {
        askedMs: nowMs,
        isReached: baseline.get(witness)?.isReached === true,
      });
    return this.#ask(missing, node, "baseline", nowMs);
  }

  /** Witnesses join a running round: after an election they connect one by one. */
  #ask(
    witnesses: readonly NodeId[],
    node: ProbedNode,
    purpose: Round["purpose"],
    nowMs: number,
  ): readonly ProbeOrder[] {
    const { address, nodeId } = node;
    const running = this.#rounds.get(nodeId);
    const asked = witnesses.filter(
      (witness) => witness !== nodeId && running?.answers.has(witness) !== true,
    );
    if (asked.length === 0) return [];
    const round: Round = running ?? {
      probeId: ++this.#lastProbeId,
      node,
      purpose,
      answers: new Map(),
      endMs: 0,
    };
    round.endMs = nowMs + ROUND_MS;
    for (const witness of asked) round.answers.set(witness, undefined);
    this.#rounds.set(nodeId, round);
    return asked.map((witness) => ({
      witness,
      probe: { probeId: round.probeId, nodeId, address },
    }));
  }

  #baselineOf({ address, nodeId }: ProbedNode): Baseline {
    const known = this.#baselines.get(nodeId);
    if (known?.address === address) return known.of;
    const of: Baseline = new Map();
    this.#baselines.set(nodeId, { address, of });
    return of;
  }
}

function verdictOf({ answers, node }: Round, baseline: Baseline): Verdict | undefined {
  const all = [...answers.values()];
  if (all.some((reach) => reach?.daemonAnswers)) return "reachable";
  if (all.some((reach) => reach?.hostAnswers)) return "host-only";
  const counted = [...answers].filter(
    ([witness, reach]) =>
      reach !== undefined && (node.role === "manager" || baseline.get(witness)?.isReached === true),
  );
  if (counted.length === 0) return undefined;
  return counted.length >= WITNESSES_MIN && !all.includes(undefined) ? "unreachable" : "unanswered";
}

/** The time until each of so many suspects has been probed, if checks are so far apart. */
export function probeTurnMs(suspects: number, checkPeriodMs: number): number {
  return Math.max(ROUND_MS, Math.ceil(suspects / SUSPECTS_AT_ONCE) * checkPeriodMs);
}

/**
 * An answer counts for this many turns of probes. That is at least 3 s, which is enough for an
 * agent to reconnect.
 */
const VALID_TURNS = 3;
/**
 * A node that answers probes stays up for this many times the limit of a closed session. Even such
 * a node is given up in the end, because the failed tasks of a node without a session are not
 * replaced.
 */
const REACHABLE_LIMITS = 10;
/** A host may have been gone for this long when the first probe of it fails. */
const UNNOTICED_MS = ROUND_MS + PROBE_ATTEMPTS * PROBE_INTERVAL_MS;

/**
 * What is known about a node since its last message: whether the fault is the node's or the path's.
 */
export class SilenceEvidence {
  #verdict: Verdict | undefined;
  #reachedMs = Number.NEGATIVE_INFINITY;
  #queuedUntilMs = Number.NEGATIVE_INFINITY;
  #leaderIsolatedMs = Number.NEGATIVE_INFINITY;
  /** When the first probe failed, if none has succeeded since. */
  #unansweredMs: number | undefined;

  get isUnreachable(): boolean {
    return this.#verdict === "unreachable";
  }

  get isUnanswered(): boolean {
    return this.#unansweredMs !== undefined;
  }

  /**
   * Whether a host without a session has missed probes for as long as another may miss heartbeats.
   */
  isHostGone(atMs: number, { silenceMs }: LivenessLimits): boolean {
    if (this.isUnreachable && silenceMs <= SILENCE_LIMIT_MS) return true;
    // The other witnesses get at least one more round.
    return atMs - (this.#unansweredMs ?? atMs) >= Math.max(ROUND_MS, silenceMs - UNNOTICED_MS);
  }

  probed(verdict: Verdict, atMs: number): void {
    const hostAnswers = verdict === "reachable" || verdict === "host-only";
    this.#unansweredMs = hostAnswers ? undefined : (this.#unansweredMs ?? atMs);
    if (verdict === "unanswered") return;
    this.#verdict = verdict;
    if (verdict === "reachable") this.#reachedMs = atMs;
    if (verdict === "unreachable") this.#reachedMs = Number.NEGATIVE_INFINITY;
  }

  /** Agents queue for a new leader, and this node's may be among them. */
  mayBeQueued(untilMs: number): void {
    this.#queuedUntilMs = untilMs;
  }

  /** All other nodes are silent. That says nothing about a host that the leader's host reaches. */
  leaderIsolated(atMs: number): void {
    const hostAnswers = this.#verdict === "host-only" && !this.isUnanswered;
    this.#leaderIsolatedMs = hostAnswers ? Number.NEGATIVE_INFINITY : atMs;
  }

  /** Why the node stays up although it is silent; undefined if there is no reason. */
  reasonToWait(silenceMs: number, atMs: number, limits: LivenessLimits): string | undefined {
    const { closedMs, turnMs = ROUND_MS } = limits;
    if (atMs - this.#reachedMs < VALID_TURNS * turnMs && silenceMs < REACHABLE_LIMITS * closedMs)
      return "no heartbeats reach the leader, but the node answers probes";
    if (atMs - this.#leaderIsolatedMs < VALID_TURNS * ROUND_MS && silenceMs < closedMs)
      return "the leader reaches no other node";
    if (atMs < this.#queuedUntilMs && !this.isUnanswered)
      return "agents are still connecting to the new leader";
    return undefined;
  }
}
