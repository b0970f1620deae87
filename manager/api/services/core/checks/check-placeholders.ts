/**
 * Expands the placeholders of a spec for an imaginary task, as SwarmKit does: a template that fails
 * would be rejected by every node again and again.
 */
import type { ContainerSpec } from "../../../../../shared/docker-api/container-spec.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import type { NodeId, ServiceId, TaskId } from "../../../../../shared/model/ids.js";
import { CONTAINER } from "../../../../../shared/settings/core/compose-keys.js";
import {
  fillEnvironment,
  fillPlaceholders,
  placeholderValues,
} from "../../../../../shared/template/core/placeholders.js";

/** Sample ids are as long as real ones, because templates may take parts of them. */
const ID = "0".repeat(25);
const HOSTNAME = "h".repeat(63);
const PLATFORM = { OS: "linux", Architecture: "x86_64" };

/** @throws InvalidArgumentError */
export function checkPlaceholders(spec: ServiceSpec): void {
  const { Name: serviceName = "", Labels: serviceLabels = {}, Mode: mode = {} } = spec;
  const isGlobal = mode.Global !== undefined || mode.GlobalJob !== undefined;
  const values = placeholderValues(
    {
      taskId: ID as TaskId,
      serviceId: ID as ServiceId,
      slot: isGlobal ? 0 : 1,
      template: { serviceName, serviceLabels },
    },
    { nodeId: ID as NodeId, hostname: HOSTNAME },
    PLATFORM,
  );
  const { Env = [], Hostname = "", Mounts = [] } = spec.TaskTemplate?.ContainerSpec ?? {};
  checkEach("Env", Env, (entry) => fillEnvironment(entry, values));
  checkEach("Hostname", [Hostname], (text) => fillPlaceholders(text, values));
  checkEach("Mounts", Mounts.flatMap(templatesOf), (text) => fillPlaceholders(text, values));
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
