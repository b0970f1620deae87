/** An event of the cluster, in the terms of `docker events`. */
import type { AuditEntry } from "../../../../shared/model/audit-entry.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";

export interface ClusterEvent {
  /** The type of the object, such as `node`, `service` or `task`. Features add further types. */
  readonly type: string;
  /** `create`, `update` or `remove`, as in Docker; for tasks see `task-events.ts`. */
  readonly action: string;
  /** Id of the object. */
  readonly id: string;
  readonly attributes: Attributes;
  /** Wall clock, ms. */
  readonly atMs: number;
  /** Names and ids of a task's service and nodes: filters for these also select the task. */
  readonly related?: Readonly<Record<"service" | "node", readonly string[]>>;
}

export type Attributes = Readonly<Record<string, string>>;

/** An object before and after a command; at least one of the two is defined. */
export interface Change<T> {
  readonly before?: T | undefined;
  readonly after?: T | undefined;
}

export interface EventContext {
  /** The state after the change. */
  readonly view: StoreView;
  /**
   * The wall clock. It is the time of a removal's event, because the store does not record that.
   */
  readonly nowMs: number;
  /** Finds a service, also a removed one as long as it has tasks. */
  service(id: ServiceId): Service | undefined;
}

export interface EventFeature {
  /** Every manager calls these with each committed change, and publishes the events that they return. */
  readonly events?: readonly DescribeChange[];
}

type DescribeChange = (change: StoreEvent, context: EventContext) => readonly ClusterEvent[];

/**
 * Returns the attributes `NAME.old` and `NAME.new`, as in Docker, or none if there is no new value
 * or no change.
 */
export function difference(
  name: string,
  before: string | undefined,
  after: string | undefined,
): Attributes {
  if (after === undefined || before === after) return {};
  const old: Attributes = before === undefined ? {} : { [`${name}.old`]: before };
  return { ...old, [`${name}.new`]: after };
}

/** An audit event says who made a change. The events of the objects say what has changed. */
export function auditEvent(entry: AuditEntry): ClusterEvent {
  const { action, address, fields, objectId, objectName, objectType, outcome, role } = entry;
  return {
    type: "audit",
    action,
    id: objectId,
    attributes: {
      name: objectName,
      object: objectType,
      by: entry.user,
      ...(role !== "" && { role }),
      ...(address !== "" && { address }),
      ...(fields !== "" && { fields }),
      ...(outcome !== "done" && { outcome }),
    },
    atMs: entry.atMs,
  };
}
