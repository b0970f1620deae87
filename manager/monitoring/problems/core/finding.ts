/**
 * A finding is a condition that holds at this moment. Rules derive findings from the state, and
 * know nothing of damping, history or notifications.
 */
import type { Problem, Severity } from "../../../../shared/docker-api/problem.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { StoreView } from "../../../store/core/view.js";

/** The names are stored, so they never change. */
export type ProblemKind =
  | "node.down"
  | "node.disk"
  | "node.memory"
  | "node.network"
  | "node.encryption"
  | "node.reboot"
  | "network.exposed"
  | "network.blocked"
  | "service.crashing"
  | "service.replicas"
  | "service.primary"
  | "service.update"
  | "service.scaling"
  | "route.failing"
  | "job.failing"
  | "release.undone"
  | "release.unfinished"
  | "volume.copies"
  | "backup.repository"
  | "backup.failing"
  | "backup.overdue"
  | "backup.unverified"
  | "backup.archive"
  | "certificate.route"
  | "certificate.client"
  | "certificate.root"
  | "cluster.quorum";

export interface Finding {
  /** The kind and the subject identify a finding. Its texts and its severity may change. */
  readonly kind: ProblemKind;
  readonly subject: Problem["Subject"];
  readonly severity: Severity;
  /**
   * A sentence that names the subject, without a final period. It has no figure that changes all
   * the time, because each change is a write.
   */
  readonly cause: string;
  /** Whole sentences. Each command is between backticks, and works as printed. */
  readonly remedy: string;
  readonly stacks?: readonly string[];
  /** How long the condition must last before it opens. Default: 30 s. */
  readonly opensAfterMs?: number;
  /** How long the condition must be absent before it closes. Default: 30 s. */
  readonly closesAfterMs?: number;
  /**
   * The keys (`findingKey`) of the findings that could explain this one. If any of them exists,
   * this finding is listed as an effect of the first that does.
   */
  readonly causedBy?: readonly string[];
  /** The finding is a stored verdict that ends only some time after its cause. */
  readonly outlastsCause?: boolean;
  /** The task whose last lines of output show the cause. */
  readonly failedTaskId?: TaskId;
}

export interface RuleInput {
  readonly view: StoreView;
  /** The wall clock. */
  readonly nowMs: number;
  /** The managers that the leader does not reach. */
  readonly absentManagers: ReadonlyMap<NodeId, "locked" | "unreachable">;
}

/** @param name the name of the subject: a node's hostname, a service's name */
export function findingKey(kind: ProblemKind, name: string): string {
  return `${kind}/${name}`;
}

export function keyOf({ kind, subject }: Finding): string {
  return findingKey(kind, subject.Name);
}
