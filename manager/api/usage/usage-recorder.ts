/**
 * Asks all nodes for their usage periodically, from the first request for the history until a week
 * after the last: a cluster that is never watched pays nothing.
 */
import { DAY_MS } from "../../../shared/core/time.js";
import type { NodeReport, UsagePoint } from "../../../shared/docker-api/cluster-usage.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { ApiContext } from "../api-context.js";
import { UsageHistory } from "./core/usage-history.js";

/** The first wait is short, so that a plot begins soon. It doubles until it reaches the period. */
const FIRST_PERIOD_MS = 1_000;
/** The period is shorter than the time for which agents keep an idle connection for tunnels. */
const PERIOD_MS = 20_000;
const UNWATCHED_MS = 7 * DAY_MS;
const NODES_AT_ONCE = 8;

export class UsageRecorder {
  readonly #context: ApiContext;
  /** Set while it records. */
  #history: UsageHistory | undefined;
  #untilMs = 0;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  read(id: string): readonly UsagePoint[] {
    this.#untilMs = this.#context.clock.nowMs() + UNWATCHED_MS;
    if (this.#history === undefined) void this.#record();
    return this.#history?.of(id) ?? [];
  }

  async #record(): Promise<void> {
    const { clock, closed, logger } = this.#context;
    this.#history = new UsageHistory();
    try {
      for (let waitMs = FIRST_PERIOD_MS; clock.nowMs() < this.#untilMs;) {
        await this.#sample(this.#history);
        await clock.sleep(waitMs, closed);
        waitMs = Math.min(PERIOD_MS, 2 * waitMs);
      }
    } catch (error) {
      if (!closed.aborted) logger.warn({ error }, "stopped recording usage");
    }
    this.#history = undefined;
  }

  /** @throws NotAManagerError */
  async #sample(history: UsageHistory): Promise<void> {
    const { store, usage } = this.#context.host.manager();
    const ready = store.committed
      .nodes()
      .filter(({ status }) => status.state === "ready")
      .values();
    const reports = new Map<NodeId, NodeReport>();
    // The loops share the iterator `ready`, so each node is asked once.
    const askNext = async (): Promise<void> => {
      for (const { id } of ready) {
        try {
          reports.set(id, await usage.read(id));
        } catch (error) {
          if (!(error instanceof ClusterError)) throw error; // otherwise its plot has a gap
        }
      }
    };
    await Promise.all(Array.from({ length: NODES_AT_ONCE }, askNext));
    history.add(store.committed, reports, this.#context.clock.wallMs());
  }
}
