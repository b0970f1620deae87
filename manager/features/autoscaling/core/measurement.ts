/** Turns the reports of the nodes into the load of one service. A part that is missing makes all of it missing. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { LoadReading } from "../../../../shared/docker-api/autoscaling-status.js";
import {
  type AutoscaleSettings,
  autoscaleSettings,
} from "../../../../shared/features/autoscaling/core/settings.js";
import type {
  LoadCommandResult,
  NodeLoadReport,
} from "../../../../shared/features/autoscaling/node-load.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { nodeAvailability, nodeHostname } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { isOnDownNode } from "../../../store/core/task-counts.js";
import type { StoreView } from "../../../store/core/view.js";
import { routerService } from "../../routes/core/claimed-routes.js";
import { type ServingTask, servingTasks } from "./serving-tasks.js";

/** A node's report, or why it has sent none. */
export type NodeAnswer = NodeLoadReport | { readonly error: string };
export type NodeAnswers = ReadonlyMap<NodeId, NodeAnswer>;

export type Measurement =
  | {
      readonly kind: "measured";
      /** When the nodes were asked (monotonic clock). */
      readonly askedMs: number;
      readonly readings: readonly LoadReading[];
      /** The busy share of each host's CPUs, from 0 to 1. */
      readonly busy: ReadonlyMap<NodeId, number>;
    }
  | { readonly kind: "missing"; readonly reason: string };

export interface MeasurementInput {
  readonly view: StoreView;
  readonly service: Service;
  readonly settings: AutoscaleSettings;
  /** The tasks that were serving when the nodes were asked. */
  readonly tasks: readonly ServingTask[];
  readonly answers: NodeAnswers;
  /** CPU use is the difference from these answers of the round before. */
  readonly formerAnswers: NodeAnswers;
  readonly command: LoadCommandResult | undefined;
  readonly askedMs: number;
  /** Wall clock. */
  readonly atMs: number;
}

/** Hosts without a task of the service are asked only whether they could take one, so a sample will do. */
const OTHER_HOSTS_MAX = 16;
const NANO_CPUS_PER_CORE = 1e9;
/** A shorter time between two reports gives no usable rate. */
const RATE_MS_MIN = 0.2 * SECOND_MS;

export function nodesToAsk(
  view: StoreView,
  service: Service,
  settings: AutoscaleSettings,
): NodeId[] {
  const needed = new Set(servingTasks(view, service).map(({ nodeId }) => nodeId));
  if (settings.requests !== undefined) for (const id of routerNodes(view)) needed.add(id);
  const others = view
    .nodes()
    .filter((node) => node.status.state === "ready" && nodeAvailability(node) === "active")
    .map(({ id }) => id)
    .filter((id) => !needed.has(id));
  return [...needed, ...others.slice(0, OTHER_HOSTS_MAX)];
}

export function tasksWithCpuTarget(view: StoreView, nodeId: NodeId): TaskId[] {
  const hasTarget = ({ serviceId }: Task): boolean =>
    autoscaleSettings(view.service(serviceId)?.frame ?? {})?.cpu !== undefined;
  return view
    .tasksOfNode(nodeId)
    .filter(isReady)
    .filter(hasTarget)
    .map(({ id }) => id);
}

export function measureLoad(input: MeasurementInput): Measurement {
  const { askedMs, command, settings } = input;
  const results: (LoadReading | string)[] = [];
  if (settings.cpu !== undefined) results.push(readCpu(input, settings.cpu));
  if (settings.requests !== undefined) results.push(readRequests(input, settings.requests));
  if (settings.perTask !== undefined) results.push(readCommand(command, settings.perTask));
  const reason = results.find((result) => typeof result === "string");
  if (reason !== undefined) return { kind: "missing", reason };
  const readings = results.filter((result) => typeof result !== "string");
  return { kind: "measured", askedMs, readings, busy: busyShares(input) };
}

/**
 * Many programs use much CPU time after their start, without any load. So a task that is warming up counts
 * at most as much as the warm tasks do on average, or as the target if no task is warm.
 * @returns why there is no reading, as text
 */
