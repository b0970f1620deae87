/** Repeats the checks of one running task until they are stopped: of its readiness, its routes and its role. */
import { childController, pause } from "../../shared/async/signals.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import { variablesToMask } from "../../shared/model/mask-variables.js";
import { overlayTargets } from "../../shared/model/network.js";
import { primaryCheck } from "../../shared/model/primary.js";
import { type Check, type ReadinessCheck, readinessCheck } from "../../shared/model/readiness.js";
import type { TaskRole, TaskStatus } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { ProbeFailure } from "../engine/core/probe-failure.js";
import type { Engine, ProbedTask, Prober } from "../engine/engine.js";
import type { Assignment } from "./core/apply-assignments.js";
import { type Readiness, ReadinessTracker } from "./core/readiness.js";
import { RoleTracker } from "./core/role.js";
import { type RouteRequest, routeRequests } from "./core/route-requests.js";
import { maskOutput } from "./output-mask.js";
import { RouteCheck } from "./route-check.js";

export interface TaskChecks {
  /** The container's process. A container that was restarted outside the cluster has a new pid. */
  readonly pid: number;
  readonly readiness: () => Readiness | undefined;
  readonly role: () => TaskRole | undefined;
  readonly answers: () => TaskStatus["answers"];
  readonly stop: () => void;
}

interface CheckPorts {
  readonly clock: Clock;
  readonly engine: Pick<Engine, "prober">;
  readonly logger: Logger;
}

interface CheckOptions {
  /** Returns the task's latest assignment, because a later one may bring its secrets. */
  readonly assignment: () => Assignment;
  readonly container: Pick<ProbedTask, "containerId" | "pid">;
  readonly reported: TaskStatus;
  readonly onChange: () => void;
}

/** One round of a check. It returns the time until the next one, or undefined after the last. */
type Round = () => Promise<number | undefined>;

/** The routes are requested again after this time if the engine was away. */
const RECORD_RETRY_MS = 5_000;

/** @returns undefined if the task has nothing to check */
export function startChecks(
  ports: CheckPorts,
  options: CheckOptions,
  parent: AbortSignal,
): TaskChecks | undefined {
  const { task, template } = options.assignment();
  const { prober } = ports.engine;
  if (!template || task.desired === "complete" || prober === undefined) return undefined;
  const wanted = {
    readiness: readinessCheck(template.template, template.routePorts, template.readyForwarding),
    role: primaryCheck(template.template),
    routes: routeRequests(template),
  };
  if (!wanted.readiness && !wanted.role && wanted.routes.length === 0) return undefined;
  return new RunningChecks({ ...ports, ...options, prober }, wanted, parent);
}

type CheckContext = CheckPorts & CheckOptions & Required<Pick<Engine, "prober">>;

interface WantedChecks {
  readonly readiness: ReadinessCheck | undefined;
  readonly role: Check | undefined;
  readonly routes: readonly RouteRequest[];
}

class RunningChecks implements TaskChecks {
  readonly pid: number;
  readonly #context: CheckContext;
  readonly #roleCheck: Check | undefined;
  readonly #controller: AbortController & Disposable;
  readonly #routes: RouteCheck;
  readonly #readiness: ReadinessTracker | undefined;
  #role: RoleTracker | undefined;
  #hasBeenReady = false;

  constructor(
    context: CheckContext,
    { readiness, role, routes }: WantedChecks,
    parent: AbortSignal,
  ) {
    const { assignment, container, reported } = context;
    this.pid = container.pid;
    this.#context = context;
    this.#roleCheck = role;
    this.#controller = childController(parent);
    this.#routes = new RouteCheck(this.#proberFor([]), routes, assignment().task, reported);
    if (readiness !== undefined) {
      this.#readiness = new ReadinessTracker(readiness, reported);
      this.#track(readiness, this.#readiness);
    }
    if (readiness === undefined || reported.state === "running") this.#becameReady();
  }

  readiness(): Readiness | undefined {
    return this.#readiness?.current;
  }

  role(): TaskRole | undefined {
    return this.#role?.current;
  }

  answers(): TaskStatus["answers"] {
    return this.#hasBeenReady ? this.#routes.answers : undefined;
  }

  stop(): void {
    this.#controller.abort();
    this.#controller[Symbol.dispose]();
  }

  /**
   * Starts the primary check, and records the answers of the routes. The primary check waits until
   * now because a starting program fails it, and its first success would count as a promotion.
   */
  #becameReady(): void {
    this.#hasBeenReady = true;
    if (this.#roleCheck !== undefined) {
      this.#role = new RoleTracker(this.#roleCheck, this.#context.reported);
      this.#track(this.#roleCheck, this.#role);
    }
    void this.#repeat(RECORD_RETRY_MS, async () => {
      const before = this.#routes.answers;
      const delayMs = await this.#routes.record(this.#controller.signal);
      this.#controller.signal.throwIfAborted();
      if (this.#routes.answers !== before) this.#context.onChange();
      return delayMs;
    });
  }

  #track(check: Check, tracker: ReadinessTracker | RoleTracker): void {
    const { clock, onChange } = this.#context;
    const { signal } = this.#controller;
    const prober = this.#proberFor(check.probes);
    void this.#repeat(check.intervalMs, async () => {
      const before = tracker.current;
      const own = await firstFailure(prober, check, signal);
      const failure = this.#hasBeenReady ? own : await this.#routes.compare(own, signal);
      signal.throwIfAborted();
      if (failure === undefined) tracker.passed();
      else tracker.failed(failure, clock.nowMs());
      if (failure === undefined && !this.#hasBeenReady) this.#becameReady();
      if (tracker.current !== before) onChange();
      return tracker.delayMs;
    });
  }

  async #repeat(retryMs: number, round: Round): Promise<void> {
    const { assignment, clock, logger } = this.#context;
    const { signal } = this.#controller;
    while (!signal.aborted) {
      try {
        const delayMs = await round();
        if (delayMs === undefined) return;
        await pause(clock, delayMs, signal);
      } catch (error) {
        // The error says nothing about the task, which may well serve while its engine is away.
        if (error !== signal.reason && !(error instanceof EngineUnavailableError))
          logger.warn({ taskId: assignment().task.id, error }, "cannot check a task");
        await pause(clock, retryMs, signal);
      }
    }
  }

  #proberFor(probes: Check["probes"]): Prober {
    const { assignment, container, prober } = this.#context;
    const commands = probes
      .filter((probe) => probe.kind === "command")
      .map((probe) => probe.command);
    const variables = variablesToMask(assignment().template?.template.ContainerSpec, ...commands);
    return prober({
      taskId: assignment().task.id,
      containerId: container.containerId,
      pid: container.pid,
      address: routedAddress(assignment()),
      mask: (output) => maskOutput(output, variables, assignment()),
    });
  }
}

async function firstFailure(
  prober: Prober,
  { probes, timeoutMs }: Check,
  signal: AbortSignal,
): Promise<ProbeFailure | undefined> {
  for (const probe of probes) {
    const failure = await prober(probe, timeoutMs, signal);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** Where routers reach the task: on its first network, or else on the ingress network. */
function routedAddress({ task: { addresses = [] }, template }: Assignment): string | undefined {
  const [first] = overlayTargets(template?.template ?? {});
  const network = addresses.find(({ networkId }) => networkId === first) ?? addresses[0];
  return network?.addresses[0];
}
