/** Checks the readiness of one running task, again and again, until it is stopped. */
import { childController, pause } from "../../shared/async/signals.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import { overlayTargets } from "../../shared/model/network.js";
import { type ReadinessCheck, readinessCheck } from "../../shared/model/readiness.js";
import type { TaskStatus } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { ProbeFailure } from "../engine/core/probe-failure.js";
import type { Engine, ProbedTask, Prober } from "../engine/engine.js";
import type { Assignment } from "./core/apply-assignments.js";
import { type Readiness, ReadinessTracker } from "./core/readiness.js";

export interface ReadinessWatch {
  /** A container that was restarted outside the cluster has another one. */
  readonly pid: number;
  readonly current: () => Readiness;
  readonly stop: () => void;
}

interface WatchOptions {
  readonly assignment: Assignment;
  readonly container: Pick<ProbedTask, "containerId" | "pid">;
  readonly reported: TaskStatus;
  readonly onChange: () => void;
}

/** @returns undefined if the task has nothing to check */
export function watchReadiness(
  {
    clock,
    engine,
    logger,
  }: { readonly clock: Clock; readonly engine: Pick<Engine, "prober">; readonly logger: Logger },
  { assignment, container: { containerId, pid }, onChange, reported }: WatchOptions,
  parent: AbortSignal,
): ReadinessWatch | undefined {
  const {
    task: { desired, id: taskId },
    template,
  } = assignment;
  const check = template && readinessCheck(template.template, template.routePorts);
  if (check === undefined || desired === "complete" || engine.prober === undefined)
    return undefined;
  const prober = engine.prober({ taskId, containerId, pid, address: routedAddress(assignment) });
  const tracker = new ReadinessTracker(check, reported);
  const controller = childController(parent);
  const run = async (): Promise<void> => {
    using running = controller;
    const { signal } = running;
    while (!signal.aborted) {
      const before = tracker.current;
      try {
        const failure = await firstFailure(prober, check, signal);
        signal.throwIfAborted();
        if (failure === undefined) tracker.passed();
        else tracker.failed(failure, clock.nowMs());
        if (tracker.current !== before) onChange();
        await pause(clock, tracker.delayMs, signal);
      } catch (error) {
        // That says nothing about the task, which may well serve while its engine is away.
        if (error !== signal.reason && !(error instanceof EngineUnavailableError))
          logger.warn({ taskId, error }, "cannot check the readiness of a task");
        await pause(clock, check.intervalMs, signal);
      }
    }
  };
  void run();
  return { pid, current: () => tracker.current, stop: () => controller.abort() };
}

async function firstFailure(
  prober: Prober,
  { probes, timeoutMs }: ReadinessCheck,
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
  return (addresses.find(({ networkId }) => networkId === first) ?? addresses[0])?.addresses[0];
}
