/** Decides whether a path is served by Skep or by the host's container engine. */

export type RouteOwner = "skep" | "engine";

/** First path segments that Skep serves. */
const SKEP_SEGMENTS: ReadonlySet<string> = new Set([
  "_ping",
  "configs",
  "dashboard",
  "healthz",
  "info",
  "metrics",
  "nodes",
  "readyz",
  "secrets",
  "services",
  "skep",
  "swarm",
  "tasks",
  "v2",
  "version",
]);

/** @param path without its version, query included. */
export function ownerOf(path: string): RouteOwner {
  const queryAt = path.indexOf("?");
  const bare = queryAt === -1 ? path : path.slice(0, queryAt);
  const [, first = "", , third] = bare.split("/");
  if (SKEP_SEGMENTS.has(first)) return "skep";
  // The engine has only the networks of its own host. Connecting containers needs the engine.
  if (first === "networks" && third === undefined) return "skep";
  return "engine";
}
