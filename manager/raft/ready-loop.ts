/**
 * Drives the pure state machine (`core/node.ts`): ticks it, passes it the queued proposals, and has
 * the work that it returns carried out. All events until the next turn are handled together.
 */
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { TickTiming } from "./core/member-state.js";
import type { RaftNode } from "./core/node.js";
import type { Ready } from "./core/ready.js";
import type { ProposalQueue } from "./proposal-queue.js";

export interface ReadyLoopOptions {
  readonly node: RaftNode;
  readonly proposals: ProposalQueue;
  readonly clock: Clock;
  readonly tickMs: number;
  readonly tickTiming?: () => TickTiming;
  /** Schedules `turn`, which handles all events until then. */
  readonly defer?: (turn: () => void) => void;
  readonly handle: (ready: Ready) => void;
  /** A bug, or a failure of the state machine. */
  readonly onFailed: (error: unknown) => void;
}

export class ReadyLoop {
  readonly #options: ReadyLoopOptions;
  readonly #defer: (turn: () => void) => void;
  #tick: Timer | undefined;
  /** A leader without other members has no timeouts, and saves the wake-ups. */
  #ticks: "running" | "paused" | "stopped" = "running";
  #turnDue = false;
  #ended = false;

  constructor(options: ReadyLoopOptions) {
    this.#options = options;
    this.#defer = options.defer ?? setImmediate;
  }

  start(): void {
    this.#scheduleTick();
    this.wake();
  }

  /** Schedules a turn. */
  wake(): void {
    if (this.#turnDue) return;
    this.#turnDue = true;
    this.#defer(() => {
      this.#turnDue = false;
      if (!this.#ended) this.#turn();
    });
  }

  stopTicks(): void {
    this.#ticks = "stopped";
    this.#tick?.cancel();
  }

  /** Runs the last turn. */
  end(): void {
    this.#turn();
    this.#ended = true;
  }

  #scheduleTick(): void {
    const { clock, node, tickMs, tickTiming } = this.#options;
    const lateFromMs = clock.nowMs() + 2 * tickMs;
    this.#tick = clock.after(tickMs, () => {
      // One tick, however late: a process that was stalled could not receive messages, so the time
      // must not count as silence of the leader.
      const timing = tickTiming?.();
      // A leader whose ticks are late must not wait for another one to send its heartbeat.
      const isLate = clock.nowMs() >= lateFromMs;
      if (timing !== undefined)
        node.setTickTiming(isLate ? { ...timing, heartbeatTicks: 1 } : timing);
      node.tick();
      this.wake();
      if (this.#leadsAlone) this.#ticks = "paused";
      else this.#scheduleTick();
    });
  }

  get #leadsAlone(): boolean {
    const { id, progress, role } = this.#options.node.status;
    return role === "leader" && progress.size === 1 && progress.has(id);
  }

  #turn(): void {
    const { handle, node, onFailed, proposals } = this.#options;
    try {
      if (proposals.hasQueued) proposals.flush((batch) => node.propose(batch));
      while (node.hasReady) handle(node.takeReady());
    } catch (error) {
      onFailed(error);
    }
    if (proposals.hasQueued) this.wake();
    if (this.#ticks !== "paused" || this.#leadsAlone) return;
    this.#ticks = "running";
    this.#scheduleTick();
  }
}
