/** Changes several services at once, as a restart does, and shows their progress until all tasks run. */
import { goDuration, NS_PER_MS } from "../../shared/core/time.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { minAvailable } from "../../shared/model/availability.js";
import type { Observation } from "../../shared/rollout/core/count-tasks.js";
import type { Dependent } from "../../shared/rollout/core/dependency.js";
import { nextStep, progressMade } from "../../shared/rollout/core/next-step.js";
import { justDeployed, observedAll, type ServiceState } from "../../shared/rollout/core/rollout.js";
import type { ProgressRow } from "../../shared/rollout/core/rows.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { PartialFailureError } from "../errors.js";
import { filterQuery } from "../flags/filter.js";
import { failureDetails } from "../output/failure-details.js";
import { createDisplay, NO_DISPLAY, type ProgressDisplay } from "../output/progress/display.js";
import { Poller } from "../output/progress/poller.js";
import { stackQuery } from "./stack-objects.js";

export interface DeployedService {
  readonly id: string;
  /** The service before the change, or undefined if it is new. */
  readonly before: Service | undefined;
}

interface RolloutOptions<T extends Dependent> {
  /** The stack is undefined if the services belong to several stacks, or to none. */
  readonly stack: string | undefined;
  readonly services: readonly T[];
  readonly progress: "shown" | "quiet";
  /** Without progress for this time, the deployment has failed. */
  readonly timeoutMs: number;
  deploy(service: T): Promise<DeployedService>;
}

/**
 * @throws PartialFailureError that says why each service does not run, or the signal's reason after
 * Ctrl-C
 */
export async function rollOut<T extends Dependent>(
  context: CommandContext,
  options: RolloutOptions<T>,
): Promise<void> {
  const rollout = new Rollout(context, options);
  try {
    await rollout.run();
  } catch (error) {
    if (!context.interrupted.aborted) throw error;
    const left = rollout.notDeployed;
    if (left.length > 0) {
      throw new PartialFailureError([`interrupted before these were deployed: ${left.join(", ")}`]);
    }
    context.stdout.write(
      "Operation continuing in background.\n" +
        `Use \`skep ${options.stack === undefined ? "service ls" : `stack ps ${options.stack}`}\` to check progress.\n`,
    );
    context.interrupted.throwIfAborted();
  }
}

class Rollout<T extends Dependent> {
  readonly #context: CommandContext;
  readonly #options: RolloutOptions<T>;
  readonly #display: ProgressDisplay;
  readonly #poller: Poller;
  readonly #states = new Map<string, ServiceState>();
  readonly #ids = new Map<string, string>();
  #rows: readonly ProgressRow[] = [];
  #progress = 0;
  #progressAtMs: number;

  constructor(context: CommandContext, options: RolloutOptions<T>) {
    this.#context = context;
    this.#options = options;
    this.#display = options.progress === "quiet" ? NO_DISPLAY : createDisplay(context.stdout);
    this.#poller = new Poller(context);
    this.#progressAtMs = context.clock.nowMs();
  }

  get notDeployed(): string[] {
    const names = this.#options.services.map(({ name }) => name);
    return names.filter((name) => !this.#states.has(name));
  }

  async run(): Promise<void> {
    const { services } = this.#options;
    for (const service of services) {
      const { before, id } = await this.#options.deploy(service);
      this.#ids.set(service.name, id);
      this.#states.set(service.name, justDeployed(before));
    }
    for (;;) {
      const { verdict, rows } = nextStep(services, this.#states);
      this.#show(rows);
      if (verdict === "converged") return;
      if (verdict === "failed") throw await this.#failure([]);
      await this.#checkTimeout();
      const ends = [...this.#states.values()]
        .filter((state) => state.kind === "deployed")
        .map(({ untilMs }) => untilMs)
        .filter((untilMs) => untilMs !== undefined);
      await this.#poller.wait(Math.min(...ends.filter((ms) => ms > this.#context.clock.nowMs())));
      await this.#observe();
    }
  }

  #show(rows: readonly ProgressRow[]): void {
    const changed = JSON.stringify(rows) !== JSON.stringify(this.#rows);
    this.#poller.adjustInterval({ hasChanged: changed });
    this.#rows = rows;
    this.#display.show(rows);
  }

  async #observe(): Promise<void> {
    const { client, clock } = this.#context;
    const { stack } = this.#options;
    const ids = [...this.#ids.values()];
    const found = await observeServices(client, stack, ids);
    const observe = (name: string): Observation | undefined => found.get(this.#ids.get(name) ?? "");
    for (const [name, state] of observedAll(
      this.#states,
      observe,
      clock.nowMs(),
      client.daemonTimeMs,
    ))
      this.#states.set(name, state);
  }

  async #checkTimeout(): Promise<void> {
    const { clock } = this.#context;
    const { timeoutMs } = this.#options;
    const progress = progressMade(this.#states);
    if (progress > this.#progress) {
      this.#progress = progress;
      this.#progressAtMs = clock.nowMs();
    }
    if (clock.nowMs() - this.#progressAtMs < timeoutMs) return;
    throw await this.#failure([`no progress for ${goDuration(timeoutMs * NS_PER_MS)}`]);
  }

  async #failure(reasons: readonly string[]): Promise<PartialFailureError> {
    const isDone = ({ id }: ProgressRow): boolean => this.#states.get(id)?.kind === "converged";
    const lines = this.#rows
      .filter((row) => !isDone(row))
      .map(async ({ id: name, text }) => {
        const id = this.#ids.get(name);
        const details = id === undefined ? [] : await failureDetails(this.#context.client, id);
        return [`${name}: ${text}`, ...details];
      });
    return new PartialFailureError([...reasons, ...(await Promise.all(lines)).flat()]);
  }
}

/** @returns the observations by the id of their service */
async function observeServices(
  client: Client,
  stack: string | undefined,
  ids: readonly string[],
): Promise<ReadonlyMap<string, Observation>> {
  const upToDate = { "_up-to-date": ["true"] };
  const [servicesQuery, tasksQuery] =
    stack === undefined
      ? [filterQuery({ id: ids }), filterQuery({ ...upToDate, service: ids })]
      : [stackQuery(stack), stackQuery(stack, upToDate)];
  const [listed, tasks, nodes] = await Promise.all([
    client.request("GET /services", { query: { filters: servicesQuery } }),
    client.request("GET /tasks", { query: { filters: tasksQuery } }),
    client.request("GET /nodes"),
  ]);
  // Only the inspection of a service says whether its update waits for `x-min-available`.
  const services = await Promise.all(
    listed.map(async (service) =>
      minAvailable(service.Spec) === 0
        ? service
        : await client.request("GET /services/:id", { id: service.ID }),
    ),
  );
  const live = nodes.filter(({ Status: status }) => status.State !== "down");
  const liveNodes = new Set(live.map(({ ID: id }) => id));
  return new Map(
    services.map((service) => [
      service.ID,
      { service, liveNodes, tasks: tasks.filter(({ ServiceID: id }) => id === service.ID) },
    ]),
  );
}
