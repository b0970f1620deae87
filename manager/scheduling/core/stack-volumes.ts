/** A stack depends on every host that has one of its single volumes or directories, so a new one joins the others. */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { hostDirectories } from "../../../shared/model/volumes/host-directories.js";
import { hasOneCopy, localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import type { NodeIndex } from "./node-index.js";

export interface KnownServices {
  readonly services: ReadonlyMap<ServiceId, Service>;
  readonly templateOf: (service: Service) => TaskSpec;
}

const NONE: ReadonlySet<NodeId> = new Set();

/** The nodes to try first for a task of the service that is not bound to a node yet. */
export function nodesOfStackVolumes(
  serviceId: ServiceId,
  index: NodeIndex,
  { services, templateOf }: KnownServices,
): ReadonlySet<NodeId> {
  const service = services.get(serviceId);
  const stack = service?.frame.Labels?.[STACK_LABEL];
  const writesToDirectory = (other: Service): boolean =>
    hostDirectories(templateOf(other)).some(({ isWritten }) => isWritten) &&
    DIRECTORIES.read(other.frame.Labels).stay === true;
  const hasSingleVolume = (other: Service): boolean =>
    (localVolumes(templateOf(other)).length > 0 || writesToDirectory(other)) && hasOneCopy(other);
  if (service === undefined || stack === undefined || !hasSingleVolume(service)) return NONE;
  const others = [...services.values()].filter(
    (other) =>
      other !== service && other.frame.Labels?.[STACK_LABEL] === stack && hasSingleVolume(other),
  );
  const nodesOf = ({ id }: Service): NodeId[] => [...index.holders(id)].map(({ node }) => node.id);
  // Services of one image with a volume each may be the members of a replicated database.
  const image = imageOf(templateOf(service));
  const ofMembers = others.filter((other) => imageOf(templateOf(other)) === image).flatMap(nodesOf);
  return new Set(others.flatMap(nodesOf).filter((id) => !ofMembers.includes(id)));
}

/** Images that were built for several services differ in their names, and have the same digest. */
export function imageOf({ ContainerSpec: { Image = "" } = {} }: TaskSpec): string {
  return Image.slice(Image.indexOf("@") + 1);
}
