/** Applies the variables that a task has beyond those of its service. */
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import type { Task } from "../../../shared/model/task.js";

/** The task's variables come last, and so take precedence. */
export function withTaskEnvironment(ofService: TaskTemplate, { environment }: Task): TaskTemplate {
  if (environment === undefined) return ofService;
  const { template } = ofService;
  const env = [...(template.ContainerSpec?.Env ?? []), ...environment];
  return {
    ...ofService,
    template: { ...template, ContainerSpec: { ...template.ContainerSpec, Env: env } },
  };
}
