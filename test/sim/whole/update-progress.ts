/**
 * Progress of an update, as the checks see it. Its tasks are those of the current revision that are
 * not restarts, whatever created them: their results count for the new template.
 */
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import { isHostFailure, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { type CheckContext, newestBySlot, slotName } from "./check-context.js";

const NS_PER_MS = 1e6;
const SELF_ENDED: readonly string[] = ["complete", "failed", "rejected"];

/** The newest task of an update in a slot. */
export interface UpdatedTask {
  task: Task;
  /** The task of another template that it replaced. */
  readonly replacedId: TaskId | undefined;
  /** Filling a vacant slot does not count towards the parallelism. */
  readonly countsAs: "taken" | "none";
  /** When it ran or had ended, according to the command that reported it (wall clock, ms). */
  arrivedAtMs: number | undefined;
  /** Failures before the user's last change no longer count. */
  isIgnored: boolean;
}

/** For the service's current revision. */
export interface RevisionProgress {
  readonly revision: number;
  readonly firsts: Map<string, UpdatedTask>;
}

/** Why a task was created in its slot. */
export type CreationReason =
  | { readonly kind: "fills" }
  | { readonly kind: "moves"; readonly replaced: Task }
  | { readonly kind: "renews"; readonly replaced: Task };

export class UpdateTracker {
  readonly #context: CheckContext;
  readonly #courses = new Map<ServiceId, RevisionProgress>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  of(service: Service): RevisionProgress {
    let course = this.#courses.get(service.id);
    if (course?.revision !== service.revision) {
      course = { revision: service.revision, firsts: new Map() };
      this.#courses.set(service.id, course);
    }
    return course;
  }

  /** After a change by the user the update continues without the earlier failures. */
  ignoreFailures(id: ServiceId): void {
    for (const first of this.#courses.get(id)?.firsts.values() ?? []) {
      first.isIgnored ||= isTerminal(first.task.status.state);
    }
  }

  /** A task started running, or ended. */
  onTaskChanged(task: Task): void {
    const first = this.#courses.get(task.serviceId)?.firsts.get(slotName(task));
    if (first?.task.id !== task.id) return;
    first.task = task;
    const { state } = task.status;
    if (state === "running" || isTerminal(state)) first.arrivedAtMs ??= task.updatedAtMs;
  }

  /** @param made has the service's revision, and is not a restart */
  onTaskCreated(made: Task, service: Service, making: CreationReason): void {
    const { firsts } = this.of(service);
    const known = firsts.get(slotName(made));
    const countsAs = making.kind === "renews" ? "taken" : (known?.countsAs ?? "none");
    const replacedId = making.kind === "renews" ? making.replaced.id : known?.replacedId;
    firsts.set(slotName(made), {
      task: made,
      replacedId,
      countsAs,
      arrivedAtMs: undefined,
      isIgnored: false,
    });
  }

  /** The restart of a task that failed with its host counts instead of it, also after a move to another node. */
  onRestartCreated(restart: Task, service: Service): void {
    const first = this.of(service).firsts.get(slotName(restart));
    if (first === undefined) return;
    const { restartsAtMs, status } = first.task;
    const hasMoved = restartsAtMs !== undefined && !SELF_ENDED.includes(status.state);
    if (!isHostFailure(status) && !hasMoved) return;
    this.of(service).firsts.set(slotName(restart), {
      ...first,
      task: restart,
      countsAs: "none",
      arrivedAtMs: undefined,
      isIgnored: false,
    });
  }

  /** A task that completes for good is no failure after one that ended by itself, unless it replaced a server. */
  mayRunOnce({ replacedId, task }: UpdatedTask): boolean {
    const { tasks, view } = this.#context;
    const { Condition } =
      view.revision(task.serviceId, task.revision)?.template.RestartPolicy ?? {};
    if (task.status.state !== "complete" || Condition === "any") return false;
    const replaced = replacedId && tasks.get(replacedId)?.task;
    if (replaced?.ranAtMs !== undefined) return SELF_ENDED.includes(replaced.status.state);
    return [...tasks.values()].some(
      ({ task: other }) =>
        slotName(other) === slotName(task) &&
        other.revision !== task.revision &&
        SELF_ENDED.includes(other.status.state),
    );
  }

  /** @param stopped the task that the same command stopped in its slot */
  creationReasonOf(made: Task, stopped: Task | undefined): CreationReason {
    const other = this.#context.view
      .tasksOfService(made.serviceId)
      .filter(({ id, desired }) => id !== made.id && shouldRun(desired))
      .find((other) => slotName(other) === slotName(made));
    const replaced = stopped ?? other ?? this.#lastAt(made);
    if (replaced === undefined) return { kind: "fills" };
    const isSame = replaced.revision === made.revision || this.#context.isCurrent(replaced);
    return { kind: isSame ? "moves" : "renews", replaced };
  }

  /**
   * The last task of a slot without an active one. In a global service it holds the slot only if it
   * ended and must not be restarted; otherwise the slot is filled again.
   */
  #lastAt(made: Task): Task | undefined {
    const place = slotName(made);
    const past = this.#context.view
      .tasksOfService(made.serviceId)
      .filter((task) => task.id !== made.id && task.desired === "shutdown")
      .filter((task) => slotName(task) === place);
    const last = newestBySlot(this.#context, past).get(place);
    if (last === undefined || last.slot !== 0) return last;
    // An older task outlives its failed start-first replacement, until a drain stops it.
    const isOutlived = past.some(
      (task) => task.version > last.version && !endedForGood(this.#context, task),
    );
    return endedForGood(this.#context, last) && !isOutlived ? last : undefined;
  }

  /**
   * Number of slots affected by an update: those with tasks of its own, and those still outdated.
   * @param service in the state in which the update ran
   */
  countPlaces(service: Service): number {
    const { firsts } = this.of(service);
    const held = this.#context.view
      .tasksOfService(service.id)
      .filter(({ desired }) => desired !== "remove");
    let count = 0;
    for (const [place, task] of newestBySlot(this.#context, held)) {
      if (!this.isRenewable(task, service) || isStable(task, service)) continue;
      if (firsts.has(place) || !this.#context.isCurrent(task, service)) count++;
    }
    return count;
  }

  /** In a global service only tasks on active nodes are updated. */
  isRenewable(task: Task, service = this.#context.view.service(task.serviceId)): boolean {
    const { slot, nodeId } = task;
    if (slot !== 0) return true;
    const node = nodeId === undefined ? undefined : this.#context.view.node(nodeId);
    if (node === undefined || !this.#context.isActive(node.id)) return false;
    const template =
      service && this.#context.view.revision(task.serviceId, service.revision)?.template;
    return matchesNode(parseConstraints(template?.Placement?.Constraints ?? []), node);
  }
}

/** The update holds, and the task is not one of its canaries. */
export function isStable({ revision }: Task, { update }: Service): boolean {
  return revision < (update?.canaryFrom ?? 0);
}

/** The task ended by itself before it had run for the monitor period. */
export function hasFailed({ task: { status, ranAtMs } }: UpdatedTask, monitorMs: number): boolean {
  if (!SELF_ENDED.includes(status.state)) return false;
  return ranAtMs === undefined || status.atMs - ranAtMs <= monitorMs;
}

/** The task ended by itself and must not be restarted. */
export function endedForGood({ view }: CheckContext, task: Task): boolean {
  const { serviceId, revision, status, restartsAtMs = [], updatedAtMs } = task;
  if (!SELF_ENDED.includes(status.state)) return false;
  const {
    Condition: condition,
    MaxAttempts: attempts = 0,
    Window: window = 0,
  } = view.revision(serviceId, revision)?.template.RestartPolicy ?? {};
  if (condition === "none") return true;
  if (condition === "on-failure" && status.state === "complete") return true;
  const sinceMs = window === 0 ? 0 : updatedAtMs - window / NS_PER_MS;
  return attempts > 0 && restartsAtMs.filter((atMs) => atMs > sinceMs).length >= attempts;
}
