/**
 * Checks rolling updates: an update takes down at most `Parallelism` slots, and none with
 * start-first; a paused update waits for the user; an update completes when all tasks are new and
 * were monitored; no task that could serve stops before its successor's container exists;
 * it stops only after too many failures; and a rollback is never rolled back.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { UpdateConfig } from "../../../shared/docker-api/service-spec.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { DEFAULT_ORDER_LABEL } from "../../../shared/model/default-order.js";
import { startsTogether } from "../../../shared/model/default-parallelism.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import type { Service } from "../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import { spareTasks } from "../cluster/minimum-check.js";
import { type Check, type CheckContext, newestBySlot, slotName } from "./check-context.js";
import { missingGenerics } from "./generic-holdings.js";
import { capacityOf, fitsInto, holdersOn, reservedBy } from "./holdings.js";
import {
  type CreationReason,
  hasFailed,
  isStable,
  type UpdatedTask,
  UpdateTracker,
} from "./update-progress.js";

const NS_PER_MS = 1e6;
/** Age of the state that a committed plan may be based on. */
const DECIDED_MS = 60;
/** Time from the decisive failure until the update stops, without faults of the leader. */
const STOPS_WITHIN_MS = 3_000;
const PREPARED_STATES: readonly string[] = ["ready", "running", "complete"];

