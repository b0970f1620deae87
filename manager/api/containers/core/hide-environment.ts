/**
 * Hides the values of those variables that a role cannot read otherwise. A viewer sees the variables of a task's
 * spec. An operator also sees those of its image, because an operator can run any image. Only an administrator
 * sees the variables of a container that is no task.
 */
import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import type { StoreView } from "../../../store/core/view.js";
import { type Fields, fieldsOf, textOf } from "./container-request.js";

export function containerFor(role: ClientRole, container: Fields, view: StoreView): Fields {
  if (role === "admin") return container;
  const labels = fieldsOf(fieldsOf(container["Config"])["Labels"]);
  const task = view.task(textOf(labels["com.docker.swarm.task.id"]) as TaskId);
  if (task === undefined || task.status.container?.containerId !== container["Id"])
    return withHiddenValues(container, "admin");
  if (role === "operator") return container;
  const { Env } = view.revision(task.serviceId, task.revision)?.template.ContainerSpec ?? {};
  return withHiddenValues(container, "operator", Env);
}

/** `ContainerConfig` has the variables again, and the arguments of the build's last step. */
export function imageForViewer({ ContainerConfig: _, ...image }: Fields): Fields {
  return withHiddenValues(image, "operator");
}

/** @param known the variables whose values stay */
function withHiddenValues(
  inspected: Fields,
  needed: ClientRole,
  known: readonly string[] = [],
): Fields {
  const config = fieldsOf(inspected["Config"]);
  if (!Array.isArray(config["Env"])) return inspected;
  const names = new Set(known.map(withoutValue));
  const Env = config["Env"].map(textOf).map((variable) => {
    const name = withoutValue(variable);
    return name === variable || names.has(name) ? variable : `${name}needs-the-role-${needed}`;
  });
  return { ...inspected, Config: { ...config, Env } };
}

function withoutValue(variable: string): string {
  return variable.replace(/=.*/s, "=");
}
