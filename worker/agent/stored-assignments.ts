/** Converts assignments to and from their stored form, which holds each template in use once. */
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Task } from "../../shared/model/task.js";
import type { StoredAssignments } from "./agent-storage.js";
import {
  type Assignment,
  type Assignments,
  NO_ASSIGNMENTS,
  templateKey,
} from "./core/apply-assignments.js";

export function toStoredAssignments(
  assignments: Assignments,
  managers: readonly string[],
): StoredAssignments {
  const tasks: Task[] = [];
  // A revision has several templates if the labels of its service have changed. The last one is restored.
  const templates = new Set<TaskTemplate>();
  for (const { task, template } of assignments.tasks.values()) {
    tasks.push(task);
    if (template !== undefined) templates.add(template);
  }
  const { fence, pool } = assignments;
  return { fence, managers, tasks, templates: [...templates], ...(pool && { pool }) };
}

/** The result has the lowest fence and no session state. */
export function restoreAssignments(
  tasks: readonly Task[],
  templates: readonly TaskTemplate[],
): Assignments {
  const byKey = new Map(
    templates.map((template) => [templateKey(template.serviceId, template.revision), template]),
  );
  const restored = new Map<TaskId, Assignment>();
  for (const task of tasks) {
    const template = byKey.get(templateKey(task.serviceId, task.revision));
    restored.set(task.id, { task, template });
  }
  return { ...NO_ASSIGNMENTS, tasks: restored, templates: byKey };
}
