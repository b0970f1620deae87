/**
 * The newest events of the cluster, and those who follow them. Every manager derives them from its
 * store, so a follower can answer as well as the leader. They are described when they happen: the
 * reason for a move depends on the state of the nodes at that moment.
 */
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import type { Service } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { CommittedBatch, StoreReader, StoreWatcher } from "../../store/store-access.js";
import {
  type Attributes,
  auditEvent,
  type ClusterEvent,
  type EventContext,
  type EventFeature,
} from "./core/cluster-event.js";
import { describeChange } from "./core/describe-change.js";
import { leaderEvents } from "./core/object-events.js";
import { accessEvent } from "./core/task-events.js";

/**
 * The failure of a host with a thousand tasks causes about 4,000 events. A full log takes about 6
 * MB.
 */
export const EVENTS_KEPT = 10_000;
/**
 * Old events are dropped in batches, because removing from the front of a list moves all others.
 */
const DROPPED_AT_ONCE = 1_000;

export interface EventListener {
  /** Receives all events of one command. */
  onEvents(events: readonly ClusterEvent[]): void;
  /** This host is no manager any more, or is stopping. */
  onEnd(): void;
}

/** The part of the event log that the API uses. */
export interface EventSource {
  /** The newest events, oldest first. */
  past(): readonly ClusterEvent[];
  /** @returns a function that removes the listener */
  follow(listener: EventListener): () => void;
}

export interface AccessLog {
  /**
   * A user of this manager did something to the task's container. Other managers do not know it.
   */
  taskAccessed(task: Task, action: string, attributes: Attributes): void;
}

export interface EventLogOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly clock: Clock;
  readonly features: readonly EventFeature[];
  /** The leader's Raft member id, if it is known. */
  readonly leader?: string | undefined;
}

export class EventLog implements AccessLog, EventSource {
  readonly #store: StoreReader;
  readonly #clock: Clock;
  readonly #features: readonly EventFeature[];
  readonly #listeners = new Set<EventListener>();
  /** Tasks outlive their service, and their events have its name. */
  readonly #removedServices = new Map<ServiceId, Service>();
  readonly #events: ClusterEvent[] = [];
  /** Raft member id of the last known leader. */
  #leader: string | undefined;

  constructor({ store, clock, features, leader }: EventLogOptions) {
    this.#store = store;
    this.#clock = clock;
    this.#features = features;
    this.#leader = leader;
    store.watch((batch) => this.#observe(batch));
  }

  past(): readonly ClusterEvent[] {
    return this.#events.slice(-EVENTS_KEPT);
  }

  follow(listener: EventListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** @param member Raft member id; undefined during an election, which is no event */
  leaderChanged(member: string | undefined): void {
    const former = this.#leader;
    if (member === undefined || member === former) return;
    this.#leader = member;
    // A manager that has just started only learns who leads.
    if (former === undefined) return;
    const nodes = this.#store.committed.nodes();
    const nowMs = this.#clock.wallMs();
    const nodeOf = (id: string): Node | undefined =>
      nodes.find(({ manager }) => manager?.memberId === id);
    this.#publish([
      ...leaderEvents(nodeOf(former), "lost", nowMs),
      ...leaderEvents(nodeOf(member), "gained", nowMs),
    ]);
  }

  taskAccessed(task: Task, action: string, attributes: Attributes): void {
    this.#publish([accessEvent(task, action, attributes, this.#context())]);
  }

  close(): void {
    for (const listener of this.#listeners) listener.onEnd();
    this.#listeners.clear();
  }

  #observe({ audit = [], events: changes }: CommittedBatch): void {
    // A manager that has just joined receives the whole state at once: nothing of it is new.
    if (changes.some(({ type, before }) => type === "cluster" && before === undefined)) return;
    for (const change of changes) this.#trackRemoved(change);
    const context = this.#context();
    this.#publish([
      ...changes.flatMap((change) => describeChange(change, context, this.#features)),
      ...audit.map(auditEvent),
    ]);
  }

  #context(): EventContext {
    const view = this.#store.committed;
    return {
      view,
      nowMs: this.#clock.wallMs(),
      service: (id) => view.service(id) ?? this.#removedServices.get(id),
    };
  }

  #publish(events: readonly ClusterEvent[]): void {
    if (events.length === 0) return;
    this.#keep(events);
    for (const listener of this.#listeners) listener.onEvents(events);
  }

  /** The revisions of a removed service are removed with its last task. */
  #trackRemoved(change: StoreEvent): void {
    if (change.type === "service" && change.before !== undefined && change.after === undefined)
      this.#removedServices.set(change.before.id, change.before);
    if (change.type === "revision" && change.before !== undefined && change.after === undefined) {
      const { serviceId } = change.before;
      if (this.#store.committed.revisions(serviceId).length === 0)
        this.#removedServices.delete(serviceId);
    }
  }

  #keep(events: readonly ClusterEvent[]): void {
    for (const event of events) this.#events.push(event);
    const excess = this.#events.length - EVENTS_KEPT;
    if (excess >= DROPPED_AT_ONCE) this.#events.splice(0, excess);
  }
}
