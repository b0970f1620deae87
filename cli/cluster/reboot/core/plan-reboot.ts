/** The decisions of `cluster reboot`: the remaining hosts, their order, and when a host may go. */
import { DAY_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type {
  DrainPlan,
  RebootProgress,
  RebootStatus,
} from "../../../../shared/docker-api/maintenance.js";
import type { Node } from "../../../../shared/docker-api/node-spec.js";
import type { RaftReport } from "../../../../shared/docker-api/raft-report.js";
import type { Service } from "../../../../shared/docker-api/service-spec.js";
import { writtenMount } from "../../../../shared/model/default-order.js";
import { quorumOf } from "../../../../shared/model/quorum.js";

/**
 * An older run is not continued, or a later reboot would skip the hosts that a forgotten run has
 * finished.
 */
const CONTINUE_LIMIT_MS = DAY_MS;

const ROLE_ORDER = ["worker", "follower", "leader"] as const;

/**
 * Chooses what a run takes over from the previous run. Even a run that starts over reactivates the
 * host that the previous run has left drained.
 */
export function progressToContinue(
  { IdleSeconds, Progress: { Turn: turn, ...finished } }: RebootStatus,
  nodes: readonly Node[],
  { startsOver }: { readonly startsOver: boolean },
): RebootProgress {
  const isNew = startsOver || IdleSeconds * SECOND_MS > CONTINUE_LIMIT_MS;
  const kept = isNew ? { Done: [], Commands: {} } : finished;
  const node = nodes.find(({ ID }) => ID === turn?.NodeID);
  if (turn === undefined || node === undefined) return kept;
  if (!isNew) return { ...kept, Turn: turn };
  const { BootID: _ended, ...restarted } = turn;
  return node.Spec.Availability === "drain" ? { ...kept, Turn: restarted } : kept;
}

/**
 * Ranks a host for the order of reboots. The lowest rank goes first, so that the leader and each
 * primary change as seldom as possible. The number of primaries counts before the role.
 */
export function rankOf({ ManagerStatus }: Node, { Services }: DrainPlan): number {
  const primaries = Services.filter(({ HasPrimary }) => HasPrimary).length;
  let role: (typeof ROLE_ORDER)[number] = "worker";
  if (ManagerStatus !== undefined) role = ManagerStatus.Leader === true ? "leader" : "follower";
  return primaries * ROLE_ORDER.length + ROLE_ORDER.indexOf(role);
}

/**
 * Says why a reboot of this node would cost the quorum. One or two managers lose their quorum in
 * any case, so they get only the warning of `quorumWarning`.
 */
export function quorumRefusal({ members }: RaftReport, nodeId: string): string | undefined {
  const own = members.find((member) => member.nodeId === nodeId);
  const { margin, voters } = quorumOf(members, [nodeId]);
  if (own === undefined || margin >= 0 || voters <= 2) return undefined;
  const away = members.filter((member) => member !== own && member.reachability !== "reachable");
  return `without ${own.hostname || nodeId} the managers would have no quorum: first bring back or remove ${away.map((member) => member.hostname || member.nodeId).join(", ")}`;
}

export function quorumWarning(
  { members }: RaftReport,
  nodeIds: readonly string[],
  { isLocking }: { readonly isLocking: boolean },
): string[] {
  const { voters } = quorumOf(members);
  if (voters > 2 || !members.some(({ nodeId }) => nodeIds.includes(nodeId))) return [];
  const outage = `WARNING: while ${voters === 1 ? "the only manager" : "one of the two managers"} reboots, the cluster accepts no changes and replaces no tasks`;
  const key =
    "WARNING: if this command ends during that reboot, only your own copy of the key unlocks the cluster (skep swarm unlock-key)";
  return isLocking ? [outage, key] : [outage];
}

/** How many ready tasks each service must have after the host's turn: no more than it has now. */
export function readyCounts(services: readonly Service[], plan: DrainPlan): Record<string, number> {
  const lasting = services.filter(({ JobStatus }) => JobStatus === undefined);
  return Object.fromEntries(
    lasting.map(({ ID, ServiceStatus: status }) => {
      const { Tasks: tasks = [] } = plan.Services.find((service) => service.ID === ID) ?? {};
      const lost = tasks.filter(({ Outcome }) => Outcome === "stops").length;
      return [
        ID,
        Math.max(0, Math.min(status?.RunningTasks ?? 0, status?.DesiredTasks ?? 0) - lost),
      ];
    }),
  );
}

/**
 * A rebalance runs a slot twice for a moment, so the service must not write to a mount. It would
 * also wait for a running update or a broken task.
 */
export function canBeRebalanced({ ServiceStatus, Spec, UpdateStatus }: Service): boolean {
  const replicas = Spec.Mode?.Replicated?.Replicas ?? 0;
  return (
    replicas > 1 &&
    (ServiceStatus?.RunningTasks ?? 0) >= replicas &&
    writtenMount(Spec.TaskTemplate) === undefined &&
    [undefined, "completed", "rollback_completed"].includes(UpdateStatus?.State)
  );
}
