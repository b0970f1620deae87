/** Nodes, services and tasks in the short form of the overview. */
import type {
  NodeSummary,
  ServiceSummary,
  TaskSummary,
  UpdateSummary,
} from "../../../../shared/docker-api/overview.js";
import { boundPorts } from "../../../../shared/model/bound-ports.js";
import { COMMIT_LABEL } from "../../../../shared/model/commit-label.js";
import {
  effectiveRole,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../shared/model/node.js";
import { portRanges } from "../../../../shared/model/port-ranges.js";
import { roleOf } from "../../../../shared/model/primary.js";
import {
  isGlobal,
  isJob,
  type Service,
  serviceName,
  type UpdateProgress,
} from "../../../../shared/model/service.js";
import { stackOf } from "../../../../shared/model/stack.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import { showSchedule } from "../../../api/services/core/show/show-schedule.js";
import { describePrimary } from "../../../orchestration/explain/core/describe-primary.js";
import { taskName } from "../../../orchestration/explain/core/task-name.js";
import { countTasks } from "../../../orchestration/orchestrator/core/count-tasks.js";
import type { StoreView } from "../../../store/core/view.js";

export function summarizeNode(node: Node): NodeSummary {
  return {
    ID: node.id,
    Name: nodeHostname(node),
    Role: effectiveRole(node),
    Availability: nodeAvailability(node),
    State: node.status.state,
    Message: node.status.message,
    Address: node.status.address,
  };
}

export function summarizeService(view: StoreView, service: Service): ServiceSummary {
  const { frame, id, revision, update } = service;
  const container = view.revision(id, revision)?.template.ContainerSpec;
  const { Configs = [], Image = "", Labels = {}, Mounts = [], Secrets = [] } = container ?? {};
  const { CompletedTasks, DesiredTasks, RunningTasks } = countTasks(view, service);
  const Schedule = showSchedule(service, () => view.tasksOfService(id));
  const primary = describePrimary(view, service);
  const job = Schedule ? undefined : frame.Mode?.ReplicatedJob;
  const completionsLeft = (job?.TotalCompletions ?? DesiredTasks) - CompletedTasks;
  return {
    ID: id,
    Name: serviceName(frame),
    Version: service.version,
    Stack: stackOf(service),
    Image,
    Commit: Labels[COMMIT_LABEL] ?? "",
    Ports: summarizePorts(service),
    Volumes: Mounts.filter(({ Type }) => Type !== "tmpfs").map(
      ({ ReadOnly = false, Source = "", Target = "" }) => ({ Source, Target, ReadOnly }),
    ),
    Revision: revision,
    Mode: Schedule ? "job" : modeOf(service),
    ...(primary && { Primaries: primary.claims }),
    Running: RunningTasks,
    Desired:
      job === undefined ? DesiredTasks : Math.max(0, Math.min(DesiredTasks, completionsLeft)),
    Files: [
      ...Secrets.map(({ SecretID }) => SecretID).filter((id) => id !== undefined),
      ...Configs.map(({ ConfigID }) => ConfigID).filter((id) => id !== undefined),
    ],
    ...(update !== undefined && { Update: summarizeUpdate(update) }),
    ...(Schedule && { Schedule }),
  };
}

export function summarizeTask(view: StoreView, task: Task): TaskSummary {
  const { nodeId = "", ranAtMs, status } = task;
  const Role = roleOf(view, task);
  return {
    ID: task.id,
    Name: taskName(view, task),
    ServiceID: task.serviceId,
    NodeID: isPlaced(task) ? nodeId : "",
    Revision: task.revision,
    State: status.state,
    DesiredState: task.desired,
    ...(status.error !== undefined && { Error: status.error }),
    ...(status.notReady && { NotReady: status.notReady.reason }),
    ...(Role && { Role }),
    CreatedAtMs: task.createdAtMs,
    ...(ranAtMs !== undefined && { StartedAtMs: ranAtMs }),
    ...(isTerminal(status.state) && { EndedAtMs: status.atMs }),
  };
}

function modeOf(service: Service): ServiceSummary["Mode"] {
  if (isJob(service.frame)) return "job";
  return isGlobal(service) ? "global" : "replicated";
}

/** `auto` is a port that each engine chooses, or that the cluster has not chosen yet. */
function summarizePorts({ endpoint, frame }: Service): string[] {
  const specified = frame.EndpointSpec?.Ports ?? [];
  const inMesh = (endpoint?.ports ?? specified).filter(({ PublishMode }) => PublishMode !== "host");
  const ofHosts = specified.filter(({ PublishMode }) => PublishMode === "host");
  const bound = boundPorts(frame);
  return [
    ...portRanges(inMesh, bound),
    ...portRanges(ofHosts, bound).map((range) => `${range} (host)`),
  ].map((range) => range.replace(":0->", ":auto->"));
}

function summarizeUpdate({
  canaryFrom,
  completedAtMs,
  message,
  startedAtMs,
  state,
}: UpdateProgress): UpdateSummary {
  return {
    State: state,
    Message: message,
    StartedAtMs: startedAtMs,
    ...(completedAtMs !== undefined && { CompletedAtMs: completedAtMs }),
    ...(canaryFrom !== undefined && { CanaryFrom: canaryFrom }),
  };
}
