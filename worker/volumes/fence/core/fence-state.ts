/** Which task is under which lease. docs/design/standbys.md has the reasons. */
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { PoolAssignments } from "../../../../shared/model/standby/replication.js";

export interface Lease {
  readonly id: string;
  readonly standbyId: NodeId;
  /** `host:port` of the standby. */
  readonly address: string;
}

export interface LeasedCopy {
  /** The name that tasks mount. */
  readonly name: string;
  readonly copyId: string;
  readonly lease: Lease;
}

/** A task's use of one copy. */
export interface Binding {
  readonly copyId: string;
  /** Absent while the task runs from before the copy's first lease. */
  readonly lease?: Lease;
  /** This lease takes the place of `lease` at its first grant. */
  readonly next?: Lease;
}

export interface FencedTask {
  readonly taskId: TaskId;
  readonly macs: readonly string[];
  readonly bindings: readonly Binding[];
}

/** It is stored, because the assignments forget a lease that a recovery has ended, and its tasks. */
export interface FenceState {
  /** The last known lease of each copy. */
  readonly copies: readonly LeasedCopy[];
  readonly tasks: readonly FencedTask[];
  /** The ids of the assigned leases that cover all tasks on their copies. */
  readonly inForce: readonly string[];
}

export const NO_FENCE: FenceState = { copies: [], tasks: [], inForce: [] };

/** An assigned task that the fence concerns. */
export interface VolumeUser {
  readonly taskId: TaskId;
  readonly volumeNames: readonly string[];
  readonly macs: readonly string[];
  /** Why the fence cannot cut it off. */
  readonly refusal?: string;
}

export interface FenceInput {
  readonly nodeId: NodeId;
  readonly pool: PoolAssignments;
  readonly users: readonly VolumeUser[];
  /** False only if the task's container has certainly ended, or does not exist. */
  readonly mayRun: (taskId: TaskId) => boolean;
  /** The tasks that wait for the fence before their container starts. */
  readonly starting: ReadonlySet<TaskId>;
  /** The ids of the leases that have had a grant. */
  readonly granted: ReadonlySet<string>;
  /** Whether the host has another copy under this name now, or none. */
  readonly isReplaced: (copy: LeasedCopy) => boolean;
}

export function planFence(state: FenceState, input: FenceInput): FenceState {
  const assigned = assignedCopies(input);
  const remembered = state.copies.filter(
    (copy) =>
      !assigned.some(({ name }) => name === copy.name) &&
      !input.pool.currentCopies.includes(copy.copyId) &&
      !input.isReplaced(copy),
  );
  const copies = [...assigned, ...remembered];
  const tasks = new Map(state.tasks.map((task) => [task.taskId, task]));
  for (const { macs, refusal, taskId, volumeNames } of input.users) {
    if (refusal !== undefined) continue;
    const mounted = copies.filter(({ name }) => volumeNames.includes(name));
    const bindings = input.starting.has(taskId)
      ? mounted.map(({ copyId, lease }) => ({ copyId, lease }))
      : withCopies(tasks.get(taskId)?.bindings ?? [], mounted);
    tasks.set(taskId, { taskId, macs, bindings });
  }
  return {
    copies,
    tasks: [...tasks.values()]
      .filter(({ taskId }) => input.mayRun(taskId))
      .map((task) => ({
        ...task,
        bindings: task.bindings.flatMap((binding) => rebind(binding, copies, input) ?? []),
      }))
      .filter(({ bindings }) => bindings.length > 0),
    inForce: state.inForce.filter((id) => assigned.some(({ lease }) => lease.id === id)),
  };
}

/**
 * Adds the leases that have come into force. They stay in force, because each later task is fenced from its start.
 * @param state as the kernel has it
 * @param input must have every task that may run and mounts a leased copy
 */
export function withLeasesInForce(state: FenceState, input: FenceInput): FenceState {
  const coversAll = ({ lease, name }: LeasedCopy): boolean =>
    input.users
      .filter(({ taskId, volumeNames }) => volumeNames.includes(name) && input.mayRun(taskId))
      .every(({ taskId }) =>
        state.tasks
          .find((task) => task.taskId === taskId)
          ?.bindings.some((binding) => binding.lease?.id === lease.id),
      );
  const inForce = assignedCopies(input)
    .filter((copy) => state.inForce.includes(copy.lease.id) || coversAll(copy))
    .map(({ lease }) => lease.id);
  return { ...state, inForce };
}

/** The copies for which this node is the primary. */
export function assignedCopies({
  nodeId,
  pool,
}: Pick<FenceInput, "nodeId" | "pool">): LeasedCopy[] {
  const copies: LeasedCopy[] = [];
  for (const { address, primaryId, receiverId, volumes } of pool.replications) {
    for (const { copyId, leaseId, name } of volumes) {
      if (primaryId === nodeId && leaseId !== undefined)
        copies.push({ name, copyId, lease: { id: leaseId, standbyId: receiverId, address } });
    }
  }
  return copies;
}

function withCopies(bindings: readonly Binding[], copies: readonly LeasedCopy[]): Binding[] {
  const added = copies.filter((copy) => !bindings.some(({ copyId }) => copyId === copy.copyId));
  return [...bindings, ...added.map(({ copyId }) => ({ copyId }))];
}

/** @returns undefined if the copy needs no fence any more */
function rebind(
  binding: Binding,
  copies: readonly LeasedCopy[],
  { granted, pool }: FenceInput,
): Binding | undefined {
  const { copyId, next } = binding;
  const wanted = copies.find((copy) => copy.copyId === copyId)?.lease;
  if (wanted === undefined) return pool.currentCopies.includes(copyId) ? undefined : binding;
  const lease = next !== undefined && granted.has(next.id) ? next : binding.lease;
  if (lease?.id === wanted.id || granted.has(wanted.id)) return { copyId, lease: wanted };
  return { copyId, ...(lease && { lease }), next: wanted };
}
