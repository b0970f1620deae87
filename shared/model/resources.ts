/** Amounts of CPU, memory and processes: node capacities and task reservations. */
import type { TaskSpec } from "../docker-api/task-spec.js";
import type { Node } from "./node.js";
import { isPlaced, type Task } from "./task.js";
import { isTerminal } from "./task-state.js";

export const NANO_CPUS_PER_CPU = 1e9;

export interface Resources {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /**
   * Processes and threads. Docker has no reservation for them, so a task's limit counts as its
   * reservation.
   */
  readonly pids: number;
}

export const NO_RESOURCES: Resources = { nanoCpus: 0, memoryBytes: 0, pids: 0 };

export function nodeCapacity(node: Node): Resources {
  const resources = node.description?.Resources;
  return {
    nanoCpus: resources?.NanoCPUs ?? 0,
    memoryBytes: resources?.MemoryBytes ?? 0,
    // Hosts that do not report a limit count as unlimited.
    pids: resources?.Pids ?? Number.MAX_SAFE_INTEGER,
  };
}

/** What new tasks may reserve: the capacity without the memory that the host keeps for itself. */
export function offeredResources(node: Node): Resources {
  const capacity = nodeCapacity(node);
  const offeredBytes = node.description?.Protection?.OfferedBytes;
  return offeredBytes === undefined ? capacity : { ...capacity, memoryBytes: offeredBytes };
}

export function reservationOf(template: TaskSpec): Resources {
  const reserved = template.Resources?.Reservations;
  return {
    nanoCpus: reserved?.NanoCPUs ?? 0,
    memoryBytes: reserved?.MemoryBytes ?? 0,
    pids: template.Resources?.Limits?.Pids ?? 0,
  };
}

export function addResources(a: Resources, b: Resources): Resources {
  return {
    nanoCpus: a.nanoCpus + b.nanoCpus,
    memoryBytes: a.memoryBytes + b.memoryBytes,
    pids: a.pids + b.pids,
  };
}

export function subtractResources(a: Resources, b: Resources): Resources {
  return {
    nanoCpus: a.nanoCpus - b.nanoCpus,
    memoryBytes: a.memoryBytes - b.memoryBytes,
    pids: a.pids - b.pids,
  };
}

export function fits(required: Resources, available: Resources): boolean {
  return (
    required.nanoCpus <= available.nanoCpus &&
    required.memoryBytes <= available.memoryBytes &&
    required.pids <= available.pids
  );
}

/**
 * A task holds its reservation from its assignment until an agent reports its end, because a
 * partitioned host may still be running it.
 */
export function holdsResources(task: Task): boolean {
  return isPlaced(task) && !isTerminal(task.status.state);
}
