/**
 * Containers with a readiness check, which the agent's own code probes. The image `localhost` listens on
 * 127.0.0.1, `other-port` on port 8080, and all others on the right port after their warm-up. Images such
 * as `answers-200` and `answers-500:2` answer HTTP requests with that status.
 */
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Probe } from "../../shared/model/readiness.js";
import type { Task } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import { sleepOn } from "../../shared/ports/sleep-on.js";
import { nextStep, type StatusChange } from "../../worker/agent/core/task-machine.js";
import { startChecks, type TaskChecks } from "../../worker/agent/task-checks.js";
import { refused } from "../../worker/engine/core/probe-failure.js";
import type { Prober } from "../../worker/engine/engine.js";
import { testLogger } from "../setup/bug-watch.js";

const RUNNING = {
  kind: "running",
  containerId: "probed",
  pid: 1,
  health: "none",
  ports: [],
} as const;

export class ProbedContainers {
  readonly closed = new Set<TaskId>();
  /** Takes precedence over the status of the image, as in an outage of a database. */
  statusOf: (probe: Extract<Probe, { kind: "http" }>) => number | undefined = () => undefined;
  readonly #watches = new Map<TaskId, TaskChecks | undefined>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    // The sleep of a `SleepingClock` would make time pass.
    this.#clock = {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
      sleep: (delayMs, signal) => sleepOn(clock, delayMs, signal),
    };
  }

  start(task: Task, template: TaskTemplate, warmUpMs: number, onChange: () => void): void {
    if (this.#watches.has(task.id)) return;
    const [clock, image] = [this.#clock, template.template.ContainerSpec?.Image];
    const listensAtMs = clock.nowMs() + warmUpMs;
    const prober: Prober = async (probe) => {
      const port = "port" in probe ? probe.port : 0;
      if (image === "localhost") return refused(port, [{ host: "127.0.0.1", port }]);
      if (image === "other-port") return refused(port, [{ host: "0.0.0.0", port: 8080 }]);
      if (this.closed.has(task.id) || clock.nowMs() < listensAtMs) return refused(port, []);
      if (probe.kind !== "http") return undefined;
      const status = this.statusOf(probe) ?? statusOfImage(image);
      if (status === undefined || status < (probe.failsFrom ?? 400)) return undefined;
      return { reason: "http-status", detail: `it answers ${status}`, status };
    };
    const watch = startChecks(
      { clock, engine: { prober: () => prober }, logger: testLogger },
      {
        assignment: () => ({ task, template }),
        container: RUNNING,
        reported: task.status,
        onChange,
      },
      new AbortController().signal,
    );
    this.#watches.set(task.id, watch);
  }

  stop(taskId: TaskId): void {
    this.#watches.get(taskId)?.stop();
  }

  nextReport({ id, status }: Task): StatusChange | undefined {
    const step = nextStep({
      desired: "running",
      launches: "allow",
      observed: RUNNING,
      readiness: this.#watches.get(id)?.readiness(),
      answers: this.#watches.get(id)?.answers(),
      reportedAnswers: status.answers,
      reported: status.state,
      reportedError: status.error,
      isReportedUnhealthy: false,
    });
    return step.kind === "report" ? step.change : undefined;
  }
}

export function statusOfImage(image = ""): number | undefined {
  const [, status] = /^answers-(\d{3})/.exec(image) ?? [];
  return status === undefined ? undefined : Number(status);
}
