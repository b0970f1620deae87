/**
 * Keeps containers from taking the memory, the CPU time and the processes that their host needs. All
 * of them run in one cgroup, whose limits the kernel enforces also while `skepd` is away. This
 * component keeps the limits in step with the host's size, and describes the result to the managers.
 */
import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import { readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Confinement, Confiner } from "../engine/docker/confiner.js";
import type { ContainerInspect } from "../engine/docker/container-state.js";
import type { EngineInfo } from "../engine/docker/engine-description.js";
import type { TaskRun } from "../engine/engine.js";
import { type AssignedTasks, isEssential, placedMemoryBytes } from "./core/assigned-tasks.js";
import {
  type Budget,
  budgetOf,
  type HostSize,
  leavesRoom,
  nextPromise,
  NO_PROMISE,
  type PromisedMemory,
} from "./core/budget.js";
import { type GroupLocation, type LocatedGroup, locateGroup } from "./core/group-location.js";
import { SAMPLE_PERIOD_MS } from "./core/shortage.js";
import type { KernelFiles } from "./kernel-files.js";
import { limitGroup } from "./limit-group.js";
import { MemoryWatch } from "./memory-watch.js";
import { WatchedContainers } from "./watched-containers.js";

/** The OOM score of essential tasks. They are killed before Docker (-500) and `skepd` (-900). */
const ESSENTIAL_SCORE = -400;
const RETRY_MS = 30_000;

export interface ProtectionSettings {
  /** The value of `--task-cgroup`. */
  readonly cgroup: string;
  /** The value of `--reserved-memory`. The default depends on the host's size. */
  readonly reserveBytes?: number;
}

export interface HostProtectionOptions extends ProtectionSettings {
  readonly kernel: KernelFiles;
  readonly isRoot: boolean;
  /** The file that stores how much memory the node goes on offering beyond its usual offer. */
  readonly promisedMemoryPath: string;
  readonly tasks: () => AssignedTasks;
  /** Called when `describe` has another result. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Plan extends Budget {
  readonly location: GroupLocation;
  readonly host: HostSize;
  readonly limitsMemory: boolean;
}

export class HostProtection implements Confiner {
  readonly #options: HostProtectionOptions;
  readonly #containers: WatchedContainers;
  readonly #watch: MemoryWatch;
  readonly #wakeup = new Wakeup();
  /**
   * Where the group is, or why there is none. It is undefined until a Docker engine has answered.
   */
  #located: LocatedGroup | undefined;
  /** The group's location and limits. The plan is undefined on a host without the group. */
  #plan: Plan | undefined;
  #promise = NO_PROMISE;
  #storedPromise = NO_PROMISE;
  #failure: { readonly reason: string; readonly retryMs: number } | undefined;
  #appliedLimits = "";
  #reported = "";
  #nextPlanMs = 0;

  constructor(options: HostProtectionOptions) {
    const { clock, kernel, logger, tasks } = options;
    this.#options = options;
    this.#containers = new WatchedContainers(kernel, clock, tasks);
    this.#watch = new MemoryWatch(kernel, this.#containers, logger);
  }

  get cgroupParent(): string | undefined {
    return this.#plan?.location.name;
  }

