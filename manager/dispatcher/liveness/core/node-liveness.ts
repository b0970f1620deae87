/**
 * The state machine of one node's liveness. All times are on the stall-compensated clock; whether a
 * mass failure suppresses `down` is decided by the caller.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { assertNever } from "../../../../shared/errors/assert.js";
import type { EngineHealth } from "../../../../shared/model/engine-health.js";
import { type LivenessLimits, SILENCE_LIMIT_MS } from "../../../../shared/model/liveness-limits.js";
import { HAS_LEFT, type NodeState, SHUTS_DOWN } from "../../../../shared/model/node.js";
import { FailureHistory } from "./failure-history.js";
import { SILENCE_LIMIT_PERIODS } from "./heartbeat-period.js";
import type { Down } from "./mass-failure-guard.js";
import { SilenceEvidence } from "./witnesses.js";

/** Maximum length of the engine's error in a node's status. */
const REASON_LIMIT_CHARACTERS = 300;
/**
 * An agent that only reconnects is back within this time; a node that is not receives no new tasks.
 */
const DISCONNECTED_AFTER_MS = 1_000;
/**
 * If more heartbeats than this were missing when a stream ended, the connection was lost, not
 * closed by the host.
 */
const FRESH_PERIODS = 2;
/**
 * No node is suspected sooner, even with a short heartbeat period: a shorter outage must move no
 * task.
 */
const SUSPECTED_AFTER_MS = 1_000;
/** Witnesses are asked once a heartbeat is so late, whatever the period. */
const LATE_HEARTBEAT_MS = 500;

export interface LivenessStatus {
  readonly state: NodeState;
  /** The reason, unless the state is ready. */
  readonly message: string;
}

const READY: LivenessStatus = { state: "ready", message: "" };
/** Docker's message. */
const HEARTBEAT_FAILURE: LivenessStatus = { state: "down", message: "heartbeat failure" };
const DISCONNECTED: LivenessStatus = {
  state: "disconnected",
  message: "the agent ended its session",
};
const NO_SESSION: LivenessStatus = { state: "down", message: "the agent has no session" };
const HOST_GONE: LivenessStatus = { state: "down", message: "the host no longer answers" };
const DEPARTURES = {
  left: { state: "down", message: HAS_LEFT },
  "shuts-down": { state: "down", message: SHUTS_DOWN },
} satisfies Record<string, LivenessStatus>;

/** Why a node reports that it will be gone. */
export type Departure = keyof typeof DEPARTURES;

interface Hold {
  readonly untilMs: number;
  readonly status: LivenessStatus;
}

type Phase =
  /** Ready when the term started, but not connected since. */
  | { readonly kind: "awaited"; readonly lastMessageMs: number; readonly limitMs: number }
  /**
   * Not expected to be connected when the term started: it has just joined, or was disconnected.
   */
  | { readonly kind: "absent"; readonly sinceMs: number; readonly isNew: boolean }
  | {
      readonly kind: "connected";
      readonly lastMessageMs: number;
      readonly periodMs: number;
      /** The period that was last sent to its agent. */
      readonly sentPeriodMs: number;
      /** Set while a flapping node counts as down. */
      readonly hold: Hold | undefined;
    }
  | { readonly kind: "closed"; readonly sinceMs: number }
  | { readonly kind: "down" };

/** How recently an expected node sent a message; `due`: its silence has exceeded the limit. */
export type Contact = "not-expected" | "fresh" | "late" | "silent" | "due";

export class NodeLiveness {
  #phase: Phase;
  /** Set while the host's engine is unavailable. */
  #engine: { readonly sinceMs: number; readonly reason: string } | undefined;
  readonly #failures = new FailureHistory();
  #status: LivenessStatus | undefined;
  /** Set from when the node is suspected to its next message. */
  #evidence: SilenceEvidence | undefined;

  readonly #limits: () => LivenessLimits;

  private constructor(phase: Phase, limits: () => LivenessLimits) {
    this.#phase = phase;
    this.#limits = limits;
  }

  static unknown(limits: () => LivenessLimits): NodeLiveness {
    return new NodeLiveness({ kind: "down" }, limits);
  }

