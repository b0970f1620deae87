/**
 * Simulated hosts: a stand-in for dispatcher, agents and engines. The image determines how a
 * container behaves: `crash` exits with code 1 after a second, `crash-later` after 8, `once` exits with 0 after a second,
 * `missing` cannot be pulled, and all others run until they are stopped. With a health check,
 * `warms-up-20s` passes it from its 20th second, `sick` never, and all others from the first check.
 * A running task of `database` claims to be the primary in slot 1, and a standby in the other slots.
 */
import { SentTemplates } from "../../manager/dispatcher/core/assignments.js";
import { volumeNamesOn } from "../../manager/scheduling/volumes/core/placement/slot-volumes.js";
import type { StoreAccess, Transaction } from "../../manager/store/store-access.js";
import type { ContainerSpec, HealthConfig } from "../../shared/docker-api/container-spec.js";
import { ProposalDroppedError } from "../../shared/errors/cluster-error.js";
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { rankedRole } from "../../shared/model/primary.js";
import { hasReadinessSettings } from "../../shared/model/readiness.js";
import { serviceName } from "../../shared/model/service.js";
import { nonZeroExit, type Task, type TaskStatus, waitsForHold } from "../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import { nextStep as stepOfAgent } from "../../worker/agent/core/task-machine.js";
import { reportAnonymousVolumes } from "./anonymous-volumes.js";
import { CheckedContainer } from "./checked-container.js";
import { ProbedContainers, statusOfImage } from "./probed-containers.js";

/** Time from assigned to ready, and from ready to running. */
const STEP_MS = 50;
/** Running time of `crash` and `once`. */
const RUN_MS = 1_000;
/** Time that a container takes to stop. */
const STOP_MS = 200;
/** Exit code after SIGKILL. */
const SIGKILL_EXIT_CODE = 137;

export class SimulatedHosts {
  readonly probes: ProbedContainers;
  readonly #store: StoreAccess;
  readonly #clock: Clock;
  readonly #steps = new Map<TaskId, Timer>();
  /** Unreachable hosts: their containers keep running. */
  readonly #cut = new Set<NodeId>();
  /** Running containers with a health check. */
  readonly #checked = new Map<TaskId, CheckedContainer>();

  constructor(store: StoreAccess, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
    this.probes = new ProbedContainers(clock);
    store.watch(({ events }) => {
      for (const event of events) {
        if (event.type === "task" && event.after !== undefined) this.#consider(event.after);
      }
    });
  }

  disconnect(nodeId: NodeId): void {
    this.#cut.add(nodeId);
    for (const task of this.#store.committed.tasksOfNode(nodeId)) this.#cancelStep(task.id);
  }

  reconnect(nodeId: NodeId): void {
    this.#cut.delete(nodeId);
    for (const task of this.#store.committed.tasksOfNode(nodeId)) this.#consider(task);
  }

  isDisconnected(nodeId: NodeId | undefined): boolean {
    return nodeId !== undefined && this.#cut.has(nodeId);
  }

  /** Simulates the exit of a running task's container. */
  async end(taskId: TaskId, exitCode: number, details: Partial<Report> = {}): Promise<void> {
    this.#cancelStep(taskId);
    this.#checked.delete(taskId);
    await this.#report(taskId, { ...ended(exitCode), ...details });
  }

  /** Sets the result of the health check from now on. */
  setHealth(taskId: TaskId, condition: CheckedContainer["health"]): void {
    const container = this.#checked.get(taskId);
    if (container === undefined) throw new Error("the task has no container with a health check");
    container.health = condition;
  }

  /** Retries a report whose proposal was dropped. */
  async #reportWithRetry(taskId: TaskId, report: Report): Promise<void> {
    try {
      await this.#report(taskId, report);
    } catch (error) {
      if (!(error instanceof ProposalDroppedError)) throw error;
      this.#reconsider(taskId);
    }
  }

  #consider(task: Task): void {
    this.#cancelStep(task.id);
    if (task.nodeId === undefined || this.#cut.has(task.nodeId) || waitsForHold(task)) return;
    const next = this.#nextStep(task);
    if (next === undefined) return;
    const timer = this.#clock.after(next.afterMs, () => {
      this.#steps.delete(task.id);
      if (next.kind === "report") void this.#reportWithRetry(task.id, next.report);
      else this.#kill(task.id);
    });
    this.#steps.set(task.id, timer);
  }

  #nextStep(task: Task): NextStep | undefined {
    const [ContainerSpec, { state }] = [this.#specOf(task), task.status];
    const isUp = task.desired === "running" && ["ready", "starting", "running"].includes(state);
    const speaksHttp = statusOfImage(ContainerSpec.Image) !== undefined;
    if (isUp && (speaksHttp || hasReadinessSettings({ ContainerSpec }))) {
      this.probes.start(task, this.#templateOf(task), warmUpMs(ContainerSpec.Image ?? ""), () =>
        this.#reconsider(task.id),
      );
      const change = this.probes.nextReport(task);
      return change && report(STEP_MS, change);
    }
    this.probes.stop(task.id);
    if (isTerminal(state)) this.#checked.delete(task.id);
    else if (state === "starting") this.#startChecks(task);
    return nextStep(task, ContainerSpec, this.#checked.get(task.id));
  }

  #startChecks(task: Task): void {
    if (this.#checked.has(task.id)) return;
    const { Healthcheck = {}, Image = "" } = this.#specOf(task);
    const life = { nowMs: this.#clock.nowMs(), warmUpMs: warmUpMs(Image) };
    const container = new CheckedContainer(Healthcheck, life);
    this.#checked.set(task.id, container);
    this.#scheduleCheck(task.id, container);
  }

  /** Health checks continue while the host is unreachable. */
  #scheduleCheck(taskId: TaskId, container: CheckedContainer): void {
    this.#clock.after(container.intervalMs, () => {
      if (this.#checked.get(taskId) !== container) return;
      const before = container.observed;
      container.check(this.#clock.nowMs());
      if (container.observed !== before) this.#reconsider(taskId);
      this.#scheduleCheck(taskId, container);
    });
  }

  #kill(taskId: TaskId): void {
    this.#checked.get(taskId)?.end(SIGKILL_EXIT_CODE);
    this.#reconsider(taskId);
  }

  #reconsider(taskId: TaskId): void {
    const task = this.#store.committed.task(taskId);
    if (task !== undefined) this.#consider(task);
  }

  #cancelStep(taskId: TaskId): void {
    this.#steps.get(taskId)?.cancel();
    this.#steps.delete(taskId);
  }

  async #report(taskId: TaskId, report: Report): Promise<void> {
    await this.#store.update((tx) => {
      const task = tx.view.task(taskId);
      if (task === undefined || isTerminal(task.status.state)) return;
      if (report.state === "ready") this.#createVolumes(tx, task);
      const status = { ...report, atMs: tx.atMs };
      if (report.state === "running" && this.#specOf(task).Image?.split(":")[0] === "database")
        status.role = rankedRole(tx.view, task, { claim: task.slot === 1 ? "primary" : "standby" });
      tx.apply({ kind: "observe-task", taskId, status });
    });
  }

  /** Only hosts that report their volumes have any. */
  #createVolumes(tx: Transaction, task: Task): void {
    reportAnonymousVolumes(tx, task);
    const node = task.nodeId === undefined ? undefined : tx.view.node(task.nodeId);
    const service = tx.view.service(task.serviceId);
    const template = tx.view.revision(task.serviceId, task.revision)?.template;
    const { Volumes: known } = node?.description ?? {};
    if (!node || !service || !template || !known) return;
    const names = volumeNamesOn(node, { service, slot: task.slot, template });
    const slot = task.slot === 0 ? "" : `${serviceName(service.frame)}.${task.slot}`;
    const Volumes = { ...Object.fromEntries(names.map((name) => [name, slot])), ...known };
    const { description, id: nodeId, status } = node;
    if (names.some((name) => !Object.hasOwn(known, name)))
      tx.apply({ kind: "observe-node", nodeId, status, description: { ...description, Volumes } });
  }

  /** Only the containers that answer HTTP requests are checked at their routes. */
  #templateOf(task: Task): TaskTemplate {
    const template = { ContainerSpec: this.#specOf(task) };
    if (statusOfImage(template.ContainerSpec.Image) === undefined)
      return { ...task, serviceName: "", serviceLabels: {}, template };
    return new SentTemplates().missing(this.#store.committed, [task])[0] as TaskTemplate;
  }

  #specOf({ serviceId, revision }: Task): ContainerSpec {
    const spec = this.#store.committed.revision(serviceId, revision)?.template.ContainerSpec;
    return { ...spec, Image: spec?.Image?.replace(/:latest$/, "") ?? "" };
  }
}

