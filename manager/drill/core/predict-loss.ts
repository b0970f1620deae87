/** What the loss of a node or a zone would do to tasks, volumes, routes and the quorum. */
import type {
  JudgedLoss,
  Loss,
  LostRoute,
  LostTask,
  LostVolume,
  Quorum,
} from "../../../shared/docker-api/drill.js";
import type { RaftMemberReport } from "../../../shared/docker-api/raft-report.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { minAvailable } from "../../../shared/model/availability.js";
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../shared/model/node.js";
import { quorumOf } from "../../../shared/model/quorum.js";
import { routeUrl } from "../../../shared/model/route.js";
import { isGlobal, serviceName } from "../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { failsDrill } from "../../../shared/model/verdict.js";
import { findNode } from "../../lookup/core/find-object.js";
import { markDown, replaceLostTasks } from "../../orchestration/explain/core/dry-run-loss.js";
import { showWaiting } from "../../orchestration/explain/core/show-steps.js";
import { SimulatedState } from "../../orchestration/explain/core/simulated-state.js";
import { taskName } from "../../orchestration/explain/core/task-name.js";
import { waitingTasks } from "../../orchestration/explain/core/waiting-tasks.js";
import { isOnDownNode } from "../../orchestration/orchestrator/core/node-eligibility.js";
import type { PlanTime } from "../../orchestration/orchestrator/core/service-context.js";
import { slotKey, tasksOfSlot } from "../../orchestration/orchestrator/core/slot.js";
import { claimedRoutes, routerService } from "../../routes/core/claimed-routes.js";
import { copyState } from "../../store/core/copy-state.js";
import { Head } from "../../store/core/head.js";
import type { Tables } from "../../store/core/tables.js";
import type { StoreView } from "../../store/core/view.js";
import { listVolumes } from "../../volume-operations/core/user-requests/list-volumes.js";
import { describeAbsence } from "../../volumes/core/placement/volume-node.js";
import { judgeLoss } from "./judge-loss.js";
import { lostAddresses } from "./lost-addresses.js";
import { lostVolume, predictRecovery } from "./lost-volumes.js";
import type { Scene } from "./scene.js";
import { gatherFacts, isDrilled, type ServiceFacts, stacksOf } from "./service-facts.js";

export interface DrillRequest {
  /** Each of these is lost alone. Without them and without a label, each node is. */
  readonly nodes: readonly string[];
  /** `KEY` or `KEY=VALUE`: the nodes with the same value of this label are lost together. */
  readonly label?: string | undefined;
  readonly members: readonly RaftMemberReport[];
  /** What the engines have answered about the `doubtfulImages`. */
  readonly images: Scene["images"];
  readonly time: PlanTime;
}

interface Zone {
  readonly name: string;
  readonly nodes: readonly Node[];
}

/**
 * Yields the losses, and undefined wherever else the caller may pause. `view` may change after the
 * first step.
 * @throws NotFoundError, AmbiguousError, FailedPreconditionError there is no such node to lose
 */
export function* predictLosses(
  view: StoreView,
  request: DrillRequest,
): Generator<JudgedLoss | undefined> {
  const zones = selectZones(view, request);
  const state = yield* copyState(view);
  const volumes = listVolumes(state).filter(({ Role }) => Role !== "scratch");
  const facts = yield* gatherFacts(state);
  for (const zone of zones) {
    const copies = volumes.filter(({ NodeID }) => zone.nodes.some(({ id }) => id === NodeID));
    yield yield* predictLoss(state, zone, { copies, facts }, request);
  }
}

export function quorumWithout(members: readonly RaftMemberReport[], lost: readonly Node[]): Quorum {
  const lostIds = lost.map(({ id }) => id);
  const { needed, reachable, voters } = quorumOf(members, lostIds);
  return { Total: voters, Left: reachable, Needed: needed };
}

function selectZones(view: StoreView, { label, nodes: references }: DrillRequest): Zone[] {
  const found = [...new Set(references)].map((reference) => findNode(view, reference));
  const named = [...new Set(found)];
  const down = named.find(({ status }) => status.state === "down");
  if (down !== undefined)
    throw new FailedPreconditionError(`node ${nodeHostname(down)} is down already`);
  const alone = (node: Node): Zone => ({ name: nodeHostname(node), nodes: [node] });
  const all = view.nodes().filter(({ status }) => status.state !== "down");
  if (label === undefined) return (named.length > 0 ? named : all).map(alone);
  const [key = ""] = label.split("=");
  const zoneOf = ({ spec: { Labels = {} } }: Node): string | undefined =>
    Object.hasOwn(Labels, key) ? `${key}=${Labels[key] ?? ""}` : undefined;
  const zones = [...new Set(all.flatMap((node) => zoneOf(node) ?? []))]
    .filter((name) => label === key || label === name)
    .map((name) => ({ name, nodes: all.filter((node) => zoneOf(node) === name) }));
  if (zones.length === 0)
    throw new FailedPreconditionError(`no node that is up has the label "${label}"`);
  const others = label === key ? all.filter((node) => zoneOf(node) === undefined) : [];
  return [...zones, ...[...new Set([...named, ...others])].map(alone)];
}

