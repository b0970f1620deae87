/**
 * Simulates the heartbeats of nodes on a manual clock, and records the liveness status that a
 * manager derives from them.
 */
import { CHECK_PERIOD_MS, Liveness } from "../manager/dispatcher/liveness/core/liveness.js";
import type { LivenessStatus } from "../manager/dispatcher/liveness/core/node-liveness.js";
import type { EngineHealth } from "../shared/model/engine-health.js";
import type { NodeId } from "../shared/model/ids.js";
import type { NodeState } from "../shared/model/node.js";

const PERIOD_MS = 500;
const ANSWERS = { kind: "answers" } as const;

/** A manager that checks every 100 ms, and nodes that send a heartbeat every 500 ms until muted. */
export class LivenessWorld {
  nowMs = 1_000_000;
  quorum: "fresh" | "stale" = "fresh";
  readonly liveness = new Liveness(this.nowMs);
  /** Every status change, with the time since the start. */
  readonly log: string[] = [];
  readonly #startMs = this.nowMs;
  readonly #engines = new Map<string, EngineHealth>();
  readonly #lastHeartbeats = new Map<NodeId, number>();

  connect(...names: string[]): void {
    for (const name of names) {
      const status = this.liveness.sessionStarted(
        name as NodeId,
        { periodMs: PERIOD_MS, engineReported: this.engineOf(name) },
        this.nowMs,
      );
      this.#note(name, status.state);
      this.#lastHeartbeats.set(name as NodeId, this.nowMs);
    }
  }

  /** Reports the engine's state now and in the next hello. */
  engine(name: string, health: EngineHealth): void {
    this.#engines.set(name, health);
    this.liveness.engineReported(name as NodeId, health, this.nowMs);
  }

  engineOf(name: string): EngineHealth {
    return this.#engines.get(name) ?? ANSWERS;
  }

  status(name: string): LivenessStatus | undefined {
    return this.liveness.statusOf(name as NodeId);
  }

  mute(...names: string[]): void {
    for (const name of names) this.#lastHeartbeats.delete(name as NodeId);
  }

  close(...names: string[]): void {
    this.mute(...names);
    for (const name of names) this.liveness.streamClosed(name as NodeId, this.nowMs);
  }

  expect(name: string, state: NodeState): void {
    this.liveness.expect(
      name as NodeId,
      { state, periodMs: PERIOD_MS, expectedSessions: 3 },
      this.nowMs,
    );
  }

  run(ms: number): this {
    for (const untilMs = this.nowMs + ms; this.nowMs < untilMs;) {
      this.nowMs += CHECK_PERIOD_MS;
      this.#sendHeartbeats();
      this.check();
    }
    return this;
  }

  /** Blocks the manager's event loop; heartbeats wait in the kernel. */
  stall(ms: number): void {
    this.nowMs += ms;
    this.check(); // a late timer fires before the received messages are read
    this.#sendHeartbeats();
  }

  check(): void {
    for (const id of this.liveness.check(this.nowMs, this.quorum)) {
      this.#note(id, this.liveness.statusOf(id)?.state ?? "none");
    }
  }

  #sendHeartbeats(): void {
    for (const [id, lastMs] of this.#lastHeartbeats) {
      if (this.nowMs - lastMs < PERIOD_MS) continue;
      this.#lastHeartbeats.set(id, this.nowMs);
      this.liveness.messageReceived(id, this.nowMs);
    }
  }

  #note(name: string, state: string): void {
    this.log.push(`${((this.nowMs - this.#startMs) / 1_000).toFixed(1)} ${name} ${state}`);
  }
}
