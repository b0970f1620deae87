/** Who made a change, as an event of its own: the events of objects say what has changed. */
import type { AuditEntry } from "../../../../shared/model/audit-entry.js";
import type { ClusterEvent } from "./cluster-event.js";

export function auditEvent(entry: AuditEntry): ClusterEvent {
  const { action, address, fields, objectId, objectName, objectType, outcome, role } = entry;
  return {
    type: "audit",
    action,
    id: objectId,
    attributes: {
      name: objectName,
      object: objectType,
      by: entry.user,
      ...(role !== "" && { role }),
      ...(address !== "" && { address }),
      ...(fields !== "" && { fields }),
      ...(outcome !== "done" && { outcome }),
    },
    atMs: entry.atMs,
  };
}
