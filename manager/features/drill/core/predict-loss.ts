/** Predicts what the loss of a node or a zone would do to tasks, volumes, routes and the quorum. */
import type {
  JudgedLoss,
  Loss,
  LostRoute,
  LostTask,
  LostVolume,
  Quorum,
} from "../../../../shared/docker-api/drill.js";
import type { RaftMemberReport } from "../../../../shared/docker-api/raft-report.js";
import type { ClusterVolume } from "../../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { minAvailable } from "../../../../shared/model/availability.js";
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { quorumOf } from "../../../../shared/model/quorum.js";
import { routeUrl } from "../../../../shared/model/route.js";
import { isGlobal, type Service, serviceName } from "../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { failsDrill } from "../../../../shared/model/verdict.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { markDown, replaceLostTasks } from "../../../orchestration/explain/core/dry-run-loss.js";
import { showWaiting } from "../../../orchestration/explain/core/show-steps.js";
import { SimulatedState } from "../../../orchestration/explain/core/simulated-state.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import { waitingTasks } from "../../../orchestration/explain/core/waiting-tasks.js";
import { isLostWithNode } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import type { OrchestrationFeature } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import type { PlanTime } from "../../../orchestration/orchestrator/core/service-context.js";
import { slotKey, tasksOfSlot } from "../../../orchestration/orchestrator/core/slot.js";
import { whyTaskStaysOnDownNode } from "../../../scheduling/volumes/core/volume-reasons.js";
import { copyState } from "../../../store/core/copy-state.js";
import { Head } from "../../../store/core/head.js";
import type { Tables } from "../../../store/core/tables.js";
import type { StoreView } from "../../../store/core/view.js";
import { claimedRoutes, routerService } from "../../routes/core/claimed-routes.js";
import { listVolumes } from "../../volumes/operations/core/user-requests/list-volumes.js";
import { judgeLoss } from "./judge-loss.js";
import { lostAddresses } from "./lost-addresses.js";
import { lostVolume, predictRecovery } from "./lost-volumes.js";
import { gatherFacts, isDrilled, type ServiceFacts, stacksOf } from "./service-facts.js";
import type { SimulatedLoss } from "./simulated-loss.js";
import type { ContainerStarts } from "./start-time.js";

export interface DrillRequest {
  /** Each of these nodes is lost alone. Without nodes and without a label, every node is lost in turn. */
  readonly nodes: readonly string[];
  /** `KEY` or `KEY=VALUE`: the nodes with the same value of this label are lost together. */
  readonly label?: string | undefined;
  readonly members: readonly RaftMemberReport[];
  /** The answers of the engines about the images that a node may be unable to pull. */
  readonly images: SimulatedLoss["images"];
  readonly starts: ContainerStarts;
  readonly time: PlanTime;
  readonly features: readonly OrchestrationFeature[];
}

interface Zone {
  readonly name: string;
  readonly nodes: readonly Node[];
}

/**
 * Yields each loss, and undefined wherever else the caller may pause. The first step copies `view`, which
 * may change afterwards.
 * @throws NotFoundError, AmbiguousError, FailedPreconditionError if there is no such node to lose
 */
export function* predictLosses(
  view: StoreView,
  request: DrillRequest,
): Generator<JudgedLoss | undefined> {
  const zones = selectZones(view, request);
  const state = yield* copyState(view);
  const volumes = listVolumes(state).filter(({ Role }) => Role !== "scratch");
  const facts = yield* gatherFacts(state, request.starts);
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
  const zones = [...new Set(all.map(zoneOf))]
    .filter((name) => name !== undefined)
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
  { features, images, members, time }: DrillRequest,
): Generator<undefined, JudgedLoss> {
  const Managers = quorumWithout(members, nodes);
  const hasQuorum = Managers.Left >= Managers.Needed;
  const lost = nodes.flatMap(({ id }) => before.tasksOfNode(id)).filter(isActive);
  const services = [...new Set(lost.map(({ serviceId }) => before.service(serviceId)))]
    .filter((service) => service !== undefined)
    .filter(isDrilled);
  const simulation = new SimulatedState(new Head(before), time, features);
  const { view: after } = simulation;
  markDown(simulation, nodes);
  if (hasQuorum) yield* replaceLostTasks(simulation, services);
  const Volumes: LostVolume[] = [];
  for (const copy of copies) {
    Volumes.push({ ...lostVolume(copy), ...(hasQuorum && predictRecovery(after, copy)) });
    yield;
  }
  const Services: Loss["Services"] = [];
  const Waiting: Loss["Waiting"] = [];
  const outcomes = new Map<ServiceId, readonly LostTask[]>();
  for (const service of services) {
    const own = lost.filter(({ serviceId }) => serviceId === service.id);
    const tasks = own.map((task) => predictTask(after, task, Volumes));
    outcomes.set(service.id, tasks);
    Services.push(summarizeService(before, after, service, tasks));
    Waiting.push(...waitingGroups(simulation, service, tasks));
    yield;
  }
  const Tasks = [...outcomes.values()].flat();
  const Routes = lostRoutes(before, after, new Map(Services.map(({ After, ID }) => [ID, After])));
  const Addresses = lostAddresses(before, nodes, { hasQuorum });
  const loss = {
    before,
    after,
    atMs: time.atMs,
    hasQuorum,
    nodes,
    copies,
    tasks: outcomes,
    images,
  };
  const verdicts = yield* judgeLoss(loss, facts, { Addresses, Managers });
  const Survives = !verdicts.Findings.some(failsDrill);
  const Nodes = nodes.map(nodeHostname).sort();
  const details = { Managers, Services, Tasks, Waiting, Volumes, Routes, Addresses };
  return { Name, Nodes, Survives, ...verdicts, ...details };
}

