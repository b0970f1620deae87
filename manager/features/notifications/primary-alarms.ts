/** Reports a service that has no primary, or several, for longer than an election takes. */
import { MINUTE_MS } from "../../../shared/core/time.js";
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { serviceName } from "../../../shared/model/service.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { ClusterEvent } from "../../monitoring/events/core/cluster-event.js";
import { describePrimary } from "../../orchestration/explain/core/describe-primary.js";
import type { StoreReader } from "../../store/store-access.js";
import { type Notification, notification } from "./core/notification.js";

export class PrimaryAlarms {
  readonly #store: StoreReader;
  readonly #clock: Clock;
  readonly #notify: (alarm: Notification) => void;
  /** A timer stays until the problem ends, so that each is reported once. */
  readonly #timers = new Map<ServiceId, Timer>();

  constructor(store: StoreReader, clock: Clock, notify: (alarm: Notification) => void) {
    this.#store = store;
    this.#clock = clock;
    this.#notify = notify;
  }

  observe(event: ClusterEvent): void {
    for (const id of this.#servicesOf(event)) {
      if (this.#problem(id) === undefined) {
        this.#timers.get(id)?.cancel();
        this.#timers.delete(id);
      } else if (!this.#timers.has(id))
        this.#timers.set(
          id,
          this.#clock.after(MINUTE_MS, () => this.#report(id, event.atMs)),
        );
    }
  }

  stop(): void {
    for (const timer of this.#timers.values()) timer.cancel();
  }

  #servicesOf({ attributes, id, type }: ClusterEvent): readonly ServiceId[] {
    const view = this.#store.committed;
    if (type === "service") return [id as ServiceId];
    if (type === "node" && attributes["state.new"] !== undefined)
      return view
        .tasksOfNode(id as NodeId)
        .filter((task) => task.status.role !== undefined)
        .map((task) => task.serviceId);
    const task = type === "task" ? view.task(id as TaskId) : undefined;
    return task === undefined ? [] : [task.serviceId];
  }

  #report(id: ServiceId, sinceMs: number): void {
    const problem = this.#problem(id);
    if (problem === undefined) {
      this.#timers.delete(id);
      return;
    }
    const atMs = this.#clock.wallMs();
    this.#notify(notification({ event: "primary.failed", ...problem, atMs }, [id, sinceMs]));
  }

  #problem(id: ServiceId): Pick<Notification, "message" | "name"> | undefined {
    const service = this.#store.committed.service(id);
    const primary = service && describePrimary(this.#store.committed, service);
    if (service === undefined || primary === undefined || primary.claims === "one")
      return undefined;
    const name = serviceName(service.frame);
    return { name, message: `Service ${name}: ${primary.text}` };
  }
}