  /**
   * The initial state at the start of a term, from the store.
   * @param initial.limitMs maximum silence of a node that was ready
   */
  static expected(
    initial: { readonly state: NodeState; readonly limitMs: number },
    atMs: number,
    limits: () => LivenessLimits,
  ): NodeLiveness {
    return new NodeLiveness(firstPhase(initial, atMs), limits);
  }

  /** The node's current status; undefined: unchanged from the store. */
  get status(): LivenessStatus | undefined {
    return this.#status;
  }

  /** Whether the node is down, and not because of its engine. Its session must then be closed. */
  get isLost(): boolean {
    return this.#phase.kind === "down";
  }

  /** Whether the node was up in an earlier term, and has not connected in this one. */
  get isAwaited(): boolean {
    return this.#phase.kind === "awaited" || (this.#phase.kind === "absent" && !this.#phase.isNew);
  }

  /** The node's daemon has ended the session, and nothing suggests that the host is gone. */
  get isRestarting(): boolean {
    return this.#phase.kind === "closed" && this.#evidence?.isUnanswered !== true;
  }

  /** Set while the node is suspected: witnesses are asked about it. */
  get evidence(): SilenceEvidence | undefined {
    return this.isLost ? undefined : this.#evidence;
  }

  /** A session started. @returns the node's new status: still `down` if it is flapping. */
  sessionStarted(
    host: { readonly periodMs: number; readonly engineReported: EngineHealth },
    atMs: number,
  ): LivenessStatus {
    const wasDown = this.#phase.kind === "down" || this.#status?.state === "down";
    const { periodMs, engineReported } = host;
    this.#evidence = undefined;
    const hold = wasDown ? this.#hold(atMs) : undefined;
    this.#phase = {
      kind: "connected",
      lastMessageMs: atMs,
      periodMs,
      sentPeriodMs: periodMs,
      hold,
    };
    if (engineReported.kind === "answers") {
      this.#engine = undefined;
      this.#status = hold?.status ?? READY;
    } else {
      this.#engine = { sinceMs: this.#engine?.sinceMs ?? atMs, reason: engineReported.reason };
      const status = statusWithoutEngine(this.#engine, atMs, this.#limits());
      // A node that is down needs its engine to become ready.
      this.#status = wasDown ? { ...status, state: "down" } : status;
      if (status.state === "down" && !wasDown) this.#failures.record(atMs);
    }
    return this.#status;
  }

