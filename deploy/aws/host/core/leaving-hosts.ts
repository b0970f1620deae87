/**
 * What happens to hosts whose instance is terminated. Each call returns the next steps for the present
 * state, so that a new leader continues where the former one stopped:
 *
 * ```
 *   drain → (tasks have ended) → demote a manager → remove the node → terminate the instance
 * ```
 */

export interface Instance {
  /** The instance's id is also the name of the host in the cluster. */
  readonly id: string;
  /** Waits for permission to terminate. */
  readonly isLeaving: boolean;
}

export interface ClusterNode {
  readonly id: string;
  readonly hostname: string;
  /** `demoting`: still a member of the Raft group. */
  readonly role: "manager" | "demoting" | "worker";
  readonly isDrained: boolean;
  readonly isDown: boolean;
  /** Tasks that have not ended. */
  readonly tasks: number;
}

export type Step =
  | { readonly kind: "drain" | "demote" | "remove"; readonly node: ClusterNode }
  | { readonly kind: "terminate"; readonly instanceId: string };

export interface Situation {
  readonly instances: readonly Instance[];
  /** Whether `instances` has those of all groups. */
  readonly isComplete: boolean;
  readonly nodes: readonly ClusterNode[];
  /** The instance that executes the steps. */
  readonly self: string;
}

/** Other hosts may be in the cluster, too. */
const INSTANCE_ID = /^i-[0-9a-f]{8,17}$/;

export function leavingNodes({ instances, isComplete, nodes }: Situation): readonly ClusterNode[] {
  const byId = new Map(instances.map((instance) => [instance.id, instance]));
  return nodes.filter(({ hostname, isDown }) => {
    const instance = byId.get(hostname);
    if (instance !== undefined) return instance.isLeaving;
    // Terminated without the lifecycle hook, as after a hardware failure.
    return isComplete && isDown && INSTANCE_ID.test(hostname);
  });
}

export function planSteps(situation: Situation): readonly Step[] {
  const { instances, nodes, self } = situation;
  const leaving = leavingNodes(situation);
  const waiting = instances.filter(({ isLeaving }) => isLeaving).map(({ id }) => id);
  // No host is left for the tasks, as when the stack is deleted. This instance is last, since the
  // others depend on it.
  if (leaving.length === nodes.length)
    return waiting
      .toSorted((a, b) => Number(a === self) - Number(b === self))
      .map((instanceId) => ({ kind: "terminate", instanceId }));
  const remaining = new Set(leaving.map(({ hostname }) => hostname));
  const gone = waiting.filter((id) => !remaining.has(id));
  const steps = leaving.flatMap((node) => nextStep(node) ?? []);
  // One at a time, since each demotion changes the quorum.
  const [demotion] = steps.filter(({ kind }) => kind === "demote");
  return [
    ...gone.map((instanceId) => ({ kind: "terminate", instanceId }) as const),
    ...steps.filter((step) => step.kind !== "demote" || step === demotion),
  ];
}

function nextStep(node: ClusterNode): Step | undefined {
  const { isDown, isDrained, role, tasks } = node;
  if (!isDown && !isDrained) return { kind: "drain", node };
  if (!isDown && tasks > 0) return undefined;
  switch (role) {
    case "manager":
      return { kind: "demote", node };
    case "demoting":
      return undefined;
    case "worker":
      return { kind: "remove", node };
  }
}
