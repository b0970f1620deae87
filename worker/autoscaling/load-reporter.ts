/** Answers the leader's questions about the load of autoscaled services on this host. */
import { isBug } from "../../shared/errors/bugs.js";
import {
  LOAD_COMMAND_LIMIT_MS,
  type LoadCommandRequest,
  type LoadCommandResult,
  type NodeLoadReport,
  type NodeLoadRequest,
} from "../../shared/features/autoscaling/node-load.js";
import type { TaskId } from "../../shared/model/ids.js";
import { variablesToMask } from "../../shared/model/mask-variables.js";
import { maskOutput } from "../agent/output-mask.js";
import type { Prober } from "../engine/engine.js";
import type { WorkerContext } from "../worker-feature.js";
import { printedNumber } from "./core/printed-number.js";
import { readIdleTime } from "./idle-time.js";

/**
 * The time limit of a call to the engine. By then, the leader has stopped waiting for the answer.
 */
const ENGINE_LIMIT_MS = 2 * LOAD_COMMAND_LIMIT_MS;

export class LoadReporter {
  readonly #context: WorkerContext;
  /**
   * The prober of each task is kept as long as its process and command stay the same, because a
   * prober starts no command while an earlier one that timed out still runs.
   */
  readonly #probers = new Map<TaskId, { readonly key: string; readonly prober: Prober }>();

  constructor(context: WorkerContext) {
    this.#context = context;
  }

  async report({ CpuOf }: NodeLoadRequest): Promise<NodeLoadReport> {
    const { clock, router } = this.#context;
    const [cpuMs, requests] = await Promise.all([
      this.#unlessFailing(this.#readCpuTimes(new Set(CpuOf as readonly TaskId[]))),
      router && this.#unlessFailing(router.requestsInFlight()),
    ]);
    return {
      Host: { ...(await readIdleTime()), AtMs: clock.nowMs() },
      ...(cpuMs && { CpuMs: cpuMs }),
      ...(requests && { Requests: requests }),
    };
  }

  /** @throws EngineUnavailableError */
  async runCommand({ Command: command, TaskID }: LoadCommandRequest): Promise<LoadCommandResult> {
    const taskId = TaskID as TaskId;
    const signal = AbortSignal.timeout(ENGINE_LIMIT_MS);
    const mask = (text: string): string => this.#mask(taskId, command, text);
    const prober = await this.#proberOf(taskId, command, signal);
    if (prober === undefined)
      return { Failure: "the task that should run the command has stopped" };
    let output = "";
    const onOutput = (text: string): void => void (output = text);
    const failure = await prober(
      { kind: "command", command, subject: "the command", onOutput },
      LOAD_COMMAND_LIMIT_MS,
      signal,
    );
    if (failure === undefined) return printedNumber(output, mask);
    return { Failure: failure.detail };
  }

  async #readCpuTimes(taskIds: ReadonlySet<TaskId>): Promise<Record<string, number>> {
    if (taskIds.size === 0) return {};
    const signal = AbortSignal.timeout(ENGINE_LIMIT_MS);
    const usages = await this.#context.engine.readUsage(signal, taskIds);
    return Object.fromEntries([...usages].map(([taskId, { cpuMs }]) => [taskId, cpuMs]));
  }

  async #proberOf(
    taskId: TaskId,
    command: readonly string[],
    signal: AbortSignal,
  ): Promise<Prober | undefined> {
    const { engine, tasks } = this.#context;
    for (const known of this.#probers.keys()) if (!tasks().has(known)) this.#probers.delete(known);
    if (!tasks().has(taskId)) return undefined;
    const container = await engine.observe(taskId, signal);
    if (container.kind !== "running" || engine.prober === undefined) return undefined;
    const { containerId, pid } = container;
    const key = JSON.stringify([pid, command]);
    const known = this.#probers.get(taskId);
    if (known?.key === key) return known.prober;
    const mask = (text: string): string => this.#mask(taskId, command, text);
    const prober = engine.prober({ taskId, containerId, pid, address: undefined, mask });
    this.#probers.set(taskId, { key, prober });
    return prober;
  }

  #mask(taskId: TaskId, command: readonly string[], output: string): string {
    const assignment = this.#context.tasks().get(taskId);
    const variables = variablesToMask(assignment?.template?.template.ContainerSpec, command);
    return maskOutput(output, variables, assignment);
  }

  /** Logs a failed reading and leaves it out, so that the other readings are still reported. */
  async #unlessFailing<T>(reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading;
    } catch (error) {
      this.#context.logger[isBug(error) ? "warn" : "debug"]({ error }, "cannot measure the load");
      return undefined;
    }
  }
}
