/** `/skep/v1/audit`: the audit log. An extension to Docker's API. */
import { Type } from "@sinclair/typebox";

import type { ShownAuditEntry } from "../../../shared/docker-api/audit.js";
import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";
import type { AuditEntry } from "../../../shared/model/audit-entry.js";
import { formatTime } from "../../../shared/model/format-time.js";
import { readCommitted } from "../api-context.js";
import { isForwarded } from "../forwarding.js";
import { readJson } from "../request-input.js";
import { type Route, route } from "../route.js";

export const auditRoutes: readonly Route[] = [
  route("GET /skep/v1/audit", {
    summary: "The audit log, oldest entry first",
    role: "viewer",
    handle: async (_request, context) =>
      await readCommitted(context, (_view, { store }) => store.audit().map((entry) => show(entry))),
  }),

  // This route is for entries of other managers (`audit-recorder.ts`).
  route("POST /skep/v1/audit", {
    summary: "Add the entries of another manager; only managers may send it",
    isInternal: true,
    role: "admin",
    body: Type.Array(Type.Unknown()),
    handle: async (request, context) => {
      if (!isForwarded(request))
        throw new PermissionDeniedError("only managers add entries to the audit log");
      const entries = readJson(request) as readonly AuditEntry[];
      await context.host.manager().writer.update((tx) => {
        for (const entry of entries) tx.record(entry);
      });
    },
  }),
];

function show(entry: AuditEntry): ShownAuditEntry {
  return {
    Time: formatTime(entry.atMs),
    User: entry.user,
    Role: entry.role,
    Address: entry.address,
    Agent: entry.agent,
    Action: entry.action,
    Object: { Type: entry.objectType, ID: entry.objectId, Name: entry.objectName },
    Fields: entry.fields === "" ? [] : entry.fields.split(", "),
    Outcome: entry.outcome,
    Attempts: entry.attempts,
  };
}
