/**
 * Responses to engine requests on hosts without a container engine. Lists are empty and objects are
 * not found, so that clients that query all kinds of objects (`docker inspect`, dashboards) reach
 * the ones that exist. Requests that need an engine fail with a clear message.
 */
import { PREDEFINED_NETWORKS } from "../../../../shared/model/network.js";
import { showPredefinedNetwork } from "../../core/predefined-network.js";

export interface FallbackResponse {
  readonly status: number;
  readonly body: unknown;
}

const NO_ENGINE =
  "this host has no container engine: only services, tasks and nodes can be managed here";

/** Docker's "not found" messages, by request path. */
const NOT_FOUND: readonly (readonly [RegExp, (name: string) => string])[] = [
  [
    /^\/containers\/(?<name>[^/]+)\/(?:json|logs|top|stats|changes)$/,
    (name) => `No such container: ${name}`,
  ],
  [/^\/images\/(?<name>.+)\/(?:json|history)$/, (name) => `No such image: ${name}`],
  [/^\/volumes\/(?<name>[^/]+)$/, (name) => `get ${name}: no such volume`],
  [/^\/plugins\/(?<name>.+)\/json$/, (name) => `plugin ${JSON.stringify(name)} not found`],
  [/^\/networks\/(?<name>[^/]+)$/, (name) => `network ${name} not found`],
  [/^\/exec\/(?<name>[^/]+)\/json$/, (name) => `No such exec instance: ${name}`],
];

const LISTS: Readonly<Record<string, () => unknown>> = {
  "/containers/json": () => [],
  "/images/json": () => [],
  "/volumes": () => ({ Volumes: [], Warnings: null }),
  "/plugins": () => [],
  "/networks": () => PREDEFINED_NETWORKS.map(showPredefinedNetwork),
};

/** @param path without its version prefix; the query is ignored */
export function respondWithoutEngine(method: string, path: string): FallbackResponse {
  const [bare = path] = path.split("?");
  if (method === "GET" || method === "HEAD") {
    const list = LISTS[bare];
    if (list !== undefined) return { status: 200, body: list() };
    const network = PREDEFINED_NETWORKS.find((name) => bare === `/networks/${name}`);
    if (network !== undefined) return { status: 200, body: showPredefinedNetwork(network) };
    for (const [pattern, message] of NOT_FOUND) {
      const name = pattern.exec(bare)?.groups?.["name"];
      if (name !== undefined) return { status: 404, body: { message: message(decoded(name)) } };
    }
  }
  return { status: 501, body: { message: NO_ENGINE } };
}

/** Names with invalid encoding are returned unchanged. */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
