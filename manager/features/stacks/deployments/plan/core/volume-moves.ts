/** Finds the volumes that must follow their services to another node, and lets a dry run see them there. */
import type { VolumeMove } from "../../../../../../shared/docker-api/stack-plan.js";
import { ClusterError } from "../../../../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../../../../shared/model/constraint.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { minimumViolations } from "../../../../../orchestration/orchestrator/core/availability.js";
import { volumesOfSlot } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { volumePlace } from "../../../../../scheduling/volumes/core/volume-node.js";
import { tasksOn } from "../../../../../scheduling/volumes/core/volume-stops.js";
import type { Change } from "../../../../../store/core/change.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord } from "../../../../../store/records/core/read-records.js";
import { homeOf, slotsOf, volumeOf } from "../../../../volumes/operations/core/copies.js";
import { chooseTarget } from "../../../../volumes/operations/core/nodes/choose-node.js";
import { membersOf } from "../../../../volumes/operations/core/request.js";
import { withRestOfGroup } from "../../../../volumes/operations/core/steps/sources.js";

export interface ExcludedVolume {
  readonly volume: Volume;
  readonly home: Node;
  /** The active nodes that the service's constraints allow. */
  readonly allowed: readonly Node[];
}

/**
 * Finds a volume that ties a slot of the service to a node which its constraints exclude.
 * @param view with the new specs
 * @returns undefined also if several replicas have such volumes, because they would all have to stop at once
 */
export function excludedVolume(view: StoreView, service: Service): ExcludedVolume | undefined {
  const { id, revision } = service;
  const { Placement } = view.revision(id, revision)?.template ?? {};
  const constraints = parseConstraints(Placement?.Constraints ?? []);
  const allowed = view
    .nodes()
    .filter((node) => nodeAvailability(node) === "active" && matchesNode(constraints, node));
  const tasks = view
    .tasksOfService(id)
    .filter(({ desired, slot }) => desired !== "remove" && slot > 0);
  const excluded: ExcludedVolume[] = [];
  for (const slot of new Set(tasks.map((task) => task.slot))) {
    const { nodeId } = volumePlace(view, service, slot, revision);
    const home = nodeId && view.node(nodeId);
    if (home === undefined || matchesNode(constraints, home)) continue;
    const volume = volumesOfSlot(view, service, slot, revision).find(
      (candidate) => homeOf(view, candidate)?.id === home.id,
    );
    if (volume !== undefined) excluded.push({ volume, home, allowed });
  }
  return excluded.length === 1 && allowed.length > 0 ? excluded[0] : undefined;
}

/**
 * @param view with the new specs
 * @throws FailedPreconditionError the move could not work
 */
export function planVolumeMove(
  view: StoreView,
  { allowed, home, volume }: ExcludedVolume,
): VolumeMove {
  const keys = membersOf(view, { operation: "move", volumes: [volume.key] });
  const intent = {
    operation: "move" as const,
    by: "user" as const,
    named: [volume.key],
    volumes: keys,
  };
  // The standby has the content already.
  const standbys = allowed.filter(({ id }) => id === volume.standby?.node?.id);
  const nodeId =
    chooseAmong(standbys, (nodes) => chooseTarget(view, intent, nodes)) ??
    chooseTarget(view, intent, allowed);
  withRestOfGroup(view, { ...intent, nodeId }, []);
  const [violation] = minimumViolations(view, tasksOn(view, keys));
  if (violation !== undefined) fail(`its tasks cannot be stopped: ${violation}`);
  const users = slotsOf(
    view,
    keys.map((key) => volumeOf(view, key)),
  );
  return {
    Volumes: keys,
    Services: [...new Set(users.map(({ service }) => serviceName(service.frame)))],
    From: nodeHostname(home),
    To: nodeHostname(view.node(nodeId) ?? fail("the node was removed")),
    ToNodeID: nodeId,
  };
}

/** @returns undefined if none of the nodes fits */
function chooseAmong(
  nodes: readonly Node[],
  choose: (nodes: readonly Node[]) => NodeId,
): NodeId | undefined {
  try {
    return choose(nodes);
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}

/** Changes the records and the reports of a dry run's state as the move would. */
export function simulateMove(
  view: StoreView,
  apply: (change: Change) => void,
  move: VolumeMove,
): void {
  const nodeId = move.ToNodeID as NodeId;
  for (const key of move.Volumes) {
    const volume = volumeOf(view, key);
    const home = homeOf(view, volume);
    const target = view.node(nodeId);
    const record = findRecord(view, "volume", key);
    if (home === undefined || target === undefined || home.id === nodeId) continue;
    if (record !== undefined) {
      // An earlier move may have left a copy there that has yet to be set aside.
      const copies = volume.copies
        .filter((copy) => copy.nodeId !== nodeId || copy.name !== volume.name)
        .map((copy) => (copy.role === "current" ? { ...copy, nodeId, hostname: move.To } : copy));
      const facts = { ...record.facts, copies };
      apply({ kind: "put-record", storedRecord: { ...record, facts, version: view.sequence + 1 } });
    }
    for (const change of movedReport(volume.name, home, target)) apply(change);
  }
}

function movedReport(name: string, from: Node, to: Node): Change[] {
  const { [name]: slot = "", ...Volumes } = from.description?.Volumes ?? {};
  const { [name]: detail, ...VolumeDetails } = from.description?.VolumeDetails ?? {};
  const arrived = {
    Volumes: { ...to.description?.Volumes, [name]: slot },
    VolumeDetails: { ...to.description?.VolumeDetails, ...(detail && { [name]: detail }) },
  };
  return [
    {
      kind: "observe-node",
      nodeId: from.id,
      status: from.status,
      description: { ...from.description, Volumes, VolumeDetails },
    },
    {
      kind: "observe-node",
      nodeId: to.id,
      status: to.status,
      description: { ...to.description, ...arrived },
    },
  ];
}
