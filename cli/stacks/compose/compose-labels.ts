/**
 * Programs with Docker's socket find the containers of their project by two labels of Compose. `docker compose`
 * itself does not take such containers for its own, because it also asks for `com.docker.compose.config-hash`.
 */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { serviceName } from "../../../shared/model/service.js";
import { shortName } from "../../../shared/model/stack.js";
import type { Project } from "../project.js";
import { filtersByComposeLabels, mountsDockerSocket } from "./cluster-differences.js";

const PROJECT_LABEL = "com.docker.compose.project";
const SERVICE_LABEL = "com.docker.compose.service";

/** A deployed service neither gains nor loses the labels, because that would replace its tasks. */
export function withComposeLabels(
  spec: ServiceSpec,
  { model, name }: Project,
  existing: readonly Service[],
): ServiceSpec {
  const deployed = existing.find(({ Spec }) => Spec.Name === spec.Name)?.Spec;
  const { TaskTemplate: task = {} } = spec;
  const own = { [PROJECT_LABEL]: name, [SERVICE_LABEL]: shortName(name, serviceName(spec)) };
  const isLabelled =
    deployed === undefined
      ? [...(model.services?.values() ?? [])].some(mountsDockerSocket)
      : Object.entries(own).every(([key, value]) => labelsOf(deployed)[key] === value);
  if (!isLabelled) return spec;
  const ContainerSpec = { ...task.ContainerSpec, Labels: { ...own, ...labelsOf(spec) } };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec } };
}

export function missingLabelWarnings(
  specs: readonly ServiceSpec[],
  { model, name }: Project,
): string[] {
  if (![...(model.services?.values() ?? [])].some(filtersByComposeLabels)) return [];
  const names = specs
    .filter((spec) => labelsOf(spec)[PROJECT_LABEL] === undefined)
    .map((spec) => shortName(name, serviceName(spec)));
  if (names.length === 0) return [];
  return [
    `${names.join(", ")}: deployed services do not get ${PROJECT_LABEL} and ${SERVICE_LABEL} by themselves; write both under \`labels\``,
  ];
}

function labelsOf({ TaskTemplate }: ServiceSpec): Readonly<Record<string, string>> {
  return TaskTemplate?.ContainerSpec?.Labels ?? {};
}
