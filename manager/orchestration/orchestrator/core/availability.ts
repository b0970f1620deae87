/**
 * Decides whether a service can spare ready tasks. Every voluntary stop is decided here, in the
 * transaction that writes it, so two operations cannot both take the last spare task.
 */
import {
  isAvailable,
  mayBeAvailable,
  minAvailable,
} from "../../../../shared/model/availability.js";
import { isCanary } from "../../../../shared/model/canary.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import { usesWrongCopy } from "../../../scheduling/volumes/core/volume-node.js";
import { claimsOfTasks } from "../../../scheduling/volumes/core/volume-stops.js";
import type { StoreView } from "../../../store/core/view.js";
import { absentTasks } from "./absent-tasks.js";
import { type SlotKey, slotKey } from "./slot.js";

export class Availability {
  readonly minimum: number;
  readonly #name: string;
  /** The tasks that may be serving. All others can always be stopped. */
  readonly #protected = new Map<TaskId, SlotKey>();
  /**
   * The tasks that count towards the minimum, by slot: they are known to serve, and no update or
   * operation on volumes is about to stop them. A slot counts once.
   */
  readonly #counted = new Map<SlotKey, readonly TaskId[]>();

  /** Returns undefined for a service without a minimum. */
  static of(view: StoreView, service: Service | undefined): Availability | undefined {
    return service && minAvailable(service.frame) > 0 ? new Availability(view, service) : undefined;
  }

  private constructor(view: StoreView, service: Service) {
    this.minimum = minAvailable(service.frame);
    this.#name = serviceName(service.frame);
    const absent = absentTasks(view, service.id);
    const claims = claimsOfTasks(view, service.id);
    const tasks = view.tasksOfService(service.id);
    const replaced = new Set(
      tasks
        .filter(({ desired, status }) => desired === "ready" && !isTerminal(status.state))
        .map(({ replaces }) => replaces),
    );
    for (const task of tasks) {
      const node = task.nodeId && view.node(task.nodeId);
      // Canaries may be aborted at any time, and writes to an outdated copy are lost.
      if (!mayBeAvailable(task, node) || isCanary(service, task) || usesWrongCopy(view, task))
        continue;
      if (node?.spec.DrainIgnoresMinAvailable || claims.get(task.id) === "forced") continue;
      this.#protected.set(task.id, slotKey(task));
      if (replaced.has(task.id)) continue;
      if (isAvailable(task, node) && !claims.has(task.id) && !(task.id in absent))
        this.#counted.set(slotKey(task), [...this.#countedIn(slotKey(task)), task.id]);
    }
  }

  get ready(): number {
    return this.#counted.size;
  }

  /**
   * How many slots are missing for the minimum, even if every task that may be serving does serve.
   */
  get lacking(): number {
    return this.minimum - new Set(this.#protected.values()).size;
  }

  protects({ id }: Task): boolean {
    return this.#protected.has(id);
  }

  /** Whether these tasks may stop together. */
  canSpare(tasks: readonly Task[]): boolean {
    const ids = new Set(tasks.map(({ id }) => id));
    const slots = new Set(tasks.filter((task) => this.protects(task)).map(slotKey));
    const emptied = [...slots].filter((key) => this.#countedIn(key).every((id) => ids.has(id)));
    const lost = emptied.filter((key) => this.#counted.has(key)).length;
    return emptied.length === 0 || this.ready - lost >= this.minimum;
  }

  /** Later decisions treat the task as stopped. */
  take(task: Task): void {
    const others = this.#countedIn(slotKey(task)).filter((id) => id !== task.id);
    if (others.length === 0) this.#counted.delete(slotKey(task));
    else this.#counted.set(slotKey(task), others);
  }

  describe(): string {
    const tasks = this.minimum === 1 ? "task" : "tasks";
    return `service ${this.#name} needs ${this.minimum} ready ${tasks}, and has ${this.ready}`;
  }

  #countedIn(key: SlotKey): readonly TaskId[] {
    return this.#counted.get(key) ?? [];
  }
}

/** A sentence for each service that cannot spare its share of these tasks. */
export function minimumViolations(view: StoreView, tasks: readonly Task[]): string[] {
  return [...new Set(tasks.map(({ serviceId }) => serviceId))]
    .map((id) => Availability.of(view, view.service(id)))
    .filter((availability) => availability !== undefined)
    .filter((availability) => !availability.canSpare(tasks))
    .map((availability) => availability.describe())
    .sort();
}
