/**
 * Runs tasks as plain process groups on the host, to try a cluster on a machine without a container
 * engine: no isolation, no images, no resource limits. All state is in the task's folder and in the
 * kernel, never only in memory: a second engine on the same folder sees and stops the same tasks.
 */
import { once } from "node:events";
import { availableParallelism, constants, hostname, totalmem } from "node:os";
import { join } from "node:path";

import { Wakeup } from "../../../shared/async/wakeup.js";
import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { NANO_CPUS_PER_CPU } from "../../../shared/model/resources.js";
import type { LogLines, LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { describeNetwork, unavailable } from "../../network/core/network-capability.js";
import { isAlive, type ProcessIdentity, signalGroup } from "../../processes/process-identity.js";
import { genericEnvironment } from "../core/generic-environment.js";
import { ABSENT, type TaskObservation } from "../core/observation.js";
import type {
  Engine,
  EngineEvent,
  EngineIdentity,
  LogSource,
  ProbedTask,
  Prober,
  StopOptions,
  TaskRun,
  TaskUsage,
  UsageSource,
} from "../engine.js";
import { MemoryFiles } from "../memory-files.js";
import { taskValues } from "../task-files.js";
import { planLaunch } from "./core/launch-plan.js";
import { readGroupUsage } from "./group-usage.js";
import { refuseOnHostError, retryOnHostError } from "./host-errors.js";
import { readOutputLog } from "./output-log.js";
import { processProber } from "./process-prober.js";
import { listTaskFolders, TaskFolder, WORK_DIR } from "./task-folder.js";
import { truncateOutput } from "./task-output.js";
import { readEnvironment, writeTaskFiles } from "./task-variables.js";
import { resolveUser } from "./user.js";
import { spawnWrapper } from "./wrapper.js";

/** The newest part of a task's output is kept: enough to see why it failed. */
const OUTPUT_BYTES = 8 * 1024 * 1024;
/** This often, outputs are truncated and the processes of an earlier daemon are checked. */
const TICK_MS = 500;
/**
 * A process that is being stopped is checked this often, because an adopted one emits no exit
 * event.
 */
const END_POLL_MS = 20;
/** Timeout for the wrapper shell to start the command; after it the signal is sent anyway. */
const START_TIMEOUT_MS = 1000;
const KILLED_EXIT_CODE = 128 + 9;
const NO_NETWORKS = unavailable("tasks are plain processes in the host's network");

export interface ProcessEngineOptions {
  readonly identity: EngineIdentity;
  /** Parent of the tasks' folders. */
  readonly root: string;
  readonly clock: Clock;
  readonly outputBytes?: number;
  readonly logger?: Logger;
}

export class ProcessEngine implements Engine, LogSource, UsageSource {
  readonly #identity: EngineIdentity;
  readonly #root: string;
  readonly #clock: Clock;
  readonly #outputBytes: number;
  readonly #logger: Logger | undefined;
  readonly #files: MemoryFiles;
  /** Running child processes, whose end is reported by an event. */
  readonly #children = new Set<TaskId>();
  /** Running processes of an earlier daemon, whose end must be polled. */
  readonly #adopted = new Set<TaskId>();
  readonly #ended = new Set<TaskId>();
  readonly #wakeup = new Wakeup();

  constructor(options: ProcessEngineOptions) {
    const { clusterId, nodeId } = options.identity;
    this.#identity = options.identity;
    this.#root = join(options.root, `${clusterId}.${nodeId}`);
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#files = new MemoryFiles(options.identity, {
      engine: "process",
      logger: options.logger,
    });
    this.#outputBytes = options.outputBytes ?? OUTPUT_BYTES;
  }

  readonly prober = ({ mask, taskId }: ProbedTask): Prober =>
    processProber(this.#folder(taskId), this.#clock, mask);

  /** The kernel is always available. */
  ping(): Promise<void> {
    return Promise.resolve();
  }

  describe(): Promise<NodeDescription> {
    const description = {
      Hostname: hostname(),
      Platform: { Architecture: MACHINES[process.arch] ?? process.arch, OS: process.platform },
      Resources: { NanoCPUs: availableParallelism() * NANO_CPUS_PER_CPU, MemoryBytes: totalmem() },
      Engine: { EngineVersion: "process" },
      Protection: { Missing: "tasks are plain processes" },
    };
    return Promise.resolve(describeNetwork(description, NO_NETWORKS));
  }

  prepare(run: TaskRun): Promise<TaskObservation> {
    return refuseOnHostError(this.#prepare(run));
  }

  start(taskId: TaskId): Promise<TaskObservation> {
    return refuseOnHostError(this.#start(taskId));
  }

  observe(taskId: TaskId): Promise<TaskObservation> {
    return retryOnHostError(this.#observe(taskId));
  }

  stop(taskId: TaskId, options: StopOptions, signal: AbortSignal): Promise<TaskObservation> {
    return retryOnHostError(this.#stop(taskId, options, signal));
  }

  release(taskId: TaskId): Promise<void> {
    return this.#files.remove(taskId);
  }

  remove(taskId: TaskId, signal: AbortSignal): Promise<void> {
    return retryOnHostError(this.#remove(taskId, signal));
  }

  list(): Promise<readonly TaskId[]> {
    return retryOnHostError(this.#list());
  }

  readLog(taskId: TaskId, options: LogOptions, signal: AbortSignal): AsyncIterable<LogLines> {
    const mayWrite = async (): Promise<boolean> =>
      ["created", "running"].includes((await this.observe(taskId)).kind);
    const { outputPath: path } = this.#folder(taskId);
    return readOutputLog({ path, mayWrite, clock: this.#clock }, options, signal);
  }

  async readUsage(
    _signal?: AbortSignal,
    only?: ReadonlySet<TaskId>,
  ): Promise<ReadonlyMap<TaskId, TaskUsage>> {
    const groups = new Map<number, TaskId>();
    for (const taskId of await this.list()) {
      if (only?.has(taskId) === false) continue;
      const identity = await this.#folder(taskId).readIdentity();
      if (identity !== undefined && (await isAlive(identity))) groups.set(identity.pid, taskId);
    }
    const usages = await readGroupUsage(new Set(groups.keys()));
    return new Map([...usages].map(([group, usage]) => [groups.get(group) as TaskId, usage]));
  }

  /** @param name as in Docker: `HUP`, `SIGHUP` or `1` */
  async signal(taskId: TaskId, name: string): Promise<"sent" | "unknown-signal"> {
    const signal = signalNamed(name);
    if (signal === undefined) return "unknown-signal";
    const identity = await this.#folder(taskId).readIdentity();
    if (identity !== undefined) await signalGroup(identity, signal);
    return "sent";
  }

  async *events(signal: AbortSignal): AsyncIterable<EngineEvent> {
    yield { kind: "resync" };
    while (!signal.aborted) {
      await this.#nextTick(signal);
      await retryOnHostError(this.#checkRunning());
      const ended = [...this.#ended];
      this.#ended.clear();
      for (const taskId of ended) yield { kind: "task", taskId };
    }
  }

  /** Includes tasks of which only secrets or configs are left. */
  async #list(): Promise<readonly TaskId[]> {
    const taskIds = await listTaskFolders(this.#root);
    return [...new Set([...taskIds, ...(await this.#files.tasks())])];
  }

  async #prepare(run: TaskRun): Promise<TaskObservation> {
    const { kind } = await this.observe(run.taskId);
    if (kind === "absent" || kind === "created") {
      const spec = run.template.template.ContainerSpec ?? {};
      const { StopSignal: stopSignal = "" } = spec;
      if (stopSignal !== "" && signalNamed(stopSignal) === undefined) {
        throw new TaskRefusedError(`Invalid signal: ${stopSignal}`);
      }
      const { Platform } = await this.describe();
      const values = taskValues(run, this.#identity, Platform ?? {});
      const planned = planLaunch(withGenerics(spec, run), values);
      const owner = planned.user === undefined ? undefined : await resolveUser(planned.user);
      const task = { plan: planned, ...(owner && { owner }) };
      await this.#folder(run.taskId).create(await writeTaskFiles(this.#files, run, values, task));
    }
    return this.observe(run.taskId);
  }

  async #start(taskId: TaskId): Promise<TaskObservation> {
    const folder = this.#folder(taskId);
    const task = await folder.readTask();
    if (task === undefined) throw new TaskRefusedError(`task ${taskId} has not been prepared`);
    if ((await folder.readIdentity()) !== undefined) return this.observe(taskId);
    const env = await readEnvironment(task);
    if (env === undefined) throw new TaskRefusedError("its secrets are no longer in memory");
    const output = await folder.openOutput();
    try {
      const child = spawnWrapper({
        folder: folder.path,
        argv: task.plan.argv,
        env,
        dir: task.plan.dir ?? WORK_DIR,
        outputFd: output.fd,
        ...(task.owner === undefined ? {} : { owner: task.owner }),
      });
      this.#children.add(taskId);
      child.once("exit", () => {
        this.#children.delete(taskId);
        this.#taskEnded(taskId);
      });
      await once(child, "spawn");
    } catch (cause) {
      this.#children.delete(taskId);
      const { message } = cause as Error;
      throw new TaskRefusedError(`starting process failed: ${message}`, { cause });
    } finally {
      await output.close();
    }
    return this.observe(taskId);
  }

  async #observe(taskId: TaskId): Promise<TaskObservation> {
    const folder = this.#folder(taskId);
    if ((await folder.readTask()) === undefined) {
      await this.#files.remove(taskId);
      return ABSENT;
    }
    const observed = await this.#observeProcess(taskId, folder);
    if (observed.kind === "exited") await this.#files.remove(taskId);
    return observed;
  }

  async #observeProcess(taskId: TaskId, folder: TaskFolder): Promise<TaskObservation> {
    const containerId = taskId;
    const identity = await this.#identityOf(taskId, folder);
    const exitCode = await folder.readExitCode();
    if (exitCode !== undefined) return { kind: "exited", containerId, exitCode };
    if (identity === undefined) return { kind: "created", containerId };
    if (await isAlive(identity)) {
      if (!this.#children.has(taskId)) this.#adopted.add(taskId);
      return { kind: "running", containerId, pid: identity.pid, health: "none", ports: [] };
    }
    // The task may have ended between the two checks.
    const late = await folder.readExitCode();
    if (late !== undefined) return { kind: "exited", containerId, exitCode: late };
    const reason = "no exit code: the process was killed, or the host was restarted";
    return { kind: "exited", containerId, exitCode: KILLED_EXIT_CODE, reason };
  }

  async #stop(taskId: TaskId, options: StopOptions, signal: AbortSignal): Promise<TaskObservation> {
    const folder = this.#folder(taskId);
    const observed = await this.observe(taskId);
    const identity = await folder.readIdentity();
    if (observed.kind !== "running" || identity === undefined) return observed;
    const stopSignal = signalNamed(options.stopSignal ?? "") ?? "SIGTERM";
    const stillRuns = (): Promise<boolean> => isRunning(identity, folder);
    const isStarting = async (): Promise<boolean> =>
      (await stillRuns()) && !(await folder.hasStarted());
    await this.#waitWhile(isStarting, START_TIMEOUT_MS, signal);
    await signalGroup(identity, stopSignal);
    if (!(await this.#waitWhile(stillRuns, options.graceMs, signal))) {
      await this.#kill(identity, folder, signal);
    }
    return this.observe(taskId);
  }

  async #remove(taskId: TaskId, signal: AbortSignal): Promise<void> {
    const folder = this.#folder(taskId);
    const identity = await folder.readIdentity();
    if (identity !== undefined && (await isAlive(identity))) {
      await this.#kill(identity, folder, signal);
    }
    this.#adopted.delete(taskId);
    await folder.remove();
    await this.#files.remove(taskId);
  }

  /** Resolves when a task has ended, the tick has passed, or `signal` aborts. */
  async #nextTick(signal: AbortSignal): Promise<void> {
    if (this.#ended.size === 0) await this.#wakeup.waitAtMost(this.#clock, TICK_MS, signal);
  }

  async #checkRunning(): Promise<void> {
    for (const taskId of this.#adopted) {
      const observed = await this.observe(taskId);
      if (observed.kind === "running") continue;
      this.#adopted.delete(taskId);
      this.#ended.add(taskId);
    }
    for (const taskId of [...this.#children, ...this.#adopted]) {
      await truncateOutput(this.#folder(taskId).outputPath, this.#outputBytes);
    }
  }

  async #kill(identity: ProcessIdentity, folder: TaskFolder, signal: AbortSignal): Promise<void> {
    await signalGroup(identity, "SIGKILL");
    // The wrapper is killed with its group, so it cannot write the exit code any more.
    await this.#waitWhile(() => isRunning(identity, folder), Infinity, signal);
    if ((await folder.readExitCode()) === undefined) await folder.writeExitCode(KILLED_EXIT_CODE);
  }

  /** @returns whether `holds` became false within the time. */
  async #waitWhile(
    holds: () => Promise<boolean>,
    withinMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const untilMs = this.#clock.nowMs() + withinMs;
    while (await holds()) {
      const leftMs = untilMs - this.#clock.nowMs();
      if (leftMs <= 0) return false;
      await this.#clock.sleep(Math.min(END_POLL_MS, leftMs), signal);
    }
    return true;
  }

  /** A wrapper that has just started writes its identity within milliseconds. */
  async #identityOf(taskId: TaskId, folder: TaskFolder): Promise<ProcessIdentity | undefined> {
    for (;;) {
      const identity = await folder.readIdentity();
      if (identity !== undefined || !this.#children.has(taskId)) return identity;
      await this.#clock.sleep(1, NEVER_ABORTED);
    }
  }

  #taskEnded(taskId: TaskId): void {
    this.#ended.add(taskId);
    this.#wakeup.wake();
  }

  #folder(taskId: TaskId): TaskFolder {
    return new TaskFolder(this.#root, taskId, this.#logger);
  }
}

/** The names of `uname -m`, which Docker uses. */
const MACHINES: Readonly<Record<string, string>> = { x64: "x86_64", arm64: "aarch64" };

/** This signal is for waits of milliseconds that must not be interrupted. */
const NEVER_ABORTED = new AbortController().signal;

async function isRunning(identity: ProcessIdentity, folder: TaskFolder): Promise<boolean> {
  return (await folder.readExitCode()) === undefined && (await isAlive(identity));
}

/** @param name `SIGTERM`, `TERM` or the number, as in Docker. */
function signalNamed(name: string): NodeJS.Signals | undefined {
  const names = Object.keys(constants.signals) as NodeJS.Signals[];
  const wanted = name.toUpperCase();
  return names.find(
    (known) =>
      known === wanted || known === `SIG${wanted}` || String(constants.signals[known]) === wanted,
  );
}

/** The variables for generic resources come last and override the spec's. */
function withGenerics(spec: ContainerSpec, { generics = [] }: TaskRun): ContainerSpec {
  if (generics.length === 0) return spec;
  return { ...spec, Env: [...(spec.Env ?? []), ...genericEnvironment(generics)] };
}
