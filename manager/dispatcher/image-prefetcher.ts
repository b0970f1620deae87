/**
 * Has nodes pull the image of a rolling update one step ahead, while the tasks of the current step
 * start and are watched. A missed message only costs time. Exists for one term of leadership.
 */
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import { isUpdateInProgress } from "../orchestration/orchestrator/core/updater/update-settings.js";
import type { StoreEvent } from "../store/core/change.js";
import type { StoreReader } from "../store/store-access.js";
import type { AgentConnection } from "./agent-connection.js";
import { nextImage } from "./core/next-image.js";

/** Finding the next step reads all tasks of a service, so the events of this time are combined. */
const DELAY_MS = 250;

export interface ImagePrefetcherOptions {
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly sessions: ReadonlyMap<NodeId, Pick<AgentConnection, "prefetch">>;
}

export class ImagePrefetcher {
  readonly #options: ImagePrefetcherOptions;
  readonly #due = new Set<ServiceId>();
  /** The nodes that were asked since the service last changed. */
  readonly #asked = new Map<ServiceId, Set<NodeId>>();

  constructor(options: ImagePrefetcherOptions) {
    this.#options = options;
  }

  observe({ type, before, after }: StoreEvent): void {
    if (type === "service" && before !== undefined) this.#asked.delete(before.id);
    if (type !== "task" || before !== undefined || after === undefined) return;
    const { clock, store } = this.#options;
    const { serviceId } = after;
    if (this.#due.has(serviceId) || !isUpdateInProgress(store.committed.service(serviceId)?.update))
      return;
    this.#due.add(serviceId);
    clock.after(DELAY_MS, () => this.#send(serviceId));
  }

  #send(serviceId: ServiceId): void {
    const { sessions, store } = this.#options;
    this.#due.delete(serviceId);
    const next = nextImage(store.committed, serviceId);
    if (next === undefined) return;
    const asked = this.#asked.get(serviceId) ?? new Set();
    this.#asked.set(serviceId, asked);
    for (const nodeId of next.nodeIds) {
      if (!asked.has(nodeId)) sessions.get(nodeId)?.prefetch(next.request);
      asked.add(nodeId);
    }
  }
}
