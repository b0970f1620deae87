/**
 * Hides the values of those variables that a role cannot read otherwise. A viewer sees the variables of a task's
 * spec. An operator also sees those of its image, because an operator can run any image. Only an administrator
 * sees the variables of a container that is no task. No role sees a variable that has the value of a secret.
 */
import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { SECRET_VARIABLES_LABEL } from "../../../../shared/template/core/secret-variables.js";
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

/** Whether an inspection may have variables with secrets. It is cheaper than parsing the response. */
export function mayHaveSecrets(response: { includes(text: string): boolean }): boolean {
  return response.includes(SECRET_VARIABLES_LABEL);
}

/** An image that was committed from a task's container has its label too. */
export function withoutSecrets(inspected: Fields): Fields {
  const configs = ["Config", "ContainerConfig"].filter((field) => field in inspected);
  const shown = configs.map((field) => [field, withoutSecretValues(inspected[field])] as const);
  return { ...inspected, ...Object.fromEntries(shown) };
}

function withoutSecretValues(config: unknown): unknown {
  const { Env, Labels } = fieldsOf(config);
  const label = fieldsOf(Labels)[SECRET_VARIABLES_LABEL];
  if (label === undefined || !Array.isArray(Env)) return config;
  const hidden = new Set(
    textOf(label)
      .split("=")
      .map((name) => `${name}=`),
  );
  const shown = Env.map(textOf).map((variable) =>
    hidden.has(withoutValue(variable)) ? `${withoutValue(variable)}(secret)` : variable,
  );
  return { ...fieldsOf(config), Env: shown };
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
