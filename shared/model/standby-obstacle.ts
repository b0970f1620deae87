/** What in the spec of a service rules out a standby of one of its volumes, in any cluster. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { replicatedKey } from "./replicated-volumes.js";
import { isRouted } from "./route.js";
import { isGlobal, serviceName } from "./service.js";
import { whyUnfenceable } from "./standby/unfenceable.js";
import {
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesAreReplicated,
  volumesStay,
} from "./volumes/local-volumes.js";
import { sharedVolumes } from "./volumes/shared-volumes.js";

export interface MountingService {
  readonly frame: ServiceFrame;
  readonly template: TaskSpec;
}

/**
 * @param source the name of the volume as the service mounts it
 * @returns a clause that follows "because"
 */
export function standbyObstacle(service: MountingService, source: string): string | undefined {
  return whyNoStandbyIsNeeded(service, source) ?? whyNoStandbyCanStart(service, source);
}

/** The data of such a volume is not on one host alone, or is not meant to last. */
export function whyNoStandbyIsNeeded(
  { frame, template }: MountingService,
  source: string,
): string | undefined {
  if (sharedVolumes(template).includes(source))
    return "it is shared storage, which is not lost with a host";
  if (!localVolumes(template).includes(source))
    return "it is not a named volume that the engine keeps on the host's disk";
  if (volumesAreReplicated(frame.Labels) || replicatedKey({ frame }, source) !== undefined)
    return `the tasks of ${serviceName(frame)} replicate their data themselves`;
  return undefined;
}

function whyNoStandbyCanStart(
  { frame, template }: MountingService,
  source: string,
): string | undefined {
  const name = serviceName(frame);
  const mounts = (template.ContainerSpec?.Mounts ?? []).filter(({ Source }) => Source === source);
  const options = mounts.flatMap(({ VolumeOptions }) =>
    Object.keys(VolumeOptions?.DriverConfig?.Options ?? {}),
  );
  if (options.length > 0) return "it has driver options, which a copy on another host would lack";
  if (isGlobal({ frame }))
    return `${name} is a global service, whose tasks never change their host`;
  if (source.includes(".Node.")) return "its name depends on the host";
  if (!volumesStay(frame.Labels))
    return `${name} has the label ${VOLUMES_STAY_LABEL}=false, and starts on any host without its data`;
  const unfenceable = whyUnfenceable(template, isOnIngress(frame) ? "attached" : "detached");
  return unfenceable && `of service ${name}: ${unfenceable}`;
}

/** A routed service without another network of the cluster joins the ingress network. */
function isOnIngress(frame: ServiceFrame): boolean {
  const ports = frame.EndpointSpec?.Ports ?? [];
  return isRouted(frame) || ports.some(({ PublishMode }) => PublishMode !== "host");
}
