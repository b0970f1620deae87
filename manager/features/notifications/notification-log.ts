/**
 * The newest notifications. Every manager derives them from its events, so a new leader has those
 * that the former one did not deliver, without a queue in the replicated state.
 */
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Cursor } from "../../../shared/records/webhook.js";
import type { ClusterEvent } from "../../monitoring/events/core/cluster-event.js";
import type { EventSource } from "../../monitoring/events/event-log.js";
import type { StoreReader } from "../../store/store-access.js";
import { type Notification, notificationOf } from "./core/notification.js";
import { CHECK_PERIOD_MS, CHECKED_FOR_MS, stalledDeployment } from "./core/stalled-deployment.js";
import { PrimaryAlarms } from "./primary-alarms.js";

/**
 * The limit of this log, and of the queue of each webhook. It also limits the size of a request.
 */
export const NOTIFICATIONS_MAX = 1_000;

export type LoggedNotification = Notification & Required<Cursor>;

export class NotificationLog {
  readonly #store: StoreReader;
  readonly #clock: Clock;
  /** The notifications by their ids, oldest first. */
  readonly #entries = new Map<string, LoggedNotification>();
  readonly #checks = new Map<ServiceId, Timer>();
  readonly #primaries: PrimaryAlarms;
  /** The notifier sets this callback while this manager leads. */
  onAdded: ((entry: LoggedNotification) => void) | undefined;

  constructor(events: EventSource, store: StoreReader, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
    this.#primaries = new PrimaryAlarms(store, clock, (alarm) => this.#add(alarm));
    events.follow({
      onEvents: (batch) => batch.forEach((event) => this.#observe(event)),
      onEnd: () => {
        this.#checks.forEach((timer) => timer.cancel());
        this.#primaries.stop();
      },
    });
  }

  /**
   * The notifications that follow the cursor. If this manager has the cursor's id, the id takes
   * precedence over the sequence number, because managers assign different sequence numbers to
   * notifications that come from a timer or a snapshot.
   */
  after(cursor: Cursor): LoggedNotification[] {
    const entries = [...this.#entries.values()];
    const index = entries.findIndex(({ id }) => id === cursor.id);
    if (index >= 0) return entries.slice(index + 1);
    return entries.filter(({ sequence }) => sequence > cursor.sequence);
  }

  #observe(event: ClusterEvent): void {
    this.#add(notificationOf(event, this.#store.committed));
    this.#primaries.observe(event);
    const isAutoscaled = event.attributes["autoscaled"] !== undefined;
    if (event.type === "service" && !isAutoscaled)
      this.#checkLater(event.id as ServiceId, event.atMs);
  }

  #checkLater(id: ServiceId, changedAtMs: number): void {
    this.#checks.get(id)?.cancel();
    this.#checks.delete(id);
    const isOver = this.#clock.wallMs() - changedAtMs >= CHECKED_FOR_MS;
    if (isOver || this.#store.committed.service(id) === undefined) return;
    const check = (): void => {
      const view = this.#store.committed;
      const service = view.service(id);
      this.#add(service && stalledDeployment(service, view, this.#clock.wallMs()));
      this.#checkLater(id, changedAtMs);
    };
    this.#checks.set(id, this.#clock.after(CHECK_PERIOD_MS, check));
  }

  #add(added: Notification | undefined): void {
    if (added === undefined || this.#entries.has(added.id)) return;
    const entry = { ...added, sequence: this.#store.committed.sequence };
    this.#entries.set(entry.id, entry);
    const [oldest = ""] = this.#entries.keys();
    if (this.#entries.size > NOTIFICATIONS_MAX) this.#entries.delete(oldest);
    this.onAdded?.(entry);
  }
}
