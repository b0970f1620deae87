/** The events of the cluster on a timeline, and as a list. */
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { NS_PER_MS } from "../../shared/core/time.js";
import type { ShownEvent } from "../../shared/docker-api/events.js";
import { jsonLinesOf } from "../api/requests.js";
import { useStream } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { nodeLink, serviceLink, taskLink } from "../parts/object-lists.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { Table } from "../parts/table.js";
import { Tabs } from "../parts/tabs.js";
import type { ClusterProps } from "../state/cluster.js";
import type { Health } from "../state/health.js";

const TYPES = { "": "All", node: "Nodes", service: "Services", task: "Tasks", audit: "Users" };
/** The page keeps as many as a manager keeps. */
const EVENTS_KEPT = 10_000;
const COLUMNS = 60;

export function EventsPage({ cluster, type }: ClusterProps & { readonly type: string }): VNode {
  const [events, setEvents] = useState<readonly ShownEvent[]>([]);
  const filters = JSON.stringify({ scope: ["swarm"], ...(type !== "" && { type: [type] }) });
  const error = useStream(jsonLinesOf("GET /events", { query: { since: 1, filters } }), () => {
    setEvents([]);
    return (lines) => {
      const added = lines.toReversed();
      setEvents((kept) => [...added, ...kept].slice(0, EVENTS_KEPT));
    };
  });
  const { nodes, services, tasks } = cluster;
  return (
    <>
      <h1>Events</h1>
      <Tabs label="Types of events" base={["events"]} tabs={TYPES} current={type} />
      <ErrorNotice text={error} />
      {events.length > 0 && <Timeline events={events} />}
      <Table
        label="events"
        rows={events}
        columns={{
          Time: (event) => formatTime(timeOf(event)),
          Event: (event) => <Status tone={toneOf(event)} text={`${event.Type} ${event.Action}`} />,
          Object: ({ Actor: { Attributes, ID } }) =>
            taskLink(tasks.get(ID)) ??
            serviceLink(services.get(ID)) ??
            nodeLink(nodes.get(ID)) ??
            Attributes["name"],
          Details: ({ Actor }) =>
            Object.entries(Actor.Attributes)
              .filter(([name]) => name !== "name")
              .map(([name, value]) => `${name}: ${value}`)
              .join(", "),
        }}
      />
    </>
  );
}

/** @param events newest first */
function Timeline({ events }: { readonly events: readonly ShownEvent[] }): VNode {
  const times = events.map(timeOf);
  const fromMs = Math.min(...times);
  const untilMs = Math.max(...times, Date.now());
  const columnMs = (untilMs - fromMs + 1) / COLUMNS;
  const columns = Array.from({ length: COLUMNS }, (): ShownEvent[] => []);
  for (const event of events) columns[Math.floor((timeOf(event) - fromMs) / columnMs)]?.push(event);
  const most = Math.max(...columns.map(({ length }) => length));
  return (
    <section class="card">
      <div
        class="timeline"
        role="img"
        aria-label={`${events.length} events since ${formatTime(fromMs)}`}
      >
        {columns.map((column, index) => (
          <i
            class={column.some((event) => toneOf(event) === "bad") ? "bad" : "off"}
            style={{ height: `${100 * Math.sqrt(column.length / most)}%` }}
            title={`${formatTime(fromMs + index * columnMs)}: ${column.length}`}
          />
        ))}
      </div>
      <div class="row ends">
        <small>{formatTime(fromMs)}</small>
        <small>now</small>
      </div>
    </section>
  );
}

function timeOf({ timeNano }: ShownEvent): number {
  return timeNano / NS_PER_MS;
}

function toneOf({ Action, Actor }: ShownEvent): Health["tone"] {
  const outcome = Actor.Attributes["state.new"] ?? Action;
  if (["down", "failed", "orphaned", "unhealthy"].includes(outcome)) return "bad";
  if (["disconnected", "empty-volume", "expiring", "moved", "pending"].includes(outcome))
    return "busy";
  return ["healthy", "ready", "recovered", "started"].includes(outcome) ? "good" : "off";
}
