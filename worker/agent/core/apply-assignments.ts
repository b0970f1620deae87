/**
 * The assignments of this node, and how a message from a manager changes them. Messages with a
 * lower fence are rejected as a whole; a missed increment is a gap and requires a complete set.
 */
import type {
  AssignmentSet,
  TaskDependencies,
  TaskTemplate,
} from "../../../shared/model/assignment.js";
import { compareFences, type Fence, LOWEST_FENCE } from "../../../shared/model/fence.js";
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import { authsFor } from "../../../shared/model/registry-credential.js";
import { registryOfImage } from "../../../shared/model/registry-host.js";
import type { PoolAssignments } from "../../../shared/model/standby/replication.js";
import type { Task } from "../../../shared/model/task.js";
import {
  addDependencies,
  dependenciesOf,
  isIncomplete,
  type KnownDependencies,
  NO_DEPENDENCIES,
  onlyDependencies,
} from "./known-dependencies.js";

export interface Assignment {
  readonly task: Task;
  /** Absent if even a complete set lacked it: such a task can be stopped, but not started. */
  readonly template: TaskTemplate | undefined;
  /** Credentials to try for the pull of the image. Kept in memory only. */
  readonly registryAuths?: readonly string[];
  /**
   * The task's secrets and configs. They are absent if it needs none or should not run, and before
   * the complete set has arrived.
   */
  readonly dependencies?: TaskDependencies;
}

export interface Assignments {
  /** The highest fence seen so far. */
  readonly fence: Fence;
  /** Sequence number of the last set applied in this session; 0 before the complete set. */
  readonly sequence: number;
  readonly tasks: ReadonlyMap<TaskId, Assignment>;
  /** The templates that this session has received, by `templateKey`. Each is sent only once. */
  readonly templates: ReadonlyMap<string, TaskTemplate>;
  /** The secrets and configs of `tasks`, and those that have arrived for the next set. */
  readonly dependencies: KnownDependencies;
  readonly pool?: PoolAssignments;
}

export const NO_ASSIGNMENTS: Assignments = {
  fence: LOWEST_FENCE,
  sequence: 0,
  tasks: new Map(),
  templates: new Map(),
  dependencies: NO_DEPENDENCIES,
};

export type ApplyResult =
  | {
      readonly kind: "applied";
      readonly assignments: Assignments;
      /** Tasks that are new or have another desired state. */
      readonly changed: readonly TaskId[];
      readonly removed: readonly TaskId[];
    }
  /** Sent by a manager whose fence is lower than one seen before. */
  | { readonly kind: "outdated"; readonly fence: Fence }
  /** A message was missed: a complete set is required. */
  | { readonly kind: "gap"; readonly reason: string };

/**
 * Number of unused templates to keep, so that a service scaled to zero and back needs no resend. A
 * template dropped beyond this limit is fetched with a complete set.
 */
export const MAX_UNUSED_TEMPLATES = 1000;

export function templateKey(serviceId: ServiceId, revision: number): string {
  return `${serviceId}/${revision}`;
}

/** Each session restarts the numbering of its sets. */
export function beginSession(known: Assignments): Assignments {
  return { ...known, sequence: 0 };
}

/**
 * Records the fence of a message that carries no assignments.
 * @returns undefined if the fence is outdated.
 */
export function raiseFence(known: Assignments, fence: Fence): Assignments | undefined {
  const order = compareFences(fence, known.fence);
  if (order < 0) return undefined;
  return order === 0 ? known : { ...known, fence };
}

export function applyAssignments(known: Assignments, set: AssignmentSet): ApplyResult {
  const raised = raiseFence(known, set.fence);
  if (raised === undefined) return { kind: "outdated", fence: known.fence };
  const missed = set.kind === "incremental" ? gapBefore(known, set) : undefined;
  if (missed !== undefined) return { kind: "gap", reason: missed };

  const templates = withTemplates(known.templates, set.templates);
  const received = addDependencies(known.dependencies, set);
  const tasks = new Map(set.kind === "complete" ? [] : known.tasks);
  for (const sent of set.tasks) {
    const kept = set.draining?.includes(sent.id) ? known.tasks.get(sent.id) : undefined;
    const task = kept === undefined ? sent : { ...sent, desired: kept.task.desired };
    const key = templateKey(task.serviceId, task.revision);
    const template = templates.get(key) ?? known.tasks.get(task.id)?.template;
    if (template === undefined && set.kind === "incremental") {
      return { kind: "gap", reason: `task ${task.id} was received without its template ${key}` };
    }
    const dependencies = dependenciesOf(task, template, received);
    if (set.kind === "incremental" && isIncomplete(task, template, dependencies)) {
      return { kind: "gap", reason: `task ${task.id} was received without its secrets or configs` };
    }
    tasks.set(task.id, { task, template, ...(dependencies && { dependencies }) });
  }
  for (const taskId of set.removed) tasks.delete(taskId);
  const candidates = set.kind === "complete" ? [...known.tasks.keys()] : set.removed;

  return {
    kind: "applied",
    assignments: {
      fence: raised.fence,
      sequence: set.sequence,
      tasks,
      templates: withoutExcessTemplates(templates, tasks),
      dependencies: onlyDependencies([...tasks.values()].map(({ dependencies }) => dependencies)),
      ...(set.pool && { pool: set.pool }),
    },
    changed: set.tasks.map((task) => task.id).filter((taskId) => tasks.has(taskId)),
    removed: candidates.filter((taskId) => known.tasks.has(taskId) && !tasks.has(taskId)),
  };
}

function gapBefore(known: Assignments, set: AssignmentSet): string | undefined {
  if (known.sequence === 0) return "received an increment before the complete set";
  const expected = known.sequence + 1;
  if (set.sequence === expected) return undefined;
  return `received increment ${set.sequence}, expected ${expected}`;
}

function withTemplates(
  known: ReadonlyMap<string, TaskTemplate>,
  added: readonly TaskTemplate[],
): ReadonlyMap<string, TaskTemplate> {
  if (added.length === 0) return known;
  const templates = new Map(known);
  for (const template of added) {
    const key = templateKey(template.serviceId, template.revision);
    // Deleted first, so that the map's order is that of the last receipt.
    templates.delete(key);
    templates.set(key, template);
  }
  return templates;
}

function withoutExcessTemplates(
  templates: ReadonlyMap<string, TaskTemplate>,
  tasks: ReadonlyMap<TaskId, Assignment>,
): ReadonlyMap<string, TaskTemplate> {
  if (templates.size <= MAX_UNUSED_TEMPLATES) return templates;
  const used = new Set<string>();
  for (const { task } of tasks.values()) used.add(templateKey(task.serviceId, task.revision));
  const spare = [...templates.keys()].filter((key) => !used.has(key));
  const dropped = new Set(spare.slice(0, Math.max(0, spare.length - MAX_UNUSED_TEMPLATES)));
  if (dropped.size === 0) return templates;
  return new Map([...templates].filter(([key]) => !dropped.has(key)));
}

/** Selects the registry credentials of a task from those that arrived with its assignment. */
export function withRegistryAuths(
  assignment: Assignment,
  { registryCredentials = [] }: Pick<AssignmentSet, "registryCredentials">,
): Assignment {
  if (registryCredentials.length === 0) return assignment;
  const { task, template } = assignment;
  const registry = registryOfImage(template?.template.ContainerSpec?.Image ?? "");
  const own = registryCredentials.filter(({ id }) => id === task.serviceId || id === registry);
  const registryAuths = authsFor(registry, own);
  return registryAuths.length === 0 ? assignment : { ...assignment, registryAuths };
}
