/** The filters of `GET /events`, with Docker's rules. */
import type { ClusterEvent } from "../../../monitoring/events/core/cluster-event.js";
import { type Filters, passes, passesLabels } from "../../lookup/core/filters.js";

/** Keys with the id or name of an object, or the beginning of either. */
const OBJECT_KEYS = [
  "config",
  "container",
  "daemon",
  "network",
  "node",
  "plugin",
  "secret",
  "service",
  "volume",
] as const;

/**
 * As in Docker, the filter for one type of object also selects objects of other types by their
 * name: `service=web` selects the task `web.1.…`. In addition, tasks are selected by the id of their
 * service, and by their node.
 */
export function selects(filters: Filters, event: ClusterEvent): boolean {
  const { type, action, id, attributes, related = {} } = event;
  const names = [id, attributes["name"] ?? ""];
  const others: Readonly<Record<string, readonly string[]>> = related;
  // An audit event repeats a change, so a client that filters by an object gets it only by asking for its type.
  const isFollowed = [...OBJECT_KEYS, "label"].some((key) => filters.has(key));
  if (type === "audit" && isFollowed && !filters.has("type")) return false;
  return (
    passes(filters, "type", (value) => value === type) &&
    passes(filters, "event", (value) => value === action) &&
    passes(filters, "scope", (value) => value === "swarm") &&
    // No event of the cluster is about an image.
    passes(filters, "image", () => false) &&
    passesLabels(filters, "label", attributes) &&
    passes(filters, "task", (value) => type === "task" && anyStartsWith(names, value)) &&
    OBJECT_KEYS.every((key) =>
      passes(filters, key, (value) => anyStartsWith([...names, ...(others[key] ?? [])], value)),
    )
  );
}

function anyStartsWith(names: readonly string[], prefix: string): boolean {
  return names.some((name) => name.startsWith(prefix));
}

/**
 * The filters for the host's engine, which selects its own events. Only those of the host: an engine
 * may be in a Docker Swarm.
 * @returns undefined if they exclude all events of an engine
 */
export function engineFilters(filters: Filters): string | undefined {
  if (!passes(filters, "scope", (value) => value === "local")) return undefined;
  // Engines do not know this key and would ignore it.
  if ((filters.get("task") ?? []).length > 0) return undefined;
  return JSON.stringify({ ...Object.fromEntries(filters), scope: ["local"] });
}
