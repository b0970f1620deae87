/**
 * What happens to hosts whose instance is terminated. Each call returns the next steps for the present
 * state, so that a new leader continues where the former one stopped:
 *
 * ```
 *   hand over → drain → (tasks have ended) → demote a manager → remove the node → terminate the instance
 * ```
 */
import { HOUR_MS } from "../../../../shared/core/time.js";
import { type Handover, type HandoverStep, nextHandover } from "./handover.js";
import {
  type ClusterNode,
  type Fleet,
  hasDataToKeep,
  hostDataToKeep,
  type Instance,
  leavingNodes,
  type Situation,
  volumesToKeep,
} from "./situation.js";

/** An instance that still has volumes or needed tasks after this time is kept, so that its group can go on. */
const RETAIN_AFTER_MS = HOUR_MS;

export type Step =
  | HandoverStep
  | { readonly kind: "demote" | "remove"; readonly node: ClusterNode }
  | { readonly kind: "terminate"; readonly instance: Instance }
  | KeepStep;

/** `hold` asks the group for more time, and `retain` makes it keep the instance. */
export interface KeepStep {
  readonly kind: "hold" | "retain";
  readonly instance: Instance;
  readonly reason: string;
}

/** Each demotion changes the quorum, and each appointment changes the choice of the next successor. */
const ONE_AT_A_TIME: readonly Step["kind"][] = ["demote", "appoint"];

export function planSteps(situation: Situation): readonly Step[] {
  const { instances, self } = situation;
  const waiting = instances.filter(({ state }) => state === "leaving");
  // The instance that executes the steps is terminated last, since the others depend on it.
  if (isClusterEnding(situation)) {
    const others = waiting.filter(({ id }) => id !== self);
    const own = waiting.filter(({ id }) => id === self);
    return [...others, ...own].map((instance) => ({ kind: "terminate", instance }));
  }
  const steps = leavingNodes(situation)
    .map((node) => nextStep(node, situation))
    .filter((step) => step !== undefined);
  const isFirst = (step: Step): boolean => step === steps.find(({ kind }) => kind === step.kind);
  return [
    ...waiting
      .map((instance) => hookStep(instance, situation))
      .filter((step) => step !== undefined),
    ...steps.filter((step) => !ONE_AT_A_TIME.includes(step.kind) || isFirst(step)),
  ];
}

/** Nothing can move without a leader. A group that is emptied, as when the stack is deleted, is not held up. */
export function planWithoutLeader(
  { instances }: Fleet,
  hostsWithVolumes: readonly string[],
  waitedMs: Situation["waitedMs"],
): readonly KeepStep[] {
  return instances
    .filter(({ group, state }) => state === "leaving" && group.size > 0)
    .filter(({ id }) => hostsWithVolumes.includes(id))
    .map((instance) =>
      keep(instance, "it has volumes, and this manager reaches no leader", waitedMs),
    );
}

/**
 * Whether all hosts are leaving and no new host will come for their volumes, as when the stack is
 * deleted.
 */
function isClusterEnding(situation: Situation): boolean {
  const { instances, nodes } = situation;
  if (leavingNodes(situation).length < nodes.length) return false;
  return (
    instances.every(({ group }) => group.size === 0) ||
    !nodes.some((node) => hasDataToKeep(node, situation))
  );
}

function hookStep(instance: Instance, situation: Situation): Step | undefined {
  const node = situation.nodes.find(({ hostname }) => hostname === instance.id);
  if (node === undefined) return { kind: "terminate", instance };
  const handover =
    waitForReplicas(node, situation) ??
    waitForRelocation(node, situation) ??
    nextHandover(node, situation) ??
    waitForMinimums(node) ??
    waitForKeptCopies(node, situation);
  if (handover === undefined) return undefined;
  const reason =
    handover.kind === "wait" ? handover.reason : "it hands over its labels and volumes";
  return keep(instance, reason, situation.waitedMs);
}

/** A group that cannot retain would end the instance at once, so it is held for as long as AWS allows. */
function keep(instance: Instance, reason: string, waitedMs: Situation["waitedMs"]): KeepStep {
  const isOverdue = (waitedMs.get(instance.id) ?? 0) >= RETAIN_AFTER_MS;
  return { kind: isOverdue && instance.group.retains ? "retain" : "hold", instance, reason };
}

function waitForReplicas(node: ClusterNode, situation: Situation): Handover | undefined {
  const { hostname, isDown, role } = node;
  const volume = volumesToKeep(node, situation).find(
    ({ unconfirmed }) => unconfirmed !== undefined,
  );
  if (volume?.unconfirmed === undefined) return undefined;
  // The leader demotes a manager that is down by itself.
  const demotion = role === "manager" && !isDown ? `\`skep node demote ${hostname}\` and ` : "";
  return {
    kind: "wait",
    reason: `the other replicas may lack data of its volume ${volume.name}: ${volume.unconfirmed}. To give the volume up, run ${demotion}\`skep node rm --force ${hostname}\``,
  };
}

/** Only a user can take a directory or an anonymous volume elsewhere. */
function waitForRelocation(node: ClusterNode, situation: Situation): Handover | undefined {
  const reason = hostDataToKeep(node, situation);
  return reason === undefined ? undefined : { kind: "wait", reason };
}

function waitForMinimums({ drainWait }: ClusterNode): Handover | undefined {
  return drainWait === undefined ? undefined : { kind: "wait", reason: drainWait };
}

function waitForKeptCopies(node: ClusterNode, situation: Situation): Handover | undefined {
  const kept = volumesToKeep(node, situation).find(({ isKept }) => isKept);
  return kept && { kind: "wait", reason: `it has the kept copy ${kept.name}` };
}

function nextStep(node: ClusterNode, situation: Situation): Step | undefined {
  const { isDown, isDrained, role, tasks } = node;
  // The vote of a lost manager counts against the quorum, however long its volumes wait.
  if (isDown && role === "manager") return { kind: "demote", node };
  const handover = nextHandover(node, situation);
  if (handover !== undefined) return handover.kind === "wait" ? undefined : handover;
  // A replica that still runs can fill the others.
  if (waitForReplicas(node, situation) !== undefined) return undefined;
  // A drain would stop the services that stay with their data.
  if (waitForRelocation(node, situation) !== undefined) return undefined;
  if (!isDown && !isDrained) return { kind: "drain", node };
  if (!isDown && tasks > 0) return undefined;
  switch (role) {
    case "manager":
      return { kind: "demote", node };
    case "demoting":
      return undefined;
    case "worker":
      return waitForKeptCopies(node, situation) ? undefined : { kind: "remove", node };
  }
}
