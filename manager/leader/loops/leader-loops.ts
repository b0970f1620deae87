/**
 * Runs the loops of the leader (orchestrator, scheduler, dispatcher and others) while this manager
 * leads. Each term gets new loops, and those of the previous term have all ended before, so that a
 * deposed leader no longer acts.
 */
import type { Leadership } from "../../raft/replicated-log.js";
import { runLoops } from "./control-loop.js";
import type { LeaderLoop, RunnerContext } from "./loop.js";

export class LeaderLoops {
  readonly #loops: () => readonly LeaderLoop[];
  readonly #prepare: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly #context: RunnerContext;
  readonly #onFailed: (error: unknown) => void;
  #leadershipLost: AbortController | undefined;
  /** The loops of the current term, or of the last one until they have ended. */
  #running: Promise<void> = Promise.resolve();

  /**
   * @param options.loops creates the loops of a term, without state of an earlier one.
   * @param options.prepare fills the caches that the loops would otherwise fill at once when they start.
   * @param options.onFailed a loop ended by itself, which is a bug: the process should exit.
   */
  constructor(options: {
    readonly loops: () => readonly LeaderLoop[];
    readonly prepare?: (signal: AbortSignal) => Promise<void>;
    readonly context: RunnerContext;
    readonly onFailed: (error: unknown) => void;
  }) {
    this.#loops = options.loops;
    this.#prepare = options.prepare;
    this.#context = options.context;
    this.#onFailed = options.onFailed;
  }

  leadershipChanged(leadership: Leadership): void {
    this.#leadershipLost?.abort(
      new Error(`leadership of an earlier term was lost in term ${leadership.term}`),
    );
    this.#leadershipLost = undefined;
    if (leadership.kind === "follower") return;
    const leadershipLost = new AbortController();
    this.#leadershipLost = leadershipLost;
    this.#running = this.#running
      .then(() => this.#runTerm(leadership.term, leadershipLost.signal))
      .catch((error: unknown) => {
        this.#onFailed(error);
      });
  }

  /** Stops the loops, and resolves once all of them have ended. */
  async close(): Promise<void> {
    this.#leadershipLost?.abort(new Error("the manager is stopping"));
    this.#leadershipLost = undefined;
    await this.#running;
  }

  async #runTerm(term: number, leadershipLost: AbortSignal): Promise<void> {
    const { logger } = this.#context;
    await this.#prepare?.(leadershipLost).catch((error: unknown) => {
      if (!leadershipLost.aborted) logger.error({ error }, "cannot prepare the term");
    });
    if (leadershipLost.aborted) return;
    logger.info({ term }, "leading: starting the leader's loops");
    await runLoops(this.#loops(), this.#context, leadershipLost);
    logger.info({ term }, "no longer leading: the leader's loops have ended");
  }
}
