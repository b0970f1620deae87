/** Settings of a service that are accepted, but can lose or split the content of its volumes. */
import { matchesNode, parseConstraints } from "../../../../shared/model/constraint.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { hasOneCopy, localVolumes } from "../../../../shared/model/local-volumes.js";
import type { Node } from "../../../../shared/model/node.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { isPlaced } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { volumePeers } from "../../../orchestration/orchestrator/core/shared-volumes.js";
import { volumePlace } from "../../../orchestration/orchestrator/core/volume-node.js";
import type { StoreView } from "../../../store/core/view.js";

/** @param view with the service as it was just created or updated */
export function volumeWarnings(view: StoreView, id: ServiceId): string[] {
  const service = view.service(id);
  const template = service && view.revision(id, service.revision)?.template;
  if (service === undefined || template === undefined) return [];
  const name = serviceName(service.frame);
  const Mounts = (template.ContainerSpec?.Mounts ?? []).filter(({ ReadOnly }) => ReadOnly !== true);
  const written = startsFirst(service) ? localVolumes({ ContainerSpec: { Mounts } }) : [];
  const apart = volumePeers(view, { service, template }).flatMap((peer) => {
    const reason = whyApart(view, service, peer.service);
    const both = [name, serviceName(peer.service.frame)].sort().join(" and ");
    if (reason === undefined) return [];
    return `${both} mount ${quoted(peer.volumes)}, but each host has its own: ${reason}.`;
  });
  if (written.length === 0) return apart;
  return [
    `${name}: with the order start-first, the old and the new task write to ${quoted(written)} at the same time, which can corrupt a database. Use stop-first for updates and rollbacks, or mount it read-only.`,
    ...apart,
  ];
}

function startsFirst({ frame }: Service): boolean {
  const orders = [frame.UpdateConfig?.Order, frame.RollbackConfig?.Order];
  return !isJob(frame) && orders.includes("start-first");
}

/** Undefined if their tasks run on one node. */
function whyApart(view: StoreView, one: Service, other: Service): string | undefined {
  const [nodes, otherNodes] = [possibleNodes(view, one), possibleNodes(view, other)];
  if (new Set([...nodes, ...otherNodes]).size <= 1) return undefined;
  if (!hasOneCopy(one) || !hasOneCopy(other))
    return "only services with one replica are placed together";
  const [places, otherPlaces] = [placesOf(view, one, nodes), placesOf(view, other, otherNodes)];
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