export class UpdateCheck implements Check {
  readonly #context: CheckContext;
  readonly #progress: UpdateTracker;
  /** Since when the update should have stopped. */
  readonly #failingSinceMs = new Map<ServiceId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
    this.#progress = new UpdateTracker(context);
  }

  committed(events: readonly StoreEvent[]): void {
    const stopped = new Map<string, Task>();
    for (const event of events) {
      if (event.type === "service" && event.before && event.after) {
        this.#checkStatus(event.before, event.after);
      }
      if (event.type !== "task" || event.before === undefined) continue;
      const { before, after } = event;
      if (after !== undefined) this.#progress.onTaskChanged(after);
      if (shouldRun(before.desired) && !shouldRun(after?.desired ?? "remove")) {
        stopped.set(slotName(before), before);
        if (after?.desired === "shutdown") this.#checkStopped(before, events);
      }
    }
    for (const event of events) {
      if (event.type !== "task" || event.before !== undefined || !event.after) continue;
      this.#checkCreated(event.after, stopped.get(slotName(event.after)));
    }
  }

  #checkCreated(made: Task, stopped: Task | undefined): void {
    const service = this.#context.view.service(made.serviceId);
    if (service === undefined || service.frame.UpdateConfig === undefined) return;
    if (made.revision !== service.revision) return;
    const making = this.#progress.creationReasonOf(made, stopped);
    if (making.kind !== "fills" && isStable(making.replaced, service)) {
      const detail = `${made.id} is a canary in place of ${making.replaced.id}`;
      this.#context.reportViolation("a canary replaces no stable task", detail);
    }
    if (made.restartsAtMs !== undefined) {
      this.#checkRestart(made, making);
      this.#progress.onRestartCreated(made, service);
      return;
    }
    this.#progress.onTaskCreated(made, service, making);
    if (making.kind === "renews") this.#checkParallelism(made, service);
  }

  /**
   * A restart must not roll out the new template while the update is paused or waiting. (Docker's
   * would.)
   */
  #checkRestart(made: Task, making: CreationReason): void {
    if (making.kind !== "renews" || !this.#isSettled(making.replaced)) return;
    const detail = `${made.id} is of revision ${made.revision}, after ${making.replaced.id}`;
    this.#context.reportViolation("a restart keeps its template", detail);
  }

  #checkParallelism(made: Task, service: Service): void {
    const { state = "" } = service.update ?? {};
    if (state.endsWith("paused")) {
      const detail = `${made.id} renews ${slotName(made)}, and the update is ${state}`;
      this.#context.reportViolation("a paused update replaces no task", detail);
    }
    const settings = settingsOf(service);
    const inProgress = [...this.#progress.of(service).firsts.values()].filter((each) =>
      this.#isInProgress(each, settings, made.createdAtMs),
    );
    if (inProgress.length <= settings.parallelism) return;
    // A service below its minimum gets the missing tasks at once.
    const isAtOnce = inProgress.every(({ task }) => task.createdAtMs === made.createdAtMs);
    if (isAtOnce && inProgress.length <= -spareTasks(this.#context.view, service.id)) return;
    const detail = `with ${slotName(made)}, ${inProgress.length} slots are renewed at once, of ${settings.parallelism}`;
    this.#context.reportViolation("an update keeps to its parallelism and delay", detail);
  }

  /**
   * The new task neither runs nor has ended, or `Delay` is not over. A slot on a lost node does not
   * count.
   */
  #isInProgress(
    { task, countsAs, arrivedAtMs }: UpdatedTask,
    { delayMs }: Settings,
    atMs: number,
  ): boolean {
    if (countsAs === "none") return false;
    const known = this.#context.tasks.get(task.id);
    if (known === undefined || known.stopRequestedMs !== undefined) return false;
    if (!this.#progress.isRenewable(task)) return false;
    return arrivedAtMs === undefined || atMs - arrivedAtMs < delayMs;
  }

  /**
   * A running task that could stay may only be stopped in the configured order, by an update or a
   * drain.
   */
  #checkStopped(old: Task, events: readonly StoreEvent[]): void {
    const service = this.#context.view.service(old.serviceId);
    if (service === undefined || old.status.state !== "running") return;
    const eligibility = this.#eligibilityOf(old);
    if (eligibility === "lost") return;
    const remaining = this.#context.view
      .tasksOfService(service.id)
      .filter(({ id, desired }) => id !== old.id && shouldRun(desired))
      .filter((other) => slotName(other) === slotName(old));
    const [next] = remaining;
    if (next === undefined || this.#isNewer(old, next)) return;
    const isUpdate = eligibility === "eligible" && next.revision !== old.revision;
    if (isUpdate) this.#checkPrepared(old, next, service);
    if (old.slot === 0 || next.replaces === old.id) return;
    const { Order: order = "stop-first" } =
      eligibility === "leaving" ? (service.frame.UpdateConfig ?? {}) : settingsOf(service).config;
    const isMade = events.some(({ type, before, after }) => {
      return type === "task" && before === undefined && (after as Task).id === next.id;
    });
    if (order !== "start-first" && isMade) return;
    if (next.status.state === "running" || next.status.state === "complete") return;
    if (this.#isEvicted(old, next)) return;
    // The default order gives way if the new task has no room.
    if (service.frame.Labels?.[DEFAULT_ORDER_LABEL] && !isPlaced(next) && next.status.error) return;
    const detail = `${old.id} runs at ${slotName(old)} and is stopped (${eligibility}), ${next.id} is ${next.status.state}`;
    this.#context.reportViolation("start-first, the old is stopped once the new runs", detail);
  }

  #checkPrepared(old: Task, next: Task, service: Service): void {
    const detail = `${old.id} at ${slotName(old)} is stopped, and ${next.id} is ${next.status.state}`;
    if (!PREPARED_STATES.includes(next.status.state))
      this.#context.reportViolation("nothing stops for a successor that cannot start", detail);
    if (next.replaces === old.id && service.update?.state.endsWith("paused") === true)
      this.#context.reportViolation("a paused update stops no task first", detail);
  }

  /** A successor waits beside its old task, and says why it has no node. */
  #hasBlockedSuccessor({ id }: Service): boolean {
    const wanted = this.#context.view.tasksOfService(id).filter((task) => shouldRun(task.desired));
    return wanted.some(
      (next) =>
        !isPlaced(next) &&
        next.status.error !== undefined &&
        wanted.some((old) => slotName(old) === slotName(next) && old.status.state === "running"),
    );
  }

  /** The node is overcommitted, and no other node can take the replacement. */
  #isEvicted(old: Task, { status }: Task): boolean {
    if (status.state !== "pending" || status.error === undefined) return false;
    const { view } = this.#context;
    const node = old.nodeId === undefined ? undefined : view.node(old.nodeId);
    return node !== undefined && this.#isOvercommitted(node, old);
  }

  /** Includes the given task. */
  #isOvercommitted(node: Node, task: Task): boolean {
    const { view } = this.#context;
    const staying = holdersOn(view, node.id).filter(({ id, desired }) => {
      return id === task.id || shouldRun(desired);
    });
    const fits = fitsInto(capacityOf(node), reservedBy(view, staying));
    return !fits || missingGenerics(view, node).length > 0;
  }

  #isNewer(task: Task, other: Task): boolean {
    const madeMs = (id: Task["id"]): number => this.#context.tasks.get(id)?.createdMs ?? 0;
    return madeMs(task.id) > madeMs(other.id);
  }

  #eligibilityOf(task: Task): "eligible" | "leaving" | "lost" {
    const { nodeId, serviceId, revision } = task;
    const node = nodeId === undefined ? undefined : this.#context.view.node(nodeId);
    if (node === undefined || node.status.state === "down") return "lost";
    const { Availability: availability, DrainDeadline: deadline } = node.spec;
    // After the drain deadline a task is stopped unconditionally.
    if (availability === "drain") return deadline === undefined ? "leaving" : "lost";
    if (this.#isOvercommitted(node, task)) return "leaving";
    const template = this.#context.view.revision(serviceId, revision)?.template;
    const constraints = parseConstraints(template?.Placement?.Constraints ?? []);
    return availability === "pause" || matchesNode(constraints, node) ? "eligible" : "leaving";
  }

  #checkStatus(before: Service, after: Service): void {
    const [from, to] = [before.update?.state, after.update?.state];
    const isUserChange = before.version !== after.version && !isOwnRollback(after);
    if (isUserChange) this.#progress.ignoreFailures(after.id);
    if (isOwnRollback(after) && before.version !== after.version) {
      this.#checkStop(before, after);
      if (from !== "updating") {
        const detail = `${after.id} goes back while it is ${from ?? "at rest"}`;
        this.#context.reportViolation("a rollback is never rolled back", detail);
      }
      return;
    }
    if (from === to || to === undefined) return;
    if (from?.endsWith("paused") === true && !isUserChange) {
      const detail = `${after.id} is ${from}, becomes ${to}, without a change by the user`;
      this.#context.reportViolation("a paused update waits for its user", detail);
    }
    if (to === "completed" || to === "rollback_completed") this.#checkCompleted(after);
    if (to === "paused" || to === "rollback_paused") this.#checkStop(before, after);
  }

  #checkCompleted(service: Service): void {
    const { view } = this.#context;
    const wanted = view.tasksOfService(service.id).filter((task) => shouldRun(task.desired));
    for (const [place, task] of newestBySlot(this.#context, wanted)) {
      if (!this.#progress.isRenewable(task)) continue;
      if (this.#context.isCurrent(task)) continue;
      const detail = `${service.id} is updated, and ${task.id} at ${place} is of revision ${task.revision}`;
      this.#context.reportViolation("an update completes when all tasks are new", detail);
    }
    this.#checkMonitored(service);
  }

  #checkMonitored(service: Service): void {
    const { monitorMs } = settingsOf(service);
    const atMs = service.update?.completedAtMs ?? 0;
    for (const { task, countsAs, arrivedAtMs } of this.#progress.of(service).firsts.values()) {
      if (countsAs === "none" || this.#context.tasks.get(task.id)?.stopRequestedMs !== undefined)
        continue;
      if (!this.#progress.isRenewable(task)) continue;
      if (arrivedAtMs !== undefined && atMs - arrivedAtMs >= monitorMs) continue;
      const detail = `${service.id} is updated, and ${task.id} is ${task.status.state}`;
      this.#context.reportViolation("an update completes when all tasks were monitored", detail);
    }
    if (!this.#hasFailed(service)) return;
    const detail = `${service.id} is updated, and too many of its tasks failed`;
    this.#context.reportViolation("an update stops after too many failures", detail);
  }

  tick(): void {
    const { nowMs, leaderHealthyForMs } = this.#context;
    for (const service of this.#context.view.services()) {
      const isUnderWay = ["updating", "rollback_started"].includes(service.update?.state ?? "");
      if (!isUnderWay || !this.#hasFailed(service)) {
        this.#failingSinceMs.delete(service.id);
        continue;
      }
      const sinceMs = this.#failingSinceMs.get(service.id) ?? nowMs;
      this.#failingSinceMs.set(service.id, sinceMs);
      if (Math.min(nowMs - sinceMs, leaderHealthyForMs) < STOPS_WITHIN_MS) continue;
      const detail = `${service.id} goes on ${nowMs - sinceMs} ms after a failure too many`;
      this.#context.reportViolation("an update stops after too many failures", detail);
    }
  }

  /** Certainly, and without failures that no longer count: more than the allowed ratio. */
  #hasFailed(service: Service): boolean {
    const { monitorMs, maxFailureRatio, config } = settingsOf(service);
    if (config.FailureAction === "continue") return false;
    const failed = [...this.#progress.of(service).firsts].filter(([, first]) => {
      return !first.isIgnored && hasFailed(first, monitorMs) && !this.#progress.mayRunOnce(first);
    });
    if (failed.length === 0) return false;
    const tasks = this.#context.view.tasksOfService(service.id);
    const held = tasks.filter((task) => task.desired !== "remove" && !isStable(task, service));
    const places = newestBySlot(this.#context, held);
    const counted = failed.filter(([place]) => {
      const latest = places.get(place);
      if (latest === undefined || !this.#context.isCurrent(latest)) return false;
      return this.#progress.isRenewable(latest) && this.#isSettled(latest);
    });
    return counted.length / Math.max(1, places.size) > maxFailureRatio;
  }

  /** The node's state was known when the last command was decided. */
  #isSettled({ nodeId }: Pick<Task, "nodeId">): boolean {
    if (nodeId === undefined) return true;
    const slackMs = DECIDED_MS + this.#context.cluster.commitMs;
    return this.#context.nodeUnchangedForMs(nodeId) > slackMs;
  }

  #checkStop(before: Service, after: Service): void {
    const { maxFailureRatio, monitorMs, config } = settingsOf(before);
    const to = after.update?.state ?? "";
    const wanted =
      config.FailureAction === "rollback" ? ["rollback_started", "paused"] : ["paused"];
    const isRollback = before.update?.state === "rollback_started";
    const allowed = isRollback ? ["rollback_paused"] : wanted;
    if (config.FailureAction === "continue" || !allowed.includes(to)) {
      const detail = `${after.id} becomes ${to}, and should ${config.FailureAction ?? "pause"}`;
      this.#context.reportViolation("an update follows its failure action", detail);
    }
    if (this.#hasBlockedSuccessor(before)) return;
    const firsts = [...this.#progress.of(before).firsts.values()];
    const failed = firsts.filter((first) => hasFailed(first, monitorMs)).length;
    // The fate of tasks on lost nodes is unknown.
    const known = firsts.filter(
      (first) => hasFailed(first, monitorMs) || this.#progress.isRenewable(first.task),
    );
    // After a recent change of a node the number of affected slots is uncertain.
    const isSure = this.#context.view.nodes().every(({ id }) => this.#isSettled({ nodeId: id }));
    const most = isSure ? this.#progress.countPlaces(before) : known.length;
    if (failed / Math.max(1, most) > maxFailureRatio) return;
    const detail = `${after.id} becomes ${to}: ${failed} of ${most} failed, at most ${maxFailureRatio} may`;
    this.#context.reportViolation("an update stops for failures only", detail);
  }
}

/** An automatic rollback. */
function isOwnRollback({ update }: Service): boolean {
  return update?.state === "rollback_started" && !/^manually|by a user$/.test(update.message);
}

interface Settings {
  readonly parallelism: number;
  readonly delayMs: number;
  readonly monitorMs: number;
  readonly maxFailureRatio: number;
  readonly config: UpdateConfig;
}

function settingsOf({ frame, update }: Service): Settings {
  const isRollback = update?.state.startsWith("rollback_") === true;
  const config: UpdateConfig = (isRollback ? frame.RollbackConfig : frame.UpdateConfig) ?? {};
  const { Parallelism: parallelism = 1, Delay: delay = 0, Monitor: monitor = 0 } = config;
  const together = startsTogether(frame, isRollback ? "rollback" : "update");
  return {
    parallelism: parallelism === 0 || together ? Number.POSITIVE_INFINITY : parallelism,
    delayMs: delay / NS_PER_MS,
    monitorMs: monitor / NS_PER_MS,
    maxFailureRatio: config.MaxFailureRatio ?? 0,
    config,
  };
}
