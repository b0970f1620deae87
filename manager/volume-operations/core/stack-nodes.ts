/** A stack depends on every host that has one of its single volumes, so a restored volume joins the others, as a new one does. */
import type { NodeId } from "../../../shared/model/ids.js";
import { hasOneCopy } from "../../../shared/model/local-volumes.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import type { Volume } from "../../../shared/records/volume.js";
import { imageOf } from "../../orchestration/scheduler/core/stack-volumes.js";
import type { StoreView } from "../../store/core/view.js";
import { allVolumes, operationOf, volumesNamed } from "../../volumes/core/read-volumes.js";
import { usersOf } from "../../volumes/core/volume-users.js";
import { homeOf, volumeOf } from "./copies.js";

/** The nodes that have the other single volumes of the group's stack, or are getting them from a restore. */
export function nodesOfStack(view: StoreView, keys: readonly string[]): ReadonlySet<NodeId> {
  const group = keys.map((key) => volumeOf(view, key));
  const stacks = new Set(group.flatMap((volume) => stackOf(view, volume) ?? []));
  if (stacks.size === 0) return new Set();
  const images = new Set(group.flatMap((volume) => imagesOf(view, volume)));
  const nodes = new Set<NodeId>();
  const ofMembers = new Set<NodeId>();
  for (const other of allVolumes(view)) {
    if (keys.includes(other.key) || !stacks.has(stackOf(view, other) ?? "")) continue;
    const nodeId = nodeOf(view, other);
    if (nodeId === undefined) continue;
    // Services of one image with a volume each may be the members of a replicated database.
    const isMember = imagesOf(view, other).some((image) => images.has(image));
    (isMember ? ofMembers : nodes).add(nodeId);
  }
  return new Set([...nodes].filter((nodeId) => !ofMembers.has(nodeId)));
}

/** Undefined for the volumes of replicas. Of a volume that only the repository knows, there is nothing but its name. */
function stackOf(view: StoreView, volume: Volume): string | undefined {
  const services = usersOf(view, volume).map(({ service }) => service);
  if (volumesNamed(view, volume.name).length > 1 || !services.every(hasOneCopy)) return undefined;
  if (services[0] !== undefined) return services[0].frame.Labels?.[STACK_LABEL];
  const isUnknown = volume.slots.length === 0;
  const prefix = isUnknown ? /^[^_]+(?=_)/.exec(volume.name)?.[0] : undefined;
  return volume.options.labels[STACK_LABEL] ?? prefix;
}

function imagesOf(view: StoreView, volume: Volume): string[] {
  return usersOf(view, volume).map(({ service }) =>
    imageOf(view.revision(service.id, service.revision)?.template ?? {}),
  );
}

function nodeOf(view: StoreView, volume: Volume): NodeId | undefined {
  const running = operationOf(view, volume.key);
  return running?.operation === "restore" ? running.nodeId : homeOf(view, volume)?.id;
}
