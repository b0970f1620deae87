/** Which certificates the local authority issues, and which records are no longer needed. */
import { HOUR_MS } from "../../../../shared/core/time.js";
import { longestPathFirst, type Route, routesOf } from "../../../../shared/model/route.js";
import type { StoreView } from "../../../store/core/view.js";
import { forgottenMs } from "./attempts.js";
import { renewalMs } from "./lifetime.js";
import { localCertificates, type Stored } from "./records.js";

/** Signing is the cost, so names share certificates. Public authorities allow as many. */
const NAMES_PER_CERTIFICATE = 100;

/** One route for each host name that needs a certificate: that of the shortest path, as in routers. */
export function securedRoutes(view: StoreView): Map<string, Route> {
  const routes = view
    .services()
    .flatMap(({ frame }) => routesOf(frame))
    .sort(longestPathFirst);
  return new Map(
    routes.filter(({ tls }) => tls.kind !== "off").map((route) => [route.host, route]),
  );
}

export interface Housekeeping {
  /** The names of each certificate that the local authority must issue. */
  readonly issue: readonly (readonly string[])[];
  readonly remove: readonly Stored[];
}

export function planHousekeeping(
  routes: ReadonlyMap<string, Route>,
  records: readonly Stored[],
  nowMs: number,
): Housekeeping {
  const sourceOf = (host: string): string | undefined => routes.get(host)?.tls.kind;
  const local = localCertificates(records);
  const hosts = [...routes.keys()].filter((host) => sourceOf(host) === "local").sort();
  const served = new Set(hosts.flatMap((host) => local.get(host) ?? []));
  // With a name that has another source by now, a router could choose the wrong certificate for it.
  const good = new Set(
    [...served].filter(
      (record) => !isDue(record, nowMs) && record.hosts.every((host) => sourceOf(host) === "local"),
    ),
  );
  const missing = hosts.filter((host) => {
    const record = local.get(host);
    return record === undefined || !good.has(record);
  });
  const issue = [];
  while (missing.length > 0) issue.push(missing.splice(0, NAMES_PER_CERTIFICATE));

  const isNeeded = (record: Stored): boolean => {
    switch (record.kind) {
      case "local":
        return served.has(record);
      case "acme": // a route that returns must not spend an order
        return sourceOf(record.key) === "acme" || nowMs < record.notAfterMs;
      case "order":
        return sourceOf(record.key) === "acme";
      case "name":
        return routes.has(record.key) || (!!record.failure && nowMs < forgottenMs(record.failure));
      case "root": // browsers trust it
      case "account": // a binding may be valid only once
      case "directory":
        return true;
    }
  };
  return { issue, remove: records.filter((record) => !isNeeded(record)) };
}

/** A certificate from the future was issued while the clock was wrong. */
function isDue(record: Stored<"local">, nowMs: number): boolean {
  return nowMs >= renewalMs(record) || record.secret.createdAtMs > nowMs + HOUR_MS;
}
