/** Which volumes of drained nodes move along, and which have replicas on other nodes. */
import type {
  DrainPlanRequest,
  MemberVolume,
  PlannedMove,
  UnconfirmedMember,
} from "../../../../shared/docker-api/maintenance.js";
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import {
  isDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../shared/model/node.js";
import { isGlobal, type Service } from "../../../../shared/model/service.js";
import {
  hasOneCopy,
  volumesAreReplicated,
} from "../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { runningOperations } from "../../../leader/operations/core/read-operations.js";
import { allVolumes, operationOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { tasksOfVolume } from "../../../scheduling/volumes/core/lookup/volume-users.js";
import { currentCopy } from "../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { hasOptions, slotsOf } from "../../volumes/operations/core/copies.js";
import { chooseTarget } from "../../volumes/operations/core/nodes/choose-node.js";
import { describeOptions } from "../../volumes/operations/core/steps/sources.js";
import { groupOf } from "../../volumes/records/core/volume-group.js";
import { drainedStandbys } from "./drained-standbys.js";
import { lastUsedMs, missingEvidence } from "./replica-evidence.js";

export interface DrainedVolumes {
  readonly moves: PlannedMove[];
  readonly members: MemberVolume[];
  readonly unconfirmed: UnconfirmedMember[];
  /** Why volumes cannot be taken along, in one text for each group. */
  readonly refusals: string[];
  /** The tasks that follow a move. */
  readonly carried: Set<TaskId>;
}

export function drainedVolumes(
  view: StoreView,
  nodes: readonly Node[],
  { Prefer = [], TakeVolumes }: DrainPlanRequest,
): DrainedVolumes {
  const result: DrainedVolumes = {
    moves: [],
    members: [],
    unconfirmed: [],
    refusals: [],
    carried: new Set(),
  };
  // The nodes of another drain stay active until their own volumes have moved.
  const leavingIds = [
    ...nodes.map(({ id }) => id),
    ...runningOperations(view, "drain").flatMap(({ drain }) => drain?.Nodes ?? []),
  ];
  const others = view.nodes().filter(({ id }) => !leavingIds.includes(id));
  // The drain itself moves these.
  const seen = new Set(drainedStandbys(view, nodes).switches.flatMap(({ Keys }) => Keys));
  for (const volume of allVolumes(view)) {
    const home = nodes.find(({ id }) => id === currentCopy(volume)?.nodeId);
    if (home === undefined || seen.has(volume.key)) continue;
    const group = [volume, ...groupOf(view, volume.key).filter(({ key }) => key !== volume.key)];
    const keys = group.map(({ key }) => key);
    for (const key of keys) seen.add(key);
    const services = slotsOf(view, group).map(({ service }) => service);
    const isUsed = services.length > 0;
    if (isUsed && services.every((service) => isReplicated(service, group))) {
      const missing = services
        .map((service) => missingEvidence(view, service, nodes, lastUsedMs(view, volume)))
        .find((reason) => reason !== undefined);
      if (missing === undefined) {
        const serviceIds = services.map(({ id }) => id);
        result.members.push(...keys.map((key) => ({ Key: key, ServiceIDs: serviceIds })));
        continue;
      }
      result.unconfirmed.push(...keys.map((key) => ({ Key: key, Reason: missing })));
    }
    const isTaken =
      TakeVolumes === "all" || (TakeVolumes === "single" && services.some(hasOneCopy));
    const isPresent = Object.hasOwn(home.description?.Volumes ?? {}, volume.name);
    if (!isTaken || !isPresent || (isUsed && services.every(isGlobal))) continue;
    const target = isDown(home) ? "its node is down" : targetOf(view, group, others, Prefer);
    if (typeof target === "string") {
      result.refusals.push(
        `the volume ${volume.key} cannot be taken along: ${target}\nWithout --take-volumes, all volumes stay.`,
      );
      continue;
    }
    result.moves.push({ Keys: keys, FromID: home.id, ToID: target.id, To: nodeHostname(target) });
    for (const { id } of group.flatMap((member) => tasksOfVolume(view, member)))
      result.carried.add(id);
  }
  return result;
}

/**
 * A minimum of ready tasks does not count as replication, because each replica may hold only a part
 * of the data.
 */
function isReplicated({ frame }: Service, group: readonly Volume[]): boolean {
  return (
    volumesAreReplicated(frame.Labels) || group.every(({ memberOf }) => memberOf !== undefined)
  );
}

/** @returns the node, or why there is none */
function targetOf(
  view: StoreView,
  group: readonly Volume[],
  nodes: readonly Node[],
  preferredIds: readonly string[],
): Node | string {
  const fixed = group.find((volume) => hasOptions(view, volume));
  if (fixed !== undefined) return describeOptions(fixed.key);
  const volumes = group.map(({ key }) => key);
  const running = operationOf(view, volumes[0] ?? "");
  const begun = running?.operation === "move" && nodes.find(({ id }) => id === running.nodeId);
  if (begun) return begun;
  const choose = (among: readonly Node[]): Node | string => {
    try {
      const id = chooseTarget(view, { operation: "move", by: "user", volumes }, among);
      return view.node(id) ?? id;
    } catch (error) {
      if (error instanceof ClusterError) return error.message;
      throw error;
    }
  };
  const active = nodes.filter((node) => nodeAvailability(node) === "active");
  const preferred = choose(active.filter(({ id }) => preferredIds.includes(id)));
  return typeof preferred === "string" ? choose(active) : preferred;
}
