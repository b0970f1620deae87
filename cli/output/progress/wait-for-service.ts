/** Shows the progress of a change to a service, and returns when it has converged. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import {
  checkConvergence,
  type Convergence,
  type RequestedChange,
  startConvergence,
} from "../../../shared/rollout/core/converge.js";
import type { Observation } from "../../../shared/rollout/core/count-tasks.js";
import type { ProgressRow } from "../../../shared/rollout/core/rows.js";
import type { CommandContext } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { PartialFailureError } from "../../errors.js";
import { filterQuery } from "../../flags/filter.js";
import { failureDetails } from "../failure-details.js";
import { createDisplay, NO_DISPLAY, type ProgressDisplay } from "./display.js";
import { Poller } from "./poller.js";

export interface WaitOptions {
  readonly serviceId: string;
  /** The service's name as given by the user, for the hint to `skep service ps`. */
  readonly reference: string;
  readonly requestedChange: RequestedChange;
  /** The service before the change, or undefined if it is new. */
  readonly before: Service | undefined;
  readonly progress: "shown" | "quiet";
}

/** @throws PartialFailureError if the update was paused or rolled back */
export async function waitForService(context: CommandContext, options: WaitOptions): Promise<void> {
  const watch = new ServiceWatch(context, options);
  try {
    await watch.run();
  } catch (error) {
    if (!context.interrupted.aborted) throw error;
    if (watch.complete) return;
    context.stdout.write(
      "Operation continuing in background.\n" +
        `Use \`skep service ps ${options.reference}\` to check progress.\n`,
    );
  }
}

class ServiceWatch {
  readonly #context: CommandContext;
  readonly #serviceId: string;
  readonly #display: ProgressDisplay;
  readonly #poller: Poller;
  #convergence: Convergence;
  #rows: readonly ProgressRow[] = [];

  constructor(context: CommandContext, options: WaitOptions) {
    this.#context = context;
    this.#serviceId = options.serviceId;
    this.#poller = new Poller(context);
    this.#display = options.progress === "quiet" ? NO_DISPLAY : createDisplay(context.stdout);
    this.#convergence = startConvergence(options.requestedChange, options.before);
  }

  /** Whether all tasks run; the monitor period may not be over yet. */
  get complete(): boolean {
    return this.#convergence.completeSinceMs !== undefined;
  }

  async run(): Promise<void> {
    for (;;) {
      const untilMs = await this.#poll();
      if (untilMs === "done") return;
      await this.#poller.wait(untilMs);
    }
  }

  /** @returns when the rows change next without a change in the cluster, or "done" */
  async #poll(): Promise<number | undefined | "done"> {
    const { clock, client } = this.#context;
    const observation = await observe(client, this.#serviceId);
    const { rows, verdict, next } = checkConvergence(observation, this.#convergence, clock.nowMs());
    this.#convergence = next;
    this.#show(rows);
    switch (verdict.kind) {
      case "converged":
        return "done";
      case "failed":
        throw new PartialFailureError([
          verdict.reason,
          ...(await failureDetails(client, this.#serviceId)),
        ]);
      case "waiting":
        return verdict.untilMs;
    }
  }

  #show(rows: readonly ProgressRow[]): void {
    const changed = JSON.stringify(rows) !== JSON.stringify(this.#rows);
    this.#poller.adjustInterval({ hasChanged: changed });
    this.#rows = rows;
    this.#display.show(rows);
  }
}

async function observe(client: Client, serviceId: string): Promise<Observation> {
  const filters = filterQuery({ service: [serviceId], "_up-to-date": ["true"] });
  const [service, tasks, nodes] = await Promise.all([
    client.request("GET /services/:id", { id: serviceId }),
    client.request("GET /tasks", { query: { filters } }),
    client.request("GET /nodes"),
  ]);
  const available = nodes.filter(({ Status: status }) => status.State !== "down");
  return { service, tasks, liveNodes: new Set(available.map(({ ID: id }) => id)) };
}