  async engineDescribed(info: Pick<EngineInfo, "CgroupDriver" | "SecurityOptions">): Promise<void> {
    const { cgroup, isRoot, kernel, logger, promisedMemoryPath } = this.#options;
    if (this.#located === undefined) {
      const stored = await readReplaceableJson<PromisedMemory>(promisedMemoryPath, logger);
      this.#storedPromise = typeof stored?.bytes === "number" ? stored : NO_PROMISE;
      this.#promise = this.#storedPromise;
    }
    this.#located = locateGroup({
      choice: cgroup,
      engineDriver: info.CgroupDriver,
      isRootless: !isRoot || info.SecurityOptions?.includes("name=rootless") === true,
      controllers: kernel.controllers(),
      ownPaths: kernel.cgroupsOf("self"),
    });
    this.#updatePlan();
    this.#nextPlanMs = 0;
    this.#wakeup.wake();
  }

  confine({ taskId, template }: Pick<TaskRun, "taskId" | "template">): Confinement {
    this.#containers.created(taskId);
    // Where systemd could not lower this daemon's score, a container with a low score would not start.
    const mayLowerScores = this.#options.kernel.oomScoreOf("self") < 0;
    if (this.#plan === undefined) return {};
    return {
      cgroupParent: this.#plan.location.name,
      // The neighbours of a fork bomb must still be able to start threads.
      pids: Math.floor(this.#plan.limits.pids / 2),
      ...(mayLowerScores && isEssential(template) && { oomScore: ESSENTIAL_SCORE }),
    };
  }

  inspected(taskId: TaskId, container: ContainerInspect): void {
    this.#containers.inspected(taskId, container);
  }

  /** Completes the engine's description of the host. */
  describe(described: NodeDescription): NodeDescription {
    if (this.#located === undefined) return described;
    const missing = this.#firstProblem(this.#located);
    const { kills } = this.#containers;
    const protection = {
      ...(missing !== undefined && { Missing: missing }),
      ...(kills.length > 0 && { Kills: kills }),
    };
    if (this.#plan?.limitsMemory !== true) return { ...described, Protection: protection };
    return {
      ...described,
      Resources: { ...described.Resources, MemoryBytes: this.#plan.host.memoryBytes },
      Protection: { ...protection, OfferedBytes: this.#plan.offeredBytes },
    };
  }

  /** Runs until `signal` aborts. The limits stay. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    while (!signal.aborted) {
      const delayMs = await this.check(signal).catch((error: unknown) => {
        logger.warn({ error }, "cannot check the memory of tasks");
        return SAMPLE_PERIOD_MS;
      });
      await (this.#located === undefined
        ? this.#wakeup.wait(signal)
        : pause(clock, delayMs, signal));
    }
  }

  /** One pass of `run`. @returns the time until the next pass */
  async check(signal: AbortSignal): Promise<number> {
    const nowMs = this.#options.clock.nowMs();
    const isPlanDue = nowMs >= this.#nextPlanMs;
    if (isPlanDue) this.#updatePlan();
    const plan = this.#plan;
    // The culprit is marked first, because a lower limit may make the kernel kill at once.
    const delayMs = plan?.limitsMemory
      ? this.#watch.check(plan.location.path, plan.limits, nowMs)
      : SAMPLE_PERIOD_MS;
    this.#containers.countKills();
    if (isPlanDue) {
      this.#nextPlanMs = nowMs + SAMPLE_PERIOD_MS;
      this.#containers.refresh(plan?.location.path);
      if (plan !== undefined) await this.#apply(plan, signal);
    }
    this.#report();
    if (isPlanDue) await this.#storePromise();
    return delayMs;
  }

  #updatePlan(): void {
    const { clock, kernel, reserveBytes, tasks } = this.#options;
    const location = this.#located?.location;
    if (location === undefined) {
      this.#plan = undefined;
      return;
    }
    const host = kernel.hostSize(location.path);
    const usualOfferBytes = budgetOf(host, reserveBytes).offeredBytes;
    const placedBytes = placedMemoryBytes(tasks());
    this.#promise = nextPromise(this.#promise, { placedBytes, usualOfferBytes }, clock.wallMs());
    const budget = budgetOf(host, reserveBytes, this.#promise.bytes);
    this.#plan = {
      ...budget,
      host,
      location,
      limitsMemory: kernel.controllers().includes("memory"),
    };
  }

  async #apply({ limits, limitsMemory, location }: Plan, signal: AbortSignal): Promise<void> {
    const { clock, kernel, logger } = this.#options;
    const wanted = JSON.stringify({ location, limits });
    const isInForce = (): boolean =>
      !limitsMemory || kernel.memoryLimit(location.path) === limits.memoryBytes;
    if (wanted === this.#appliedLimits && isInForce()) return;
    if (this.#failure !== undefined && clock.nowMs() < this.#failure.retryMs) return;
    this.#appliedLimits = "";
    try {
      await limitGroup(kernel, location, limits, signal);
      if (!isInForce()) throw new FailedPreconditionError("the kernel shows another limit");
      this.#appliedLimits = wanted;
      this.#failure = undefined;
      logger.info({ cgroup: location.path, ...limits }, "limited the cgroup of all tasks");
    } catch (error) {
      if (signal.aborted) return;
      const cause = (error as Error).message.trim().split("\n").at(-1) ?? "";
      const reason = `the cgroup ${location.path} cannot be limited: ${cause}`;
      if (reason !== this.#failure?.reason)
        logger.warn({ error }, "cannot limit the tasks' cgroup");
      this.#failure = { reason, retryMs: clock.nowMs() + RETRY_MS };
    }
  }

  /** Why the protection is incomplete. The most basic cause comes first. */
  #firstProblem({ missing }: LocatedGroup): string | undefined {
    if (missing !== undefined) return missing;
    if (this.#failure !== undefined) return this.#failure.reason;
    const { reserveBytes } = this.#options;
    if (reserveBytes === undefined || this.#plan === undefined) return undefined;
    if (leavesRoom(this.#plan.host, reserveBytes)) return undefined;
    return "--reserved-memory would leave no memory for tasks, so the default applies";
  }

  #report(): void {
    const report = JSON.stringify(this.describe({}));
    if (report === this.#reported) return;
    this.#reported = report;
    this.#options.onChange();
  }

  async #storePromise(): Promise<void> {
    const promise = this.#promise;
    if (promise === this.#storedPromise) return;
    await replaceFile(this.#options.promisedMemoryPath, JSON.stringify(promise), "soon");
    this.#storedPromise = promise;
  }
}
