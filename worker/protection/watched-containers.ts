/** The running containers whose memory counts, and the kills among their processes. */
import type { MemoryKill } from "../../shared/docker-api/node-spec.js";
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { TaskId } from "../../shared/model/ids.js";
import { shouldRun } from "../../shared/model/task-state.js";
import type { Clock } from "../../shared/ports/clock.js";
import { isFreezerGroup } from "../engine/core/freezer-group.js";
import type { ContainerInspect } from "../engine/docker/container-state.js";
import type { AssignedTasks } from "./core/assigned-tasks.js";
import { RecentKills } from "./core/recent-kills.js";
import type { KernelFiles } from "./kernel-files.js";

/** The kernel kills a process with this score before any process with the default. */
export const KILL_FIRST_SCORE = 1_000;
/** Within this time, a shortage, a kill and the end of a container belong together. */
const SAME_EVENT_MS = 10_000;

export interface WatchedContainer {
  readonly cgroup: string;
  /** The task's template. A build or a helper has none. */
  readonly template: TaskTemplate | undefined;
  /** The OOM score with which the container has started. */
  readonly usualScore: number;
  /** Whether its processes have `KILL_FIRST_SCORE`. */
  isMarked: boolean;
  kills: number;
  sampledBytes?: number;
  settledBytes?: number;
}

export class WatchedContainers {
  readonly #kernel: KernelFiles;
  readonly #clock: Clock;
  readonly #assigned: () => AssignedTasks;
  /** Tasks whose container this daemon has created, until they are seen running. */
  readonly #starting = new Set<TaskId>();
  readonly #tasks = new Map<TaskId, WatchedContainer>();
  /** Builds and helpers, by cgroup. */
  readonly #others = new Map<string, WatchedContainer>();
  readonly #kills = new RecentKills();
  #allKills: number;
  #lastKillMs = -Infinity;
  #lastExhaustedMs = -Infinity;

  constructor(kernel: KernelFiles, clock: Clock, assigned: () => AssignedTasks) {
    this.#kernel = kernel;
    this.#clock = clock;
    this.#assigned = assigned;
    this.#allKills = kernel.allKills();
  }

  get all(): WatchedContainer[] {
    return [...this.#tasks.values(), ...this.#others.values()];
  }

  get kills(): MemoryKill[] {
    return this.#kills.list(this.#clock.nowMs());
  }

  created(taskId: TaskId): void {
    this.#starting.add(taskId);
  }

  inspected(taskId: TaskId, container: ContainerInspect): void {
    if (container.State.Running) this.#add(taskId, container);
    else if (container.State.Status !== "created") this.#ended(taskId, container);
  }

  /** Forgets the tasks that have gone unseen, and finds the other containers in the group. */
  refresh(group: string | undefined): void {
    const assigned = this.#assigned();
    for (const known of [this.#starting, this.#tasks])
      for (const taskId of known.keys()) if (!assigned.has(taskId)) known.delete(taskId);
    const children = group === undefined ? [] : this.#kernel.children(group);
    const cgroups = new Set(
      children.flatMap((child) => (isFreezerGroup(child) ? this.#kernel.children(child) : [child])),
    );
    for (const { cgroup } of this.#tasks.values()) cgroups.delete(cgroup);
    for (const cgroup of this.#others.keys()) if (!cgroups.has(cgroup)) this.#others.delete(cgroup);
    for (const cgroup of cgroups) {
      if (this.#others.has(cgroup)) continue;
      const kills = this.#kernel.killsIn(cgroup);
      this.#others.set(cgroup, {
        cgroup,
        template: undefined,
        usualScore: 0,
        isMarked: false,
        kills,
      });
    }
  }

  /** Kills at about this time are due to the host's limit, also in a task with a limit of its own. */
  noteExhaustion(): void {
    this.#lastExhaustedMs = this.#clock.nowMs();
  }

  /**
   * Reads the kills from the kernel's counters. The engine's events are of no use: with cgroup v1,
   * they name every container of the full group.
   */
  countKills(): void {
    const allKills = this.#kernel.allKills();
    if (allKills === this.#allKills) return;
    this.#allKills = allKills;
    this.#lastKillMs = this.#clock.nowMs();
    for (const container of this.all) {
      const kills = this.#kernel.killsIn(container.cgroup);
      if (kills > container.kills) this.recordKill(container.template);
      container.kills = kills;
    }
  }

  recordKill(template: TaskTemplate | undefined): void {
    const nowMs = this.#clock.nowMs();
    const hasLimit = (template?.template.Resources?.Limits?.MemoryBytes ?? 0) > 0;
    const isHostFull = nowMs - this.#lastExhaustedMs < SAME_EVENT_MS;
    const service = template && { ServiceID: template.serviceId, Revision: template.revision };
    this.#kills.add({ ...service, Limit: hasLimit && !isHostFull ? "task" : "host" }, nowMs);
  }

  #add(taskId: TaskId, { HostConfig, Id, State }: ContainerInspect): void {
    if (this.#tasks.has(taskId)) return;
    // The first process may have moved to a cgroup below the container's.
    const path = this.#kernel.cgroupsOf(State.Pid).find((own) => own.includes(Id));
    if (path === undefined) return;
    const cgroup = path.slice(0, `${path}/`.indexOf("/", path.indexOf(Id)));
    const template = this.#assigned().get(taskId)?.template;
    const kills = this.#kernel.killsIn(cgroup);
    if (this.#starting.delete(taskId) && kills > 0) this.recordKill(template);
    // An earlier daemon may have left its mark.
    const isMarked = this.#kernel.oomScoreOf(State.Pid) === KILL_FIRST_SCORE;
    const usualScore = HostConfig?.OomScoreAdj ?? 0;
    this.#tasks.set(taskId, { cgroup, template, usualScore, isMarked, kills });
    this.#others.delete(cgroup);
  }

  /**
   * Records a kill that has ended a container. Its counter has gone with its cgroup, and the
   * engine's `OOMKilled` may be from long ago, so the host's counter must show a recent kill.
   */
  #ended(taskId: TaskId, { State }: ContainerInspect): void {
    const wasWatched = this.#tasks.delete(taskId) || this.#starting.delete(taskId);
    const assignment = this.#assigned().get(taskId);
    if (!wasWatched || !State.OOMKilled || State.ExitCode === 0) return;
    if (assignment === undefined || !shouldRun(assignment.task.desired)) return;
    this.countKills();
    if (this.#clock.nowMs() - this.#lastKillMs < SAME_EVENT_MS)
      this.recordKill(assignment.template);
  }
}
