/** Warns of what works on one host of Compose, and would fail in a cluster without a clear cause. */
import { NS_PER_MS } from "../../../shared/core/time.js";
import { REACHABLE_WAIT_MS } from "../../../shared/rollout/core/dependency.js";
import { parseDuration } from "../../flags/amounts.js";
import type { Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeService } from "../schema/service.js";

export function warnOfClusterDifferences(project: Project, problems: Problems): void {
  const { model, root } = project;
  const services = model.services ?? new Map<string, ComposeService>();
  for (const [name, service] of services) {
    const warn = (key: string, text: string): void =>
      problems.warn(positionOf(root, ["services", name, key]), `services.${name}.${key}: ${text}`);
    for (const [other, { condition = "service_started" }] of service.depends_on ?? [])
      if (condition === "service_started" && isCheckedLate(services.get(other)))
        warn(
          "depends_on",
          `the name ${other} works only after that service's first health check, which comes after ${name} has started: add condition: service_healthy`,
        );
    for (const [key, texts] of Object.entries(textsOf(service)))
      for (const [container, other] of containersIn(texts, project))
        warn(key, `the name ${container} exists only in Compose: write ${other}`);
    if (filtersByComposeLabels(service))
      warn(
        "volumes",
        `the socket lists only the containers of one host: give ${name} and the services that it looks for the same constraint`,
      );
  }
}

export function mountsDockerSocket({ volumes = [] }: ComposeService): boolean {
  return volumes.some(({ source }) => source?.endsWith("/docker.sock"));
}

export function filtersByComposeLabels(service: ComposeService): boolean {
  const texts = Object.values(textsOf(service)).flat();
  return mountsDockerSocket(service) && texts.some((text) => text.includes("com.docker.compose."));
}

/** During a start period, Docker checks every few seconds. */
function isCheckedLate(service: ComposeService | undefined): boolean {
  const { disable, interval, start_period: startPeriod, test } = service?.healthcheck ?? {};
  if (disable === true || test?.[0] === "NONE" || startPeriod !== undefined) return false;
  return interval !== undefined && parseDuration(interval) / NS_PER_MS > REACHABLE_WAIT_MS;
}

function textsOf({ command, entrypoint, environment }: ComposeService): Record<string, string[]> {
  return {
    command: [...(command ?? [])],
    entrypoint: [...(entrypoint ?? [])],
    environment: [...(environment?.values() ?? [])].filter((value) => value !== null),
  };
}

/** Finds the names that Compose gives to containers, and the service of each. */
function containersIn(texts: readonly string[], { model, name }: Project): [string, string][] {
  const words = new Set(texts.flatMap((text) => text.split(/[^\w-]+/)));
  return [...(model.services ?? [])]
    .filter(([, service]) => service.container_name === undefined)
    .map(([key]): [string, string] => [`${name}-${key}-1`, key])
    .filter(([container]) => words.has(container));
}
