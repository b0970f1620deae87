/**
 * Expands the placeholders of a spec for an imaginary task, as SwarmKit does: a template that fails
 * would be rejected by every node again and again.
 */
import type { ContainerSpec } from "../../../../../shared/docker-api/container-spec.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import { CONTAINER } from "../../../../../shared/settings/core/compose-keys.js";
import {
  fillEnvironment,
  fillPlaceholders,
  type PlaceholderValues,
  sampleValues,
} from "../../../../../shared/template/core/placeholders.js";

/** @throws InvalidArgumentError */
export function checkPlaceholders(spec: ServiceSpec): void {
  const container = spec.TaskTemplate?.ContainerSpec ?? {};
  const { Env = [], Hostname = "", Mounts = [] } = container;
  const values = withTargetsOf(container, sampleValues(spec));
  checkEach("Env", Env, (entry) => fillEnvironment(entry, values));
  checkEach("Hostname", [Hostname], (text) => fillPlaceholders(text, values));
  checkEach("Mounts", Mounts.flatMap(templatesOf), (text) => fillPlaceholders(text, values));
}

/** A variable can read only the secrets of its service, because a node receives no others. */
function withTargetsOf(
  { Secrets = [] }: ContainerSpec,
  values: PlaceholderValues,
): PlaceholderValues {
  const targets = Secrets.map(({ File }) => File?.Name);
  const readSecret = (target: unknown): string => {
    if (targets.some((known) => known === target)) return values.readSecret?.(target) ?? "";
    const remedy =
      targets.length === 0 ? "add it to the service's secrets" : `it has ${targets.join(", ")}`;
    throw new InvalidArgumentError(
      `the service has no secret with the target ${JSON.stringify(target)}: ${remedy}`,
    );
  };
  return { ...values, readSecret };
}

function checkEach(
  field: keyof ContainerSpec,
  texts: readonly string[],
  fill: (text: string) => unknown,
): void {
  try {
    for (const text of texts) fill(text);
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw new InvalidFieldError(`${CONTAINER}.${field}`, `ContainerSpec: ${error.message}`);
  }
}

function templatesOf({ Source = "", Target = "", VolumeOptions: volume = {} }: Mount): string[] {
  return [
    Source,
    Target,
    ...Object.values(volume.Labels ?? {}),
    ...Object.values(volume.DriverConfig?.Options ?? {}),
  ];
}
