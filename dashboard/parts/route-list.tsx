/** The routes of the cluster, or of some services. Without routes it shows nothing. */
import type { VNode } from "preact";

import { formatErrors, formatLatency, formatRate } from "../../shared/docker-api/format-traffic.js";
import { type RouteStatus, shownRouteState } from "../../shared/docker-api/routes.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { linkTo } from "../state/route.js";
import { formatTime } from "./format.js";
import { Message } from "./message.js";
import { ErrorNotice, Status } from "./status.js";
import { Table } from "./table.js";

const PERIOD_MS = 5_000;
const TONES = { ready: "good", pending: "busy", maintenance: "busy", failing: "bad" } as const;

export function Routes({ serviceIds }: { readonly serviceIds?: readonly string[] }): VNode | null {
  const { error, value } = usePolled(jsonOf("GET /skep/v1/routes"), PERIOD_MS);
  const rows = value?.Routes.filter(({ ServiceID }) => serviceIds?.includes(ServiceID) ?? true);
  if (!rows?.length) return null;
  return (
    <>
      <h2>Routes</h2>
      <ErrorNotice text={error} />
      {value?.Warnings?.map((text) => (
        <p class="notice busy">
          Warning: <Message text={text} />
        </p>
      ))}
      <Table
        label="routes"
        rows={rows}
        columns={{
          URL: ({ URL }) => urlLink(URL),
          Service: ({ ServiceName }) => <a href={linkTo("services", ServiceName)}>{ServiceName}</a>,
          Tasks: ({ Tasks }) => Tasks.length,
          Requests: ({ Traffic }) => (Traffic ? formatRate(Traffic) : "-"),
          Errors: errors,
          p50: ({ Traffic }) => formatLatency(Traffic?.P50),
          p95: ({ Traffic }) => formatLatency(Traffic?.P95),
          Certificate: ({ Certificate: { NotAfter, Source } }) =>
            NotAfter ? `${Source}, until ${formatTime(Date.parse(NotAfter))}` : Source,
          State: (route) => (
            <Status text={shownRouteState(route)} tone={TONES[shownRouteState(route)]} />
          ),
          Problem: ({ Problems }) => <Message text={Problems.join("; ")} />,
        }}
      />
      <p class="muted">
        Requests, errors (status 500 or above) and latency are those of the last minute.
      </p>
    </>
  );
}

function errors({ Traffic }: RouteStatus): VNode | string {
  if (Traffic === undefined) return "-";
  return Traffic.Errors === 0 ? "0" : <Status text={formatErrors(Traffic)} tone="bad" />;
}

/** The dashboard's own address may have a secret prefix, which no referrer must pass on. */
export function urlLink(url: string): VNode | string {
  return url.includes("*") ? (
    url
  ) : (
    <a href={url} rel="noreferrer">
      {url}
    </a>
  );
}
