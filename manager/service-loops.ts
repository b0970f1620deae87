/**
 * The leader's loops that run and scale services. The dispatcher, the API and the metrics use what these
 * loops keep in memory, so this class holds those of the current term, or of the last one.
 */
import type { Random } from "../shared/ports/random.js";
import { RecentlyReleased } from "./allocation/core/recently-released.js";
import type { Tunnels } from "./dispatcher/node-access/tunnels/tunnels.js";
import { Autoscaler } from "./features/autoscaling/autoscaler.js";
import { LoadReader } from "./features/autoscaling/load-reader.js";
import type { LeaderLoop, LoopContext } from "./leader/loops/loop.js";
import type { OrchestrationFeature } from "./orchestration/orchestrator/core/orchestration-feature.js";
import { TaskLoops } from "./orchestration/task-loops.js";

interface ServiceLoopsOptions extends LoopContext {
  readonly features: readonly OrchestrationFeature[];
  readonly tunnels: Pick<Tunnels, "open">;
  readonly random: Random;
}

export class ServiceLoops {
  tasks: TaskLoops | undefined;
  autoscaler: Autoscaler | undefined;
  readonly #options: ServiceLoopsOptions;
  /** A follower keeps it too, because it may lead soon. */
  readonly #recentlyReleased = new RecentlyReleased();

  constructor(options: ServiceLoopsOptions) {
    this.#options = options;
    const { clock, store } = options;
    store.watch(({ events }) => this.#recentlyReleased.observe(events, clock.nowMs()));
  }

  createForTerm(): readonly LeaderLoop[] {
    const { clock, features, logger, store } = this.#options;
    const random = this.#options.random.fork("orchestrator");
    const recentlyReleased = this.#recentlyReleased;
    this.tasks = new TaskLoops({ store, clock, random, logger, features, recentlyReleased });
    this.autoscaler = new Autoscaler({
      store,
      load: new LoadReader(this.#options),
      clock,
      logger,
      features,
    });
    return [...this.tasks.all, this.autoscaler];
  }
}
