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

/** @returns undefined for a request that changes nothing, or only continues an earlier one */
export function changingRequest(
  client: AuditedClient,
  request: { readonly method: string; readonly path: string },
  status: number,
): ObservedRequest | undefined {
  const { method } = request;
  const path = withoutQuery(request.path);
  if (["GET", "HEAD", "OPTIONS"].includes(method)) return undefined;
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
