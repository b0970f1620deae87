/** What must hold at every step of a deployment, a watch or a rollback. */
import { claimedRoutes } from "../../../manager/features/routes/core/claimed-routes.js";
import { historyOf } from "../../../manager/features/stacks/releases/deployments.js";
import { findOperation } from "../../../manager/leader/operations/core/read-operations.js";
import { isServing } from "../../../manager/networks/state/core/service-endpoints.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { isReady, type Task } from "../../../shared/model/task.js";
import type { Check } from "../whole/check-context.js";
import type { ReleaseContext } from "./databases.js";
import { currentLease, imageOf, runningTasks } from "./stack-state.js";
import { DATABASE, MIGRATION, STACK, type Version, withoutTag } from "./versions.js";

export class StepCheck implements Check {
  readonly #context: ReleaseContext;
  readonly #versions: ReadonlyMap<string, Version>;
  /** The tasks whose host was down or has killed them. */
  readonly #lost = new Set<TaskId>();
  readonly #writes = new Set<string>();
  /** The task that has completed, for each revision of the setup. */
  readonly #setups = new Map<string, TaskId>();
  /** The image that has last opened the database's volume. */
  #dataImage: string | undefined;
  /** The tasks that got the route's requests after the last command. */
  #serving: readonly Task[] = [];

  constructor(context: ReleaseContext, versions: ReadonlyMap<string, Version>) {
    this.#context = context;
    this.#versions = versions;
    for (const { engine } of context.workers)
      engine.onStopSignal = (taskId) => this.#checkStop(taskId);
  }

  committed(events: readonly StoreEvent[]): void {
    const { view } = this.#context;
    for (const event of events) {
      if (event.type === "node" && event.after?.status.state === "down")
        for (const { id } of view.tasksOfNode(event.after.id)) this.#lost.add(id);
      if (event.type === "task" && event.after !== undefined) this.#observeTask(event.after);
      if (event.type === "service" && event.after && event.after.version !== event.before?.version)
        this.#checkWrite(event.after);
      const record = recordChange(event)?.after;
      if (record?.kind === "deployment") this.#checkUndo(record.facts.release.UndoOf);
    }
    this.#checkRoute();
  }

  #observeTask(task: Task): void {
    const image = imageOf(this.#context.view, task);
    if (withoutTag(image) === "db" && isReady(task)) this.#dataImage = image;
    if (withoutTag(image) === "setup") this.#checkSetup(task);
  }

  /** A task that has ended with its host, or on a host that was down, may run again. */
  #checkSetup({ desired, id, revision, serviceId, status }: Task): void {
    const run = `${serviceId} ${revision}`;
    const first = this.#setups.get(run);
    if (first !== undefined && first !== id && desired !== "shutdown" && desired !== "remove")
      this.#context.reportViolation("a service without restart runs once", id);
    const isFinal = !status.endedUnobserved && !this.#lost.has(id) && desired === "running";
    if (status.state === "complete" && isFinal) this.#setups.set(run, id);
  }

  #checkWrite({ frame, id, revision }: Service): void {
    if (frame.Labels?.[STACK_LABEL] !== STACK) return;
    const context = this.#context;
    const name = serviceName(frame);
    const lease = currentLease(context.view);
    if (lease === undefined)
      return context.reportViolation("only a deployment changes the stack", name);

    // After the fault of a host, a write continues the update that has failed.
    const { hostFault, retriedAtMs = 0 } = findOperation(context.view, lease.id)?.deployment ?? {};
    const attempt = `${retriedAtMs}${hostFault === undefined ? "" : " again"}`;
    const write = `${lease.id} writes ${name} (${attempt})`;
    if (this.#writes.has(write)) context.reportViolation("no write is repeated", write);
    this.#writes.add(write);

    const image = imageOf(context.view, { serviceId: id, revision });
    if (name === DATABASE && lease.release.UndoOf !== undefined && image !== this.#dataImage)
      context.reportViolation(
        "no upgraded database is undone",
        `${image} gets the data of ${String(this.#dataImage)}`,
      );
  }

  #checkUndo(number: number | undefined): void {
    // Only the undo can show that the cause is outside the cluster. The release must then return.
    if (!this.#context.isOutsideDatabaseUp) return;
    const history = historyOf(this.#context.view, STACK);
    const undone = history.find(({ release }) => release.Number === number);
    const deployed =
      history.find(({ release }) => release.Number === undone?.release.RetryOf) ?? undone;
    if (undone !== undefined && this.#versions.get(deployed?.id ?? "")?.defect === undefined)
      this.#context.reportViolation(
        "no good release is undone",
        `release ${undone.release.Number}: ${undone.release.Message ?? ""}`,
      );
  }

  #checkStop(taskId: TaskId): void {
    const context = this.#context;
    const stopped = context.tasks.get(taskId)?.task;
    if (stopped === undefined || !context.runs(stopped) || this.#lost.has(taskId)) return;
    const migrations = runningTasks(context, MIGRATION).filter(({ id }) => !this.#lost.has(id));
    const needed = [...migrations, ...runningTasks(context, DATABASE)];
    if (migrations.length > 0 && needed.some(({ id }) => id === taskId))
      context.reportViolation(
        "no migration is cut off",
        `${imageOf(context.view, stopped)} is stopped`,
      );
  }

  /** Only the loss of a host may take the last task from the route. */
  #checkRoute(): void {
    const context = this.#context;
    const { view } = context;
    const service = claimedRoutes(view).find(({ owner }) => owner === undefined)?.service;
    const former = this.#serving.filter((task) => context.runs(task) && !this.#lost.has(task.id));
    this.#serving = service === undefined ? [] : view.tasksOfService(service.id).filter(isServing);
    if (former.length === 0) return;
    if (this.#serving.length === 0)
      context.reportViolation(
        "the route always has a task",
        `${service?.frame.Name ?? "no service"} has the route`,
      );
    const isBroken = (task: Task): boolean => withoutTag(imageOf(view, task)) === "web-answers-500";
    const hasAnswered = former.every(
      (task) => !isBroken(task) && task.status.answers !== undefined,
    );
    const broken = this.#serving.find(isBroken);
    if (hasAnswered && broken !== undefined)
      context.reportViolation("a version that answers 500 gets no visitor", broken.id);
  }
}