function readCpu(input: MeasurementInput, Target: number): LoadReading | string {
  const { atMs, settings, tasks } = input;
  const warm: number[] = [];
  const warming: (number | undefined)[] = [];
  for (const task of tasks) {
    const percentage = cpuPercentage(input, task);
    if (atMs - task.updatedAtMs < settings.warmUp) warming.push(percentage);
    else if (percentage === undefined) return describeSilence(input, task.nodeId, "CPU time");
    else warm.push(percentage);
  }
  const ceiling = warm.length === 0 ? Target : sum(warm) / warm.length;
  const counted = warming.map((percentage = ceiling) => Math.min(percentage, ceiling));
  return { Kind: "cpu", Total: sum(warm) + sum(counted), Target };
}

function cpuPercentage(input: MeasurementInput, task: ServingTask): number | undefined {
  const reports = reportPair(input, task.nodeId);
  const usedMs = reports?.now.CpuMs?.[task.id];
  const formerMs = reports?.before.CpuMs?.[task.id];
  if (reports === undefined || usedMs === undefined || formerMs === undefined) return undefined;
  const { Resources } = input.view.revision(task.serviceId, task.revision)?.template ?? {};
  const cores = (Resources?.Limits?.NanoCPUs || NANO_CPUS_PER_CORE) / NANO_CPUS_PER_CORE;
  return (100 * Math.max(0, usedMs - formerMs)) / reports.elapsedMs / cores;
}

function readRequests(input: MeasurementInput, Target: number): LoadReading | string {
  const routers = routerNodes(input.view);
  if (routers.length === 0) return "no router runs";
  let Total = 0;
  for (const nodeId of routers) {
    const requests = reportOf(input.answers, nodeId)?.Requests;
    if (requests === undefined) return describeSilence(input, nodeId, "requests");
    Total += sum(input.tasks.map(({ id }) => requests[id] ?? 0));
  }
  return { Kind: "requests", Total, Target };
}

function readCommand(result: LoadCommandResult | undefined, Target: number): LoadReading | string {
  if (result === undefined) return "no task is ready to run the command";
  return "Value" in result ? { Kind: "cmd", Total: result.Value, Target } : result.Failure;
}

function busyShares(input: MeasurementInput): Map<NodeId, number> {
  const shares = new Map<NodeId, number>();
  for (const nodeId of input.answers.keys()) {
    const reports = reportPair(input, nodeId);
    if (reports === undefined) continue;
    const { before, elapsedMs, now } = reports;
    shares.set(nodeId, 1 - (now.Host.IdleMs - before.Host.IdleMs) / elapsedMs / now.Host.Cpus);
  }
  return shares;
}

interface ReportPair {
  readonly before: NodeLoadReport;
  readonly now: NodeLoadReport;
  readonly elapsedMs: number;
}

function reportPair(input: MeasurementInput, nodeId: NodeId): ReportPair | undefined {
  const now = reportOf(input.answers, nodeId);
  const before = reportOf(input.formerAnswers, nodeId);
  if (now === undefined || before === undefined) return undefined;
  const elapsedMs = now.Host.AtMs - before.Host.AtMs;
  return elapsedMs < RATE_MS_MIN ? undefined : { before, now, elapsedMs };
}

function reportOf(answers: NodeAnswers, nodeId: NodeId): NodeLoadReport | undefined {
  const answer = answers.get(nodeId);
  return answer !== undefined && "Host" in answer ? answer : undefined;
}

function routerNodes(view: StoreView): NodeId[] {
  const router = routerService(view);
  const tasks = router === undefined ? [] : view.tasksOfService(router.id);
  const nodeIds = tasks
    .filter((task) => isReady(task) && !isOnDownNode(view, task))
    .map(({ nodeId }) => nodeId)
    .filter((nodeId) => nodeId !== undefined);
  return [...new Set(nodeIds)];
}

function describeSilence(
  { answers, view }: MeasurementInput,
  nodeId: NodeId,
  what: string,
): string {
  const node = view.node(nodeId);
  const answer = answers.get(nodeId);
  const cause = answer !== undefined && "error" in answer ? ` (${answer.error})` : "";
  return `${node === undefined ? nodeId : nodeHostname(node)} has not reported its ${what}${cause}`;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