type Report = Omit<TaskStatus, "atMs">;

type NextStep = { readonly afterMs: number } & (
  | { readonly kind: "report"; readonly report: Report }
  /** After a failed health check. */
  | { readonly kind: "kill" }
);

function nextStep(
  { desired, status }: Task,
  { Image: image = "", Healthcheck }: ContainerSpec,
  container: CheckedContainer | undefined,
): NextStep | undefined {
  if (isTerminal(status.state)) return undefined;
  if (!shouldRun(desired)) return report(STOP_MS, { state: "shutdown", message: "stopped" });
  if (container !== undefined) return checkedStep(status, container);
  switch (status.state) {
    case "assigned":
      return report(STEP_MS, prepared(image));
    case "ready":
      if (desired === "ready") return undefined;
      return report(STEP_MS, started(Healthcheck));
    case "running":
      if (image === "crash") return report(RUN_MS, ended(1));
      if (image === "crash-later") return report(8 * RUN_MS, ended(1));
      if (image === "once") return report(RUN_MS, ended(0));
      return undefined;
    default:
      return undefined;
  }
}

/** Uses the agent's own state machine, so that health has the same effect as in production. */
function checkedStep(status: TaskStatus, { observed }: CheckedContainer) {
  const isReportedUnhealthy = status.container?.isUnhealthy === true;
  const step = stepOfAgent({
    desired: "running",
    launches: "allow",
    reported: status.state,
    isReportedUnhealthy,
    observed,
  });
  if (step.kind === "report") return report(0, step.change);
  return step.kind === "stop" ? ({ afterMs: STOP_MS, kind: "kill" } as const) : undefined;
}

function report(afterMs: number, report: Report): NextStep {
  return { afterMs, kind: "report", report };
}

function prepared(image: string): Report {
  if (image !== "missing") return { state: "ready", message: "prepared" };
  return { state: "rejected", message: "preparing", error: "No such image: missing" };
}

function started(check: HealthConfig | undefined): Report {
  return (check?.Test?.[0] ?? "NONE") === "NONE"
    ? { state: "running", message: "started" }
    : { state: "starting", message: "starting" };
}

function warmUpMs(image: string): number {
  if (image === "sick") return Number.MAX_SAFE_INTEGER;
  const { seconds = "0" } = /^warms-up-(?<seconds>\d+)s$/.exec(image)?.groups ?? {};
  return Number(seconds) * 1_000;
}

function ended(exitCode: number): Report {
  if (exitCode === 0) return { state: "complete", message: "finished" };
  return {
    state: "failed",
    message: "started",
    error: nonZeroExit(exitCode),
    container: { containerId: "", pid: 0, exitCode },
  };
}
