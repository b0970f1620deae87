/** Repeats the readiness check and the primary check of one running task until they are stopped. */
import { childController, pause } from "../../shared/async/signals.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import { variablesToMask } from "../../shared/model/mask-variables.js";
import { overlayTargets } from "../../shared/model/network.js";
import { primaryCheck } from "../../shared/model/primary.js";
import { type Check, readinessCheck } from "../../shared/model/readiness.js";
import type { TaskRole, TaskStatus } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { ProbeFailure } from "../engine/core/probe-failure.js";
import type { Engine, ProbedTask, Prober } from "../engine/engine.js";
import type { Assignment } from "./core/apply-assignments.js";
import { type Readiness, ReadinessTracker } from "./core/readiness.js";
import { RoleTracker } from "./core/role.js";

export interface TaskChecks {
  /** A container that was restarted outside the cluster has another one. */
  readonly pid: number;
  readonly readiness: () => Readiness | undefined;
  readonly role: () => TaskRole | undefined;
  readonly stop: () => void;
}

interface CheckPorts {
  readonly clock: Clock;
  readonly engine: Pick<Engine, "prober">;
  readonly logger: Logger;
}

interface CheckOptions {
  readonly assignment: Assignment;
  readonly container: Pick<ProbedTask, "containerId" | "pid">;
  readonly reported: TaskStatus;
  readonly onChange: () => void;
}

/** @returns undefined if the task has nothing to check */
export function startChecks(
  ports: CheckPorts,
  options: CheckOptions,
  parent: AbortSignal,
): TaskChecks | undefined {
  const { assignment, container, reported } = options;
  const { task, template } = assignment;
  if (!template || task.desired === "complete" || ports.engine.prober === undefined)
    return undefined;
  const ofReadiness = readinessCheck(template.template, template.routePorts);
  const ofRole = primaryCheck(template.template);
  if (ofReadiness === undefined && ofRole === undefined) return undefined;

  const controller = childController(parent);
  const readiness = ofReadiness && new ReadinessTracker(ofReadiness, reported);
  let role: RoleTracker | undefined;
  // A program that is still starting fails the check, and its first success would count as a promotion.
  const startRoleCheck = (): void => {
    if (ofRole === undefined || role !== undefined) return;
    role = new RoleTracker(ofRole, reported);
    void repeat(ports, { ...options, check: ofRole, tracker: role }, controller.signal);
  };
  const onChange = (): void => {
    if (readiness?.current === "ready") startRoleCheck();
    options.onChange();
  };
  if (readiness)
    void repeat(
      ports,
      { ...options, check: ofReadiness, tracker: readiness, onChange },
      controller.signal,
    );
  if (readiness === undefined || reported.state === "running") startRoleCheck();
  return {
    pid: container.pid,
    readiness: () => readiness?.current,
    role: () => role?.current,
    stop() {
      controller.abort();
      controller[Symbol.dispose]();
    },
  };
}

async function repeat(
  { clock, engine, logger }: CheckPorts,
  options: CheckOptions & {
    readonly check: Check;
    readonly tracker: ReadinessTracker | RoleTracker;
  },
  signal: AbortSignal,
): Promise<void> {
  const { assignment, check, container, onChange, tracker } = options;
  const taskId = assignment.task.id;
  const commands = check.probes
    .filter((probe) => probe.kind === "command")
    .map((probe) => probe.command);
  const prober = engine.prober?.({
    taskId,
    containerId: container.containerId,
    pid: container.pid,
    address: routedAddress(assignment),
    variables: variablesToMask(assignment.template?.template.ContainerSpec, ...commands),
  });
  if (prober === undefined) return;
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
        logger.warn({ taskId, error }, "cannot check a task");
      await pause(clock, check.intervalMs, signal);
    }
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
  return (addresses.find(({ networkId }) => networkId === first) ?? addresses[0])?.addresses[0];
}
