/**
 * The route of a request to the container engine, without ids and names: each would be a series of
 * its own in Prometheus.
 */

/** Last segments that name an operation. */
const OPERATIONS: ReadonlySet<string> = new Set([
  "connect",
  "create",
  "disconnect",
  "json",
  "logs",
  "start",
  "stats",
  "stop",
]);

/** @param path without version */
export function engineRoute(path: string): string {
  const [, kind = "", ...rest] = path.replace(/\?.*/, "").split("/");
  const last = rest.at(-1);
  if (last === undefined) return `/${kind}`;
  if (!OPERATIONS.has(last)) return `/${kind}/{id}`;
  return rest.length === 1 ? `/${kind}/${last}` : `/${kind}/{id}/${last}`;
}
