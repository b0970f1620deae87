/** API representation of a task. The template of its revision is included. */
import type {
  Task as ShownTask,
  TaskStatus as ShownStatus,
} from "../../../../../shared/docker-api/task.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { genericResources } from "../../../../../shared/model/generic-resources.js";
import { roleOf } from "../../../../../shared/model/primary.js";
import type { HostPortConfig } from "../../../../../shared/model/revision.js";
import { isJob } from "../../../../../shared/model/service.js";
import type { ContainerStatus, Task, TaskStatus } from "../../../../../shared/model/task.js";
import { showAttachment } from "../../../../networks/core/show-network.js";
import { isLostWithNode } from "../../../../orchestration/orchestrator/core/node-eligibility.js";
import { backOffSettings } from "../../../../orchestration/orchestrator/core/orchestration-settings.js";
import { describeBackOff } from "../../../../orchestration/orchestrator/core/restart.js";
import { describeStop } from "../../../../orchestration/orchestrator/core/stop-slot.js";
import { whyTaskStaysOnDownNode } from "../../../../scheduling/volumes/core/volume-reasons.js";
import { shownSlot, taskName } from "../../../../store/core/task-name.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The docker CLI reads `Spec.ContainerSpec.Image` without checking that it exists. */
const NO_TEMPLATE = { ContainerSpec: { Image: "" } };

export function showTask(view: StoreView, task: Task): ShownTask {
  const revision = view.revision(task.serviceId, task.revision);
  const slot = shownSlot(view, task);
  const role = roleOf(view, task);
  const detail = task.status.role?.detail;
  return {
    ID: task.id,
    Version: { Index: task.version },
    CreatedAt: formatTime(task.createdAtMs),
    UpdatedAt: formatTime(task.updatedAtMs),
    Name: taskName(view, task),
    Labels: {},
    Spec: revision?.template ?? NO_TEMPLATE,
    ServiceID: task.serviceId,
    ...jobIterationOf(view, task),
    ...(slot === undefined ? {} : { Slot: slot }),
    ...(task.nodeId === undefined ? {} : { NodeID: task.nodeId }),
    ...(task.generics === undefined
      ? {}
      : { AssignedGenericResources: genericResources(task.generics) }),
    Status: {
      ...showStatus(withWait(view, task, revision?.template)),
      PortStatus: portsOf(task.status, revision?.hostPorts),
      ...(isLostWithNode(view, task) && { NodeDown: true }),
      ...(role && { Role: role, ...(detail && { RoleDetail: detail }) }),
    },
    DesiredState: task.desired,
    ...(task.addresses === undefined
      ? {}
      : {
          NetworksAttachments: task.addresses.map((attachment) => showAttachment(view, attachment)),
        }),
  };
}

/** The job run that the task belongs to; without a schedule, each run is a revision. */
function jobIterationOf(view: StoreView, task: Task): Pick<ShownTask, "JobIteration"> {
  if (task.run !== undefined) return { JobIteration: { Index: task.run } };
  const service = view.service(task.serviceId);
  if (service === undefined || !isJob(service.frame)) return {};
  return { JobIteration: { Index: task.revision } };
}

/** Reports as the task's error what it waits for: its restart back-off, its node, or its volumes. */
function withWait(view: StoreView, task: Task, template: TaskSpec = {}): TaskStatus {
  const { status } = task;
  const policy = template.RestartPolicy ?? {};
  const error =
    describeBackOff(task, policy, backOffSettings(view)) ??
    whyTaskStaysOnDownNode(view, task) ??
    describeStop(view, task) ??
    status.error ??
    (isLostWithNode(view, task) ? "its node is down" : undefined);
  return error === undefined ? status : { ...status, error };
}

function showStatus(status: TaskStatus): ShownStatus {
  return {
    Timestamp: formatTime(status.atMs),
    State: status.state,
    Message: status.message,
    ...(status.error === undefined || status.error === "" ? {} : { Err: status.error }),
    ...(status.container === undefined ? {} : { ContainerStatus: showContainer(status.container) }),
    ...(status.notReady && {
      NotReady: { Reason: status.notReady.reason, Overdue: status.notReady.isOverdue },
    }),
  };
}

function showContainer(container: ContainerStatus): NonNullable<ShownStatus["ContainerStatus"]> {
  return {
    ContainerID: container.containerId,
    PID: container.pid,
    ExitCode: container.exitCode ?? 0,
  };
}

function portsOf(
  { ports = [] }: TaskStatus,
  specified: readonly HostPortConfig[] = [],
): NonNullable<ShownStatus["PortStatus"]> {
  if (ports.length === 0) return {};
  return {
    Ports: ports.map(({ protocol, publishedPort, targetPort }) => {
      const candidates = specified.filter(
        ({ Protocol = "tcp", TargetPort }) => Protocol === protocol && TargetPort === targetPort,
      );
      const { HostAddresses } =
        candidates.find(({ PublishedPort }) => PublishedPort === publishedPort) ??
        candidates.find(({ PublishedPort = 0 }) => PublishedPort === 0) ??
        {};
      return {
        Protocol: protocol,
        TargetPort: targetPort,
        PublishedPort: publishedPort,
        PublishMode: "host",
        ...(HostAddresses && { HostAddresses: [...HostAddresses] }),
      };
    }),
  };
}
