/** Which certificates the local authority issues, and which records are no longer needed. */
import { HOUR_MS } from "../../../../../shared/core/time.js";
import { longestPathFirst, type Route } from "../../../../../shared/model/route.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import type { StoreView } from "../../../../store/core/view.js";
import { claimedRoutes } from "../../core/claimed-routes.js";
import { forgottenMs } from "./attempts.js";
import { renewalMs } from "./lifetime.js";

/**
 * Names share certificates, because signing is expensive. Public authorities allow as many names.
 */
const NAMES_PER_CERTIFICATE = 100;

/**
 * For each host name that needs a certificate, the route that decides on it: the route with the
 * shortest path, as in the routers. A route that gets no requests yet counts only if the name has
 * no other.
 */
export function securedRoutes(view: StoreView): Map<string, Route> {
  const claims = claimedRoutes(view).sort((a, b) => longestPathFirst(a.route, b.route));
  const waiting = claims.filter(({ owner }) => owner !== undefined);
  const served = claims.filter(({ owner }) => owner === undefined);
  // The map keeps the last route of each name.
  const routes = [...waiting, ...served].map(({ route }) => route);
  return new Map(
    routes.filter(({ tls }) => tls.kind !== "off").map((route) => [route.host, route]),
  );
}

/**
 * The other kinds stay: browsers trust the local root, and the binding of an account may be valid
 * only once.
 */
export const REMOVABLE_KINDS = [
  "acme-certificate",
  "acme-order",
  "certificate-status",
  "local-certificate",
] as const;
type RemovableRecord = StoredRecord<(typeof REMOVABLE_KINDS)[number]>;

/** The newest certificate of the local authority for each name. */
export function localCertificates(
  records: readonly StoredRecord[],
): Map<string, StoredRecord<"local-certificate">> {
  const oldestFirst = records
    .filter((record) => record.kind === "local-certificate")
    .sort((a, b) => a.version - b.version);
  return new Map(oldestFirst.flatMap((record) => record.facts.hosts.map((host) => [host, record])));
}

export interface Housekeeping {
  /** The names of each certificate that the local authority must issue. */
  readonly issue: readonly (readonly string[])[];
  readonly remove: readonly RemovableRecord[];
}

export function planHousekeeping(
  routes: ReadonlyMap<string, Route>,
  records: readonly RemovableRecord[],
  nowMs: number,
): Housekeeping {
  const sourceOf = (host: string): string | undefined => routes.get(host)?.tls.kind;
  const local = localCertificates(records);
  const hosts = [...routes.keys()].filter((host) => sourceOf(host) === "local").sort();
  const served = new Set(
    hosts.map((host) => local.get(host)).filter((record) => record !== undefined),
  );
  // A certificate is replaced if one of its names has another source by now, because a router could
  // choose it for that name.
  const good = new Set(
    [...served].filter(
      (record) =>
        !isDue(record, nowMs) && record.facts.hosts.every((host) => sourceOf(host) === "local"),
    ),
  );
  const missing = hosts.filter((host) => {
    const record = local.get(host);
    return record === undefined || !good.has(record);
  });
  const issue = [];
  while (missing.length > 0) issue.push(missing.splice(0, NAMES_PER_CERTIFICATE));

  const isNeeded = (record: RemovableRecord): boolean => {
    switch (record.kind) {
      case "local-certificate":
        return served.has(record);
      case "acme-certificate": // a route that returns must not spend an order
        return sourceOf(record.key) === "acme" || nowMs < record.facts.notAfterMs;
      case "acme-order":
        return sourceOf(record.key) === "acme";
      case "certificate-status":
        return (
          routes.has(record.key) ||
          (!!record.facts.failure && nowMs < forgottenMs(record.facts.failure))
        );
    }
  };
  return { issue, remove: records.filter((record) => !isNeeded(record)) };
}

/** A certificate from the future was issued while the clock was wrong. */
function isDue(record: StoredRecord<"local-certificate">, nowMs: number): boolean {
  return nowMs >= renewalMs(record) || record.createdAtMs > nowMs + HOUR_MS;
}