function summarizeService(
  before: StoreView,
  after: StoreView,
  service: Service,
  lost: readonly LostTask[],
): Loss["Services"][number] {
  const { frame, id } = service;
  const [stack] = stacksOf(service);
  const minimum = minAvailable(frame);
  return {
    ID: id,
    Name: serviceName(frame),
    Before: intactTasks(before, id).length,
    After: intactTasks(after, id).length + namesWith("recovers", lost).size,
    ...(stack !== undefined && { Stack: stack }),
    ...(minimum > 0 && { MinAvailable: minimum }),
  };
}

/** Groups the lost tasks that find no node by their reason. */
function waitingGroups(
  simulation: SimulatedState,
  { id }: Service,
  lost: readonly LostTask[],
): Loss["Waiting"] {
  const waiting = namesWith("waits", lost);
  if (waiting.size === 0) return [];
  return waitingTasks(simulation, id)
    .map((group) => ({ ...group, names: group.names.filter((name) => waiting.has(name)) }))
    .filter(({ names }) => names.length > 0)
    .map((group) => showWaiting(simulation.view, group));
}

function namesWith(outcome: LostTask["Outcome"], tasks: readonly LostTask[]): ReadonlySet<string> {
  return new Set(tasks.filter(({ Outcome }) => Outcome === outcome).map(({ Name }) => Name));
}

/** @param task the task as it was before the loss */
function predictTask(after: StoreView, task: Task, volumes: readonly LostVolume[]): LostTask {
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
  const next = active.find((successor) => !isLostWithNode(after, successor));
  if (next !== undefined) {
    if (isPlaced(next)) return { ...shown, Outcome: "moves", To: hostname(next.nodeId) };
    return { ...shown, Outcome: "waits", Reason: next.status.error ?? next.status.message };
  }
  if (active.length === 0)
    return { ...shown, Outcome: "stops", Reason: "its restart policy does not replace it" };
  const own = volumes.filter(({ Tasks }) => Tasks.includes(shown.Name));
  const { FromStandby, To } = own[0]?.Recovery ?? {};
  if (To !== undefined && own.every(({ Recovery }) => Recovery !== undefined))
    return { ...shown, Outcome: "recovers", To, ...(FromStandby && { FromStandby }) };
  const absence = whyTaskStaysOnDownNode(after, task);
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
  const routes: LostRoute[] = [];
  for (const { owner, route, service } of claimedRoutes(before)) {
    // Another service has claimed this address first, so this claim gets no requests.
    if (owner !== undefined) continue;
    const url = routeUrl(route);
    const name = serviceName(service.frame);
    if (losesRouters) {
      routes.push({ URL: url, Outcome: "lost", Reason: "no router is left" });
      continue;
    }
    if (route.target.kind !== "tasks" || !left.has(service.id)) continue;
    if (left.get(service.id) === 0) {
      routes.push({ URL: url, Outcome: "lost", Reason: `no task of ${name} is left` });
    } else if (!intactTasks(after, service.id).some(({ status }) => status.state === "running")) {
      const reason = `all tasks of ${name} must start elsewhere`;
      routes.push({ URL: url, Outcome: "interrupted", Reason: reason });
    }
  }
  return routes;
}

function intactTasks(view: StoreView, serviceId: ServiceId): readonly Task[] {
  return view
    .tasksOfService(serviceId)
    .filter((task) => isActive(task) && !isLostWithNode(view, task));
}

function isActive(task: Task): boolean {
  return isPlaced(task) && shouldRun(task.desired) && !isTerminal(task.status.state);
}
