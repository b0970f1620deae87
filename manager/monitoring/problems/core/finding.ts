/**
 * A finding is a condition that holds at this moment. Rules derive findings from the state, and
 * know nothing of damping, history or notifications.
 */
import type { Problem, Severity } from "../../../../shared/docker-api/problem.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { StoreView } from "../../../store/core/view.js";

/** Features declare further kinds. The name of a kind is stored, so it never changes. */
export const CORE_KINDS = [
  "node.down",
  "node.disk",
  "node.memory",
  "node.network",
  "node.encryption",
  "node.reboot",
  "network.exposed",
  "network.blocked",
  "service.crashing",
  "service.replicas",
  "service.primary",
  "service.update",
  "job.failing",
  "certificate.client",
  "certificate.root",
  "cluster.quorum",
] as const;

type CoreKind = (typeof CORE_KINDS)[number];
export type CoreFinding = Finding<CoreKind>;

export interface Finding<Kind extends string = string> {
  /** The kind and the subject identify a finding. Its texts and its severity may change. */
  readonly kind: Kind;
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
   * The keys (`keyOf`, `findingKey`) of the findings that could explain this one. If any of them exists,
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
  /** When the cluster's root certificate expires. Pure code cannot parse a certificate. */
  readonly rootNotAfterMs?: number;
}

export interface ProblemFeature {
  /** The rules that find the feature's kinds of problems. */
  readonly problems?: readonly ProblemRule[];
}

/** A rule of a feature, with the kinds of problems that it finds. */
export interface ProblemRule {
  readonly kinds: readonly string[];
  readonly find: (input: RuleInput) => readonly Finding[];
}

/** The compiler checks that the rule finds only these kinds. */
export function problemRule<Kind extends string>(
  kinds: readonly Kind[],
  find: (input: RuleInput) => readonly Finding<NoInfer<Kind>>[],
): ProblemRule {
  return { kinds, find };
}

export function keyOf({ kind, subject }: Pick<Finding, "kind" | "subject">): string {
  return `${kind}/${subject.Name}`;
}

/**
 * The key of a finding that may explain another one.
 * @param kind a kind of the core, or one of the kinds of features that may explain why a service fails
 * @param name the name of the subject: a node's hostname, a service's name
 */
export function findingKey(
  kind: CoreKind | "release.undone" | "release.unfinished" | "volume.copies",
  name: string,
): string {
  return `${kind}/${name}`;
}
