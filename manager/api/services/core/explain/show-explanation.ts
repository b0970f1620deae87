/**
 * API representation of explanations: the state of a service or a task, its causes and its next
 * steps.
 */
import type {
  ExplainedTask,
  ServiceExplanation as ShownService,
  TaskExplanation as ShownTask,
  TaskFailure,
} from "../../../../../shared/docker-api/plan-and-explain.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { nonZeroExit, type Task, UNHEALTHY } from "../../../../../shared/model/task.js";
import type { DryRunResult } from "../../../../orchestration/explain/core/dry-run.js";
import type { ServiceExplanation } from "../../../../orchestration/explain/core/explain-service.js";
import type { TaskExplanation } from "../../../../orchestration/explain/core/explain-task.js";
import { signalOf } from "../../../../orchestration/explain/core/last-failure.js";
import { showSteps, showWaiting } from "../../../../orchestration/explain/core/show-steps.js";
import { taskName } from "../../../../orchestration/explain/core/task-name.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { ExplanationInput, ServiceRules } from "../../../core/service-rules.js";
import { showSchedule } from "../show/show-schedule.js";
import { ignoredLabels } from "../warnings/service-warnings.js";

type FromLeader = Pick<ShownService, "FromLeader">;

export function showServiceExplanation(
  input: ExplanationInput,
  explained: ServiceExplanation,
  from: FromLeader,
  features: readonly ServiceRules[],
): ShownService {
  const { view } = input;
  const { service, dryRun } = explained;
  const template = view.revision(service.id, service.revision)?.template;
  const Schedule = showSchedule(service, () => view.tasksOfService(service.id));
  const { Circumstances: circumstances = [], ...added } = partOfFeatures(service, input, features);
  return {
    ID: service.id,
    Name: serviceName(service.frame),
    Wanted: explained.modeDescription,
    Image: template?.ContainerSpec?.Image ?? "",
    Revision: service.revision,
    Running: explained.running,
    Tasks: explained.tasks.map(({ task, standing }) => showTask(view, task, standing)),
    Circumstances: [...explained.conditions, ...circumstances, ...ignoredLabels(service, template)],
    Waiting: explained.waiting.map((group) => showWaiting(view, group)),
    Next: showSteps(view, service.id, dryRun.steps),
    Outlook: dryRun.outlook,
    ...showAwaited(view, dryRun),
    ...(explained.failure && { Failure: showFailure(view, explained.failure) }),
    ...(explained.canaries && { Canaries: explained.canaries }),
    ...(Schedule && { Schedule }),
    ...from,
    ...added,
  };
}

function partOfFeatures(
  service: Service,
  input: ExplanationInput,
  features: readonly ServiceRules[],
): Partial<ShownService> {
  const parts = features.map((feature) => feature.explainService?.(service, input) ?? {});
  const merged: Partial<ShownService> = {};
  for (const part of parts) Object.assign(merged, part);
  return { ...merged, Circumstances: parts.flatMap(({ Circumstances = [] }) => Circumstances) };
}

function showAwaited(
  view: StoreView,
  { awaited = [] }: DryRunResult,
): Pick<ShownService, "Awaited"> {
  return awaited.length === 0
    ? {}
    : { Awaited: awaited.map((task) => taskName(view, task)).sort() };
}

export function showFailure(view: StoreView, task: Task, name = taskName(view, task)): TaskFailure {
  const { container, error = "", state } = task.status;
  const ExitCode = container?.exitCode;
  const Signal = signalOf(ExitCode);
  const cause = ExitCode === undefined ? error : inPlainWords(error, ExitCode);
  const isRemoved = task.nodeId !== undefined && view.node(task.nodeId) === undefined;
  const host = isRemoved ? "a removed node" : (nodeOf(view, task).Node ?? "");
  const where = `${state === "failed" ? "failed" : "was rejected"} on ${host}`;
  return {
    ID: task.id,
    Name: name,
    Revision: task.revision,
    Words: `${name} ${where}: ${cause}`,
    ...(ExitCode !== undefined && { ExitCode }),
    ...(Signal !== undefined && { Signal }),
  };
}

function inPlainWords(error: string, exitCode: number): string {
  const signal = signalOf(exitCode);
  const exit = `exit code ${exitCode}${signal === undefined ? "" : ` (${signal})`}`;
  return error.replace(nonZeroExit(exitCode), exit).replace(UNHEALTHY, "unhealthy container");
}

function showTask(view: StoreView, task: Task, summary: string): ExplainedTask {
  return {
    ID: task.id,
    Name: taskName(view, task),
    Revision: task.revision,
    State: task.status.state,
    DesiredState: task.desired,
    Standing: summary,
    ...nodeOf(view, task),
  };
}

function nodeOf(view: StoreView, { nodeId }: Task): Pick<ExplainedTask, "NodeID" | "Node"> {
  if (nodeId === undefined) return {};
  const node = view.node(nodeId);
  return { NodeID: nodeId, Node: node === undefined ? nodeId : nodeHostname(node) };
}

export function showTaskExplanation(
  view: StoreView,
  explained: TaskExplanation,
  from: FromLeader,
): ShownTask {
  const { task, timeline, summary, placement, dryRun, successor } = explained;
  const names = [taskName(view, task)];
  const reason = task.status.error ?? task.status.message;
  return {
    ...showTask(view, task, summary),
    ServiceID: task.serviceId,
    Story: timeline.map(({ atMs, message }) => ({
      ...(atMs === undefined ? {} : { At: formatTime(atMs) }),
      Words: message,
    })),
    ...(placement === undefined
      ? {}
      : { Waiting: showWaiting(view, { names, reason, placement }) }),
    Next: showSteps(view, task.serviceId, dryRun.steps),
    Outlook: dryRun.outlook,
    ...showAwaited(view, dryRun),
    ...(successor === undefined ? {} : { SuccessorID: successor.id }),
    ...from,
  };
}
