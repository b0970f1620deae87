/** The decisions of `cluster reboot`: the remaining hosts, their order, and when a host may go. */
import { DAY_MS, SECOND_MS } from "../../../shared/core/time.js";
import type {
  DrainPlan,
  RebootProgress,
  RebootStatus,
} from "../../../shared/docker-api/maintenance.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { RaftReport } from "../../../shared/docker-api/raft-report.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { writtenMount } from "../../../shared/model/default-order.js";
import { quorumOf } from "../../../shared/model/quorum.js";

/** Next week's upgrade must not skip the hosts that a forgotten run has finished. */
const CONTINUE_LIMIT_MS = DAY_MS;

/** A run that starts over still puts back the host at which the earlier one has stopped. */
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
  const { BootID: _ended, ...Turn } = turn;
  return node.Spec.Availability === "drain" ? { ...kept, Turn } : kept;
}

/** The lowest goes first, so that the leader and each primary change as seldom as possible. */
export function rankOf({ ManagerStatus }: Node, { Services }: DrainPlan): number {
  const role = ManagerStatus === undefined ? 0 : ManagerStatus.Leader === true ? 2 : 1;
  return role + 3 * Services.filter(({ HasPrimary }) => HasPrimary).length;
}

/** One or two managers lose their quorum in any case, which `quorumWarning` says. */
export function quorumObstacle({ members }: RaftReport, nodeId: string): string | undefined {
  const own = members.find((member) => member.nodeId === nodeId);
  const { margin, voters } = quorumOf(members, [nodeId]);
  if (own === undefined || margin >= 0 || voters <= 2) return undefined;
  const away = members.filter((member) => member !== own && member.reachability !== "reachable");
  return `without ${own.hostname || nodeId} the managers would have no quorum: first bring back or remove ${away.map((one) => one.hostname || one.nodeId).join(", ")}`;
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
      const { Tasks: tasks = [] } = plan.Services.find((one) => one.ID === ID) ?? {};
      const lost = tasks.filter(({ Outcome }) => Outcome === "stops").length;
      return [
        ID,
        Math.max(0, Math.min(status?.RunningTasks ?? 0, status?.DesiredTasks ?? 0) - lost),
      ];
    }),
  );
}

/** A rebalance runs a slot twice for a moment, and would wait for an update or a broken task. */
export function canBeRebalanced({ ServiceStatus, Spec, UpdateStatus }: Service): boolean {
  const replicas = Spec.Mode?.Replicated?.Replicas ?? 0;
  return (
    replicas > 1 &&
    (ServiceStatus?.RunningTasks ?? 0) >= replicas &&
    writtenMount(Spec.TaskTemplate) === undefined &&
    [undefined, "completed", "rollback_completed"].includes(UpdateStatus?.State)
  );
}
