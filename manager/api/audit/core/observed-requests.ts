/** Entries of the audit log for requests that change no object of the state. */
import type { AuditedClient, AuditEntry } from "../../../../shared/model/audit-entry.js";

export type ObservedRequest = Omit<AuditEntry, "atMs" | "attempts">;
/** Parts of `docker run` and `docker exec` that say nothing new after the container or command. */
const FOLLOWING_ACTIONS: ReadonlySet<string> = new Set([
  "auth",
  "resize",
  "session",
  "start",
  "wait",
]);

/** Changes of hosts and volumes by the API's own routes, which do not write to the state. */
const HOST_ROUTE =
  /^\/swarm\/(init|join|unlock)$|^\/skep\/v1\/(swarm\/restore|volumes\/[^/]+($|\/content|\/copies)|nodes\/[^/]+\/(build|isolate$))/;

const FAILED_MIN = 400;

/** @param path without version */
export function refusedRequest(
  client: AuditedClient,
  method: string,
  path: string,
): ObservedRequest {
  const object = { objectType: "api", objectId: "", objectName: withoutQuery(path) };
  return { ...client, ...object, action: method, fields: "", outcome: "refused" };
}

/**
 * @param owner of the path: the host's engine, or the API's own routes
 * @returns undefined for a request that changes nothing, or is recorded with its changes
 */
export function changingRequest(
  client: AuditedClient,
  request: { readonly method: string; readonly path: string; readonly owner: "skep" | "engine" },
  status: number,
): ObservedRequest | undefined {
  const { method, owner } = request;
  const path = withoutQuery(request.path);
  if (["GET", "HEAD", "OPTIONS"].includes(method)) return undefined;
  if (owner === "skep" && !HOST_ROUTE.test(path)) return undefined;
  const segments = path
    .replace(/^\/skep\/v1/, "")
    .split("/")
    .slice(1);
  const [kind = "", name = ""] = segments;
  const last = segments.length > 1 ? (segments.at(-1) ?? "") : kind;
  const action = method === "DELETE" ? "remove" : last;
  if (FOLLOWING_ACTIONS.has(action)) return undefined;
  return {
    ...client,
    action,
    objectType: kind.replace(/s$/, ""),
    objectId: "",
    objectName: name === action ? "" : name,
    fields: "",
    outcome: status < FAILED_MIN ? "done" : "failed",
  };
}

function withoutQuery(path: string): string {
  return path.replace(/\?.*/s, "");
}
