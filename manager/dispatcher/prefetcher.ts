/**
 * Has nodes pull images before their tasks need them. The nodes of a rolling update's next step pull while the tasks of
 * the current step start and are watched. A standby pulls the images of its services and creates their networks, so that a
 * takeover or a switch waits for neither. A missed message or a failure only costs time. Exists for one term of leadership.
 */
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import { mayChangeStandbys } from "../allocation/core/standby-networks.js";
import { isUpdateInProgress } from "../orchestration/orchestrator/core/updater/update-settings.js";
import type { StoreEvent } from "../store/core/change.js";
import type { StoreReader } from "../store/store-access.js";
import type { AgentConnection } from "./agent-connection.js";
import { nextImage } from "./core/next-image.js";
import { addressedStandbyNetworks, standbyImages } from "./core/standby-needs.js";

/** Finding the next step reads all tasks of a service, so the events of this time are combined. */
const DELAY_MS = 250;

export interface PrefetcherOptions {
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly sessions: ReadonlyMap<NodeId, Pick<AgentConnection, "prefetch" | "prefetchNetwork">>;
}

export class Prefetcher {
  readonly #options: PrefetcherOptions;
  readonly #due = new Set<ServiceId>();
  /** The nodes that were asked since the service last changed. */
  readonly #asked = new Map<ServiceId, Set<NodeId>>();
  /** The revisions and the networks that each standby was asked for in its present session. */
  #askedStandbys = new Map<NodeId, Set<string>>();

  constructor(options: PrefetcherOptions) {
    this.#options = options;
  }

  start(): void {
    this.#askStandbys();
  }

  sessionStarted(nodeId: NodeId): void {
    // The agents of a large cluster all connect after an election, and few of them are standbys.
    if (this.#askedStandbys.delete(nodeId)) this.#askStandbys();
  }

  observe(events: readonly StoreEvent[]): void {
    for (const event of events) this.#followUpdate(event);
    if (events.some(mayChangeStandbyNeeds)) this.#askStandbys();
  }

  #followUpdate({ type, before, after }: StoreEvent): void {
    if (type === "service" && before !== undefined) this.#asked.delete(before.id);
    if (type !== "task" || before !== undefined || after === undefined) return;
    const { clock, store } = this.#options;
    const { serviceId } = after;
    if (this.#due.has(serviceId) || !isUpdateInProgress(store.committed.service(serviceId)?.update))
      return;
    this.#due.add(serviceId);
    clock.after(DELAY_MS, () => this.#askNextStep(serviceId));
  }

  #askNextStep(serviceId: ServiceId): void {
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

  /** Without standbys, this reads no volume. */
  #askStandbys(): void {
    const { sessions, store } = this.#options;
    const before = this.#askedStandbys;
    this.#askedStandbys = new Map();
    const askOnce = (nodeId: NodeId, subject: string, ask: () => void): void => {
      const asked = this.#askedStandbys.getOrInsert(nodeId, new Set());
      if (!asked.has(subject) && before.get(nodeId)?.has(subject) !== true) ask();
      asked.add(subject);
    };
    for (const { nodeId, request } of standbyImages(store.committed))
      askOnce(nodeId, request.revision, () => sessions.get(nodeId)?.prefetch(request));
    for (const { networkId, nodeId } of addressedStandbyNetworks(store.committed))
      askOnce(nodeId, networkId, () => sessions.get(nodeId)?.prefetchNetwork(networkId));
  }
}

function mayChangeStandbyNeeds(event: StoreEvent): boolean {
  if (event.type === "node") return event.before?.gateways !== event.after?.gateways;
  return mayChangeStandbys(event);
}
