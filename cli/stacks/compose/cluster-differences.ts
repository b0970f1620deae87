/** Warns of what works on one host of Compose, and would fail in a cluster without a clear cause. */
import type { Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeService } from "../schema/service.js";

export function warnOfClusterDifferences({ model, root }: Project, problems: Problems): void {
  const services = model.services ?? new Map<string, ComposeService>();
  for (const [name, service] of services) {
    const warn = (key: string, text: string): void =>
      problems.warn(positionOf(root, ["services", name, key]), `services.${name}.${key}: ${text}`);
    // Other services get another attempt if they cannot connect yet.
    const dependencies = isRestarted(name, service, services) ? [] : (service.depends_on ?? []);
    for (const [other, { condition = "service_started" }] of dependencies)
      if (condition === "service_started" && hasHealthCheck(services.get(other)))
        warn(
          "depends_on",
          `the name ${other} works only once that service is healthy, and ${name} is not restarted: add condition: service_healthy`,
        );
    if (filtersByComposeLabels(service))
      warn(
        "volumes",
        "the socket lists only this host's containers, without the labels com.docker.compose.*: filter by com.docker.stack.namespace or com.docker.swarm.service.name",
      );
  }
}

function isRestarted(
  name: string,
  { deploy, restart }: ComposeService,
  services: ReadonlyMap<string, ComposeService>,
): boolean {
  if (deploy?.restart_policy !== undefined) return deploy.restart_policy.condition !== "none";
  if (restart) return restart !== "no";
  return [...services.values()].every(
    (other) => other.depends_on?.get(name)?.condition !== "service_completed_successfully",
  );
}

function hasHealthCheck(service: ComposeService | undefined): boolean {
  const { disable, test } = service?.healthcheck ?? {};
  return test !== undefined && test[0] !== "NONE" && disable !== true;
}

function filtersByComposeLabels({ command, environment, volumes = [] }: ComposeService): boolean {
  const texts = [...(command ?? []), ...(environment?.values() ?? [])];
  return (
    volumes.some(({ source }) => source?.endsWith("/docker.sock")) &&
    texts.some((text) => text?.includes("com.docker.compose."))
  );
}
