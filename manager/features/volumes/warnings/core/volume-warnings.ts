/** Settings of a service that are accepted, but can lose or split the content of its volumes. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import { canarySettings } from "../../../../../shared/model/canary.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { isPlaced } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import {
  hasOneCopy,
  localVolumes,
  VOLUMES_STAY_LABEL,
  volumesAreReplicated,
  writableVolumes,
} from "../../../../../shared/model/volumes/local-volumes.js";
import { knowsItsSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import { volumePeers } from "../../../../scheduling/volumes/core/placement/volume-peers.js";
import { volumePlace } from "../../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../../store/core/view.js";
import { describeTwoWriters, startsFirst } from "./start-first.js";

/** @param view with the service as it was just created or updated */
export function volumeWarnings(view: StoreView, id: ServiceId): string[] {
  const service = view.service(id);
  const template = service && view.revision(id, service.revision)?.template;
  if (service === undefined || template === undefined) return [];
  const name = serviceName(service.frame);
  const written = startsFirst(service) ? writableVolumes(template) : [];
  const apart = volumePeers(view, { service, template }).flatMap((peer) => {
    const reason = whyApart(view, service, peer.service);
    const both = [name, serviceName(peer.service.frame)].sort().join(" and ");
    if (reason === undefined) return [];
    return `${both} mount ${quoted(peer.volumes)}, but each host has its own: ${reason}.`;
  });
  const own = [
    ...(written.length === 0 ? [] : [describeTwoWriters(quoted(written))]),
    ...(apart.length === 0 ? replicaWarnings(view, service, template) : []),
    ...canaryWarnings(service, template),
  ];
  return [...own.map((text) => `${name}: ${text}`), ...apart];
}

function replicaWarnings(view: StoreView, service: Service, template: TaskSpec): string[] {
  const { Labels, Mode } = service.frame;
  const names = localVolumes(template).filter(
    (name) => !name.includes("{{") && !replicatedKey(service, name),
  );
  if (names.length === 0 || (Mode?.Replicated?.Replicas ?? 0) <= 1) return [];
  const isMeant =
    volumesAreReplicated(Labels) ||
    Labels?.[VOLUMES_STAY_LABEL] !== undefined ||
    knowsItsSlot(template);
  if (isMeant || possibleNodes(view, service).length <= 1) return [];
  return [
    `replicas on different hosts do not share ${quoted(names)}: each host has its own. Use one replica, one host or shared storage. If this is meant, give the service the label ${VOLUMES_STAY_LABEL}=true.`,
  ];
}

/** A canary has a slot of its own, and its promotion removes another. */
function canaryWarnings({ frame }: Service, template: TaskSpec): string[] {
  const saved = [...new Set(localVolumes(template))].filter((name) =>
    backupSettingsOf(frame.Labels).has(name),
  );
  if (saved.length === 0 || canarySettings(frame).count === 0) return [];
  return [
    `a promoted canary may start without the content of ${quoted(saved)}, which stays on its host. If the content matters, update without canaries.`,
  ];
}

/** Undefined if their tasks run on one node. */
function whyApart(view: StoreView, service: Service, other: Service): string | undefined {
  const nodes = possibleNodes(view, service);
  const otherNodes = possibleNodes(view, other);
  if (new Set([...nodes, ...otherNodes]).size <= 1) return undefined;
  if (!hasOneCopy(service) || !hasOneCopy(other))
    return "only services with one replica are placed together";
  const places = placesOf(view, service, nodes);
  const otherPlaces = placesOf(view, other, otherNodes);
  if (places.some((node) => otherPlaces.includes(node))) return undefined;
  return nodes.some((node) => otherNodes.includes(node))
    ? "give them the same constraints, and keep one copy of the volume"
    : "their constraints allow no common node";
}

function possibleNodes(view: StoreView, { id, revision }: Service): readonly Node[] {
  const given = view.revision(id, revision)?.template.Placement?.Constraints ?? [];
  const constraints = parseConstraints(given);
  return view.nodes().filter((node) => matchesNode(constraints, node));
}

/** The node that the service is bound to, or is about to be; otherwise all possible ones. */
function placesOf(view: StoreView, service: Service, possible: readonly Node[]): readonly Node[] {
  const placed = view
    .tasksOfSlot(service.id, 1)
    .find((task) => isPlaced(task) && shouldRun(task.desired));
  const id = placed?.nodeId ?? volumePlace(view, service, 1, service.revision).nodeId;
  return id === undefined ? possible : view.nodes().filter((node) => node.id === id);
}

function quoted(names: readonly string[]): string {
  return `volume${names.length === 1 ? "" : "s"} ${names.map((name) => `"${name}"`).join(", ")}`;
}
