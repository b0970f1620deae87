/**
 * A primary check that can never pass looks like a standby until the primary itself is replaced. So
 * an update is complete only when exactly one task has the role again.
 */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import { mayBeAvailable } from "../../../../../shared/model/availability.js";
import { claimants, primaryCheck } from "../../../../../shared/model/primary.js";
import type { ServiceContext } from "../service-context.js";
import type { SlotProgress } from "./slot-progress.js";
import type { UpdateSettings } from "./update-settings.js";

const ELECTION_MS = 2 * MINUTE_MS;

export interface MissingPrimary {
  readonly reason: string;
  /** The time that is left for an election. At 0 or less, the update has failed. */
  readonly dueInMs: number;
}

/** Checks the primary once all tasks of the update have run for the monitor period. */
export function missingPrimary(
  { service, time, view }: ServiceContext,
  progress: readonly SlotProgress[],
  { monitorMs }: UpdateSettings,
): MissingPrimary | undefined {
  const check = primaryCheck(view.revision(service.id, service.revision)?.template ?? {});
  if (check === undefined) return undefined;
  const agoMs = progress.reduce(
    (least, slot) => (slot.kind === "settled" ? Math.min(least, slot.agoMs) : least),
    Math.max(0, time.atMs - service.updatedAtMs),
  );
  const electionMs = monitorMs + ELECTION_MS - agoMs;
  const [primary, ...rivals] = claimants(view, service.id);
  // A task on a disconnected node cannot withdraw its claim.
  if (rivals.some(({ nodeId }) => nodeId && view.node(nodeId)?.status.state === "ready"))
    return { reason: "because several tasks claim to be the primary", dueInMs: electionMs };
  if (primary !== undefined) return undefined;
  const roles = view
    .tasksOfService(service.id)
    .filter((task) => mayBeAvailable(task, task.nodeId && view.node(task.nodeId)))
    .sort((a, b) => a.slot - b.slot)
    .map(({ status }) => status.role);
  if (roles.length === 0) return undefined;
  const reason = `because no task is the primary: ${roles[0]?.detail ?? "its check fails"}`;
  if (!roles.includes(undefined)) return { reason, dueInMs: electionMs };
  // A task with no result after this time is not checked: it is on an earlier worker, or in a dry
  // run.
  const dueInMs = (check.retries + 1) * (check.timeoutMs + check.intervalMs) - agoMs;
  return dueInMs > 0 ? { reason, dueInMs } : undefined;
}