  messageReceived(atMs: number): void {
    if (this.#phase.kind !== "connected") return;
    this.#phase = { ...this.#phase, lastMessageMs: atMs };
    this.#evidence = undefined;
  }

  /** Agents have found the node silent before this term began. */
  reportedSilent(): void {
    if (this.#phase.kind === "awaited") this.#evidence ??= new SilenceEvidence();
  }

  /**
   * The agent's heartbeat was answered with the period to use from now on. The agent may not have
   * received it before its next heartbeat, so until then the longer period applies.
   */
  periodSent(periodMs: number): void {
    if (this.#phase.kind !== "connected") return;
    const longestMs = Math.max(this.#phase.sentPeriodMs, periodMs);
    this.#phase = { ...this.#phase, periodMs: longestMs, sentPeriodMs: periodMs };
  }

  /** The agent reported the state of its engine. */
  engineReported(health: EngineHealth, atMs: number): void {
    if (this.#phase.kind !== "connected") return;
    if (health.kind === "away") {
      this.#engine = { sinceMs: this.#engine?.sinceMs ?? atMs, reason: health.reason };
      return;
    }
    if (this.#engine === undefined) return;
    this.#engine = undefined;
    if (this.#status?.state === "down") this.#phase = { ...this.#phase, hold: this.#hold(atMs) };
  }

  /** The node's stream has ended, and the manager did not end it. */
  streamClosed(atMs: number): void {
    if (this.#phase.kind !== "connected") return;
    const { lastMessageMs, periodMs } = this.#phase;
    if (this.#status?.state === "down") this.#phase = { kind: "down" };
    else if (atMs - lastMessageMs <= FRESH_PERIODS * periodMs) {
      this.#phase = { kind: "closed", sinceMs: atMs };
    }
    // Otherwise the connection was lost: the silence timeout continues.
  }

  /**
   * Whether the node was ready in an earlier term, and should have connected in this one by now.
   */
  isMissing(atMs: number): boolean {
    const phase = this.#phase;
    return phase.kind === "awaited" && atMs - phase.lastMessageMs >= DISCONNECTED_AFTER_MS;
  }

  /** The node may be queued behind others that connect, so its timeout starts again. */
  keepAwaiting(atMs: number): void {
    if (!this.isAwaited || this.#evidence?.isUnreachable === true) return;
    if (this.#phase.kind === "awaited") this.#phase = { ...this.#phase, lastMessageMs: atMs };
    if (this.#phase.kind === "absent") this.#phase = { ...this.#phase, sinceMs: atMs };
  }

  /** The node's host answers, so its daemon is restarting. */
  daemonRestarts(): void {
    if (this.#phase.kind === "awaited")
      this.#phase = { kind: "closed", sinceMs: this.#phase.lastMessageMs };
  }

  departed(departure: Departure): void {
    this.#phase = { kind: "down" };
    this.#status = DEPARTURES[departure];
  }

  contact(atMs: number): Contact {
    const phase = this.#phase;
    if (phase.kind !== "connected" && phase.kind !== "awaited") return "not-expected";
    const silenceMs = atMs - phase.lastMessageMs;
    const limits = this.#limits();
    const { limitMs, periodMs } = expectedContact(phase, limits);
    // Witnesses shorten only the limits that the defaults and the cluster's size give.
    const isRaised =
      limits.silenceMs > SILENCE_LIMIT_MS ||
      limitMs > Math.max(SILENCE_LIMIT_MS, limits.ofSizeMs ?? 0);
    const isUnreachable = this.#evidence?.isUnreachable === true && !isRaised;
    if (silenceMs >= limitMs || isUnreachable) return "due";
    if (silenceMs >= limitMs - periodMs) return "silent";
    return silenceMs <= FRESH_PERIODS * periodMs ? "fresh" : "late";
  }

  /** How long silence alone gives no reason for a check. */
  quietForMs(atMs: number): number {
    const phase = this.#phase;
    if (phase.kind === "down") return Number.POSITIVE_INFINITY;
    if (phase.kind !== "connected" || this.#status?.state !== "ready") return 0;
    return phase.lastMessageMs + overdueAfterMs(phase.periodMs) - atMs;
  }

  /** @returns whether the status has changed */
  check(atMs: number, down: Down): "changed" | "same" {
    if (this.#isOverdue(atMs)) this.#evidence ??= new SilenceEvidence();
    const next = this.#nextStatus(atMs, down);
    if (next === undefined || isSame(next, this.#status)) return "same";
    this.#status = next;
    return "changed";
  }

  #nextStatus(atMs: number, down: Down): LivenessStatus | undefined {
    const phase = this.#phase;
    const isSuppressed =
      down === "suppress" || (down === "if-unreachable" && this.#evidence?.isUnreachable !== true);
    switch (phase.kind) {
      case "connected":
      case "awaited":
        if (this.contact(atMs) !== "due") return this.#whileConnected(atMs);
        if (isSuppressed) return undefined;
        return this.#timeOut(HEARTBEAT_FAILURE, phase.lastMessageMs, atMs);
      case "closed":
        if (atMs - phase.sinceMs >= this.#limits().closedMs)
          return this.#timeOut(NO_SESSION, phase.sinceMs, atMs);
        if (!isSuppressed && this.#evidence?.isHostGone(atMs, this.#limits()) === true)
          return this.#timeOut(HOST_GONE, phase.sinceMs, atMs);
        if (atMs - phase.sinceMs < DISCONNECTED_AFTER_MS) return undefined;
        return this.#status?.state === "disconnected" ? undefined : DISCONNECTED;
      case "absent":
        return atMs - phase.sinceMs >= this.#limits().closedMs
          ? this.#timeOut(NO_SESSION, phase.sinceMs, atMs)
          : undefined;
      case "down":
        return undefined;
    }
  }

  #isOverdue(atMs: number): boolean {
    const phase = this.#phase;
    if (phase.kind === "closed") return atMs - phase.sinceMs >= SUSPECTED_AFTER_MS;
    // Witnesses only extend the limit of an absent node, so they are not asked long before its end.
    if (phase.kind === "absent")
      return atMs - phase.sinceMs >= this.#limits().closedMs - SILENCE_LIMIT_MS;
    if (phase.kind === "down") return false;
    const silenceMs = atMs - phase.lastMessageMs;
    const isLate = phase.kind === "connected" && silenceMs > overdueAfterMs(phase.periodMs);
    return silenceMs >= SUSPECTED_AFTER_MS && (isLate || this.contact(atMs) !== "fresh");
  }

  #timeOut(status: LivenessStatus, silentSinceMs: number, atMs: number): LivenessStatus {
    const message = this.#evidence?.reasonToWait(atMs - silentSinceMs, atMs, this.#limits());
    if (message !== undefined && this.#status?.state !== "down")
      return { state: "disconnected", message };
    this.#phase = { kind: "down" };
    this.#failures.record(atMs);
    return status;
  }

  #whileConnected(atMs: number): LivenessStatus | undefined {
    const phase = this.#phase;
    if (phase.kind !== "connected") return undefined;
    if (this.#engine === undefined) {
      return phase.hold !== undefined && atMs < phase.hold.untilMs ? phase.hold.status : READY;
    }
    if (this.#status?.state === "down") return undefined;
    const next = statusWithoutEngine(this.#engine, atMs, this.#limits());
    // A new error message alone is not a change.
    if (next.state === this.#status?.state) return undefined;
    if (next.state === "down") this.#failures.record(atMs);
    return next;
  }

  /** How long a node that was down must stay connected before it is ready, if at all. */
  #hold(atMs: number): Hold | undefined {
    const waitMs = this.#failures.waitMs(atMs);
    if (waitMs === 0) return undefined;
    const times = this.#failures.count(atMs);
    const condition = `ready after ${waitMs / SECOND_MS} s without a failure`;
    const message = `flapping, down ${times} times within minutes: ${condition}`;
    return { untilMs: atMs + waitMs, status: { state: "down", message } };
  }
}

function expectedContact(
  phase: Extract<Phase, { readonly lastMessageMs: number }>,
  limits: LivenessLimits,
): { readonly limitMs: number; readonly periodMs: number } {
  if (phase.kind === "awaited") return { limitMs: phase.limitMs, periodMs: phase.limitMs / 6 };
  return { limitMs: silenceLimitMs(phase.periodMs, limits), periodMs: phase.periodMs };
}

/** Silence after which a node with this heartbeat period is down. */
export function silenceLimitMs(
  periodMs: number,
  { ofSizeMs = 0, silenceMs }: LivenessLimits,
): number {
  return Math.max(silenceMs, ofSizeMs, SILENCE_LIMIT_PERIODS * periodMs);
}

function overdueAfterMs(periodMs: number): number {
  return periodMs + Math.min(periodMs, LATE_HEARTBEAT_MS);
}

function firstPhase(
  initial: { readonly state: NodeState; readonly limitMs: number },
  atMs: number,
): Phase {
  switch (initial.state) {
    case "ready":
      return { kind: "awaited", lastMessageMs: atMs, limitMs: initial.limitMs };
    case "unknown":
    case "disconnected":
      return { kind: "absent", sinceMs: atMs, isNew: initial.state === "unknown" };
    case "down":
      return { kind: "down" };
    default:
      return assertNever(initial.state);
  }
}

/** The node receives no new tasks at first; after a timeout its tasks are replaced. */
function statusWithoutEngine(
  { sinceMs, reason }: { readonly sinceMs: number; readonly reason: string },
  atMs: number,
  { engineMs }: LivenessLimits,
): LivenessStatus {
  const why = reason.slice(0, REASON_LIMIT_CHARACTERS);
  if (atMs - sinceMs < engineMs) {
    return { state: "disconnected", message: `the engine does not answer: ${why}` };
  }
  const limit = `${engineMs / SECOND_MS} s`;
  return { state: "down", message: `the engine has not answered for ${limit}: ${why}` };
}

function isSame(a: LivenessStatus, b: LivenessStatus | undefined): boolean {
  return a.state === b?.state && a.message === b.message;
}