function* predictLoss(
  before: Tables,
  { name: Name, nodes }: Zone,
  { copies, facts }: { copies: readonly ClusterVolume[]; facts: readonly ServiceFacts[] },
  { images, members, time }: DrillRequest,
): Generator<undefined, JudgedLoss> {
  const Managers = quorumWithout(members, nodes);
  const hasQuorum = Managers.Left >= Managers.Needed;
  const lost = nodes.flatMap(({ id }) => before.tasksOfNode(id)).filter(isActive);
  const services = [
    ...new Set(lost.flatMap(({ serviceId }) => before.service(serviceId) ?? [])),
  ].filter(isDrilled);
  const simulation = new SimulatedState(new Head(before), time);
  const { view: after } = simulation;
  markDown(simulation, nodes);
  if (hasQuorum) yield* replaceLostTasks(simulation, services);
  const Volumes: LostVolume[] = [];
  for (const copy of copies) {
    Volumes.push({ ...lostVolume(copy), ...(hasQuorum && predictRecovery(after, copy)) });
    yield;
  }
  const [Services, Tasks, Waiting]: [Loss["Services"], LostTask[], Loss["Waiting"]] = [[], [], []];
  const fates = new Map<ServiceId, readonly LostTask[]>();
  for (const service of services) {
    const { frame, id } = service;
    const [[Stack], MinAvailable] = [stacksOf(service), minAvailable(frame)];
    const own = lost.filter(({ serviceId }) => serviceId === id);
    const tasks = own.map((task) => fate(after, task, Volumes));
    const named = (outcome: LostTask["Outcome"]): ReadonlySet<string> =>
      new Set(tasks.flatMap((task) => (task.Outcome === outcome ? task.Name : [])));
    const waiting = named("waits");
    const After = intactTasks(after, id).length + named("recovers").size;
    Services.push({
      ID: id,
      Name: serviceName(frame),
      Before: intactTasks(before, id).length,
      After,
      ...(Stack !== undefined && { Stack }),
      ...(MinAvailable > 0 && { MinAvailable }),
    });
    for (const task of tasks) Tasks.push(task);
    for (const group of waiting.size > 0 ? waitingTasks(simulation, id) : []) {
      const names = group.names.filter((one) => waiting.has(one));
      if (names.length > 0) Waiting.push(showWaiting(after, { ...group, names }));
    }
    fates.set(id, tasks);
    yield;
  }
  const Routes = lostRoutes(before, after, new Map(Services.map(({ After, ID }) => [ID, After])));
  const Addresses = lostAddresses(before, nodes, { hasQuorum });
  const scene = { before, after, atMs: time.atMs, hasQuorum, nodes, copies, tasks: fates, images };
  const verdicts = yield* judgeLoss(scene, facts, { Addresses, Managers });
  const Survives = !verdicts.Findings.some(failsDrill);
  const Nodes = nodes.map(nodeHostname).sort();
  const details = { Managers, Services, Tasks, Waiting, Volumes, Routes, Addresses };
  return { Name, Nodes, Survives, ...verdicts, ...details };
}

/** @param task as it was before the loss */
function fate(after: StoreView, task: Task, volumes: readonly LostVolume[]): LostTask {
  const hostname = (nodeId: NodeId | undefined): string => {
    const node = nodeId && after.node(nodeId);
    return node ? nodeHostname(node) : "";
  };
  const shown = { Name: taskName(after, task), From: hostname(task.nodeId) };
  const service = after.service(task.serviceId);
  if (service !== undefined && isGlobal(service)) return { ...shown, Outcome: "ends" };
  const active = tasksOfSlot(after, task.serviceId, slotKey(task)).filter(({ desired }) =>
    shouldRun(desired),
  );
  const next = active.find((one) => !isOnDownNode(after, one));
  if (next !== undefined) {
    if (isPlaced(next)) return { ...shown, Outcome: "moves", To: hostname(next.nodeId) };
    return { ...shown, Outcome: "waits", Reason: next.status.error ?? next.status.message };
  }
  if (active.length === 0)
    return { ...shown, Outcome: "stops", Reason: "its restart policy does not replace it" };
  const own = volumes.filter(({ Tasks }) => Tasks.includes(shown.Name));
  const { To } = own[0]?.Recovery ?? {};
  if (To !== undefined && own.every(({ Recovery }) => Recovery !== undefined))
    return { ...shown, Outcome: "recovers", To };
  const absence = describeAbsence(after, task);
  if (absence !== undefined) return { ...shown, Outcome: "stays", Reason: absence };
  return { ...shown, Outcome: "stops", Reason: "the managers cannot replace it without a quorum" };
}

/**
 * Routers go on without the managers, with the tasks that are left.
 * @param left the number of tasks after the loss, by the id of each affected service
 */
function lostRoutes(
  before: StoreView,
  after: StoreView,
  left: ReadonlyMap<string, number>,
): LostRoute[] {
  const losesRouters = left.get(routerService(before)?.id ?? "") === 0;
  return claimedRoutes(before).flatMap(({ owner, route, service }): LostRoute[] => {
    if (owner !== undefined) return [];
    const [URL, name] = [routeUrl(route), serviceName(service.frame)];
    if (losesRouters) return [{ URL, Outcome: "lost", Reason: "no router is left" }];
    if (route.target.kind !== "tasks" || !left.has(service.id)) return [];
    if (left.get(service.id) === 0)
      return [{ URL, Outcome: "lost", Reason: `no task of ${name} is left` }];
    if (intactTasks(after, service.id).some(({ status }) => status.state === "running")) return [];
    return [{ URL, Outcome: "interrupted", Reason: `all tasks of ${name} must start elsewhere` }];
  });
}

function intactTasks(view: StoreView, serviceId: ServiceId): readonly Task[] {
  return view
    .tasksOfService(serviceId)
    .filter((task) => isActive(task) && !isOnDownNode(view, task));
}

function isActive(task: Task): boolean {
  return isPlaced(task) && shouldRun(task.desired) && !isTerminal(task.status.state);
}
