/** The routes of a service that fail or recover together are one event, whichever manager leads. */
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type {
  Attributes,
  ClusterEvent,
  EventContext,
} from "../../../../monitoring/events/core/cluster-event.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { recordChange } from "../../../../store/records/core/read-records.js";
import { failuresByRoute } from "../../traffic/core/route-health.js";

export function routeEvents(change: StoreEvent, context: EventContext): readonly ClusterEvent[] {
  const { after, before } = recordChange(change) ?? {};
  if (after?.kind !== "route-health") return [];
  const { facts, key, uid, updatedAtMs } = after;
  const former = failuresByRoute(before?.kind === "route-health" ? before.facts : undefined);
  const frame = context.service(key as ServiceId)?.frame;
  const service = frame === undefined ? key : serviceName(frame);
  const event = (
    action: string,
    [name, ...others]: string[],
    details?: Attributes,
  ): ClusterEvent[] => {
    if (name === undefined) return [];
    const attributes = {
      name,
      service,
      ...(others.length > 0 && { more: String(others.length) }),
      ...details,
    };
    const related = { service: [key, service], node: [] };
    return [{ type: "route", action, id: uid, attributes, atMs: updatedAtMs, related }];
  };
  const recovered = facts.recovered.filter((route) => former.has(route));
  return [
    ...facts.failures.flatMap(({ cause, problem, routes }) => {
      const added = routes.filter((route) => !former.has(route));
      return event("failed", added, { cause, message: problem });
    }),
    ...event("recovered", recovered),
  ];
}
