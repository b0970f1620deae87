/**
 * Expands the placeholders of a spec for an imaginary task, as SwarmKit does: a template that fails
 * would be rejected by every node again and again.
 */
import type { ContainerSpec } from "../../../../shared/docker-api/container-spec.js";
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import {
  fillEnvironment,
  fillPlaceholders,
  placeholderValues,
} from "../../../../shared/template/core/placeholders.js";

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
  const { Env: env = [], ...container } = spec.TaskTemplate?.ContainerSpec ?? {};
  try {
    for (const entry of env) fillEnvironment(entry, values);
    for (const text of templatesOf(container)) fillPlaceholders(text, values);
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    throw new InvalidArgumentError(`ContainerSpec: ${cause.message}`, { cause });
  }
}

/** All texts that are expanded, except for the environment. */
function templatesOf({ Hostname = "", Mounts = [] }: ContainerSpec): readonly string[] {
  const ofMounts = Mounts.flatMap(({ Source = "", Target = "", VolumeOptions: volume = {} }) => [
    Source,
    Target,
    ...Object.values(volume.Labels ?? {}),
    ...Object.values(volume.DriverConfig?.Options ?? {}),
  ]);
  return [Hostname, ...ofMounts];
}
