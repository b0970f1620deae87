/** The copy of a service that a restore leaves running beside it. It is a helper that has outlived its operation. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { assert } from "../../../../../shared/errors/assert.js";
import {
  BACKUP_HELPER_LABEL,
  HELPER_OPERATION_LABEL,
  isRestoredCopy,
  RESTORED_COPY_LABEL,
} from "../../../../../shared/model/backup.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { isLostWithNode } from "../../../../orchestration/orchestrator/core/node-eligibility.js";
import type { Change } from "../../../../store/core/change.js";
import { serviceSubset } from "../../../../store/core/service-subset.js";
import type { StoreView } from "../../../../store/core/view.js";

const SUFFIX = "-restored";
const NAME_LENGTH_MAX = 63;
const CHECK_LABEL = /^skep\.(?:ready|primary)\b/;

export interface RestoredCopy {
  readonly service: Service;
  /** Describes to users what was restored. */
  readonly source: string;
  /** The task is absent once the copy has stopped. */
  readonly task?: Task;
}

const restoredServices = serviceSubset(({ frame }) => isRestoredCopy(frame));

export function findRestoredCopy(view: StoreView, key: string): RestoredCopy | undefined {
  const service = restoredServices(view).find(
    ({ frame }) => frame.Labels?.[BACKUP_HELPER_LABEL] === key,
  );
  if (service === undefined) return undefined;
  const source = service.frame.Labels?.[RESTORED_COPY_LABEL] ?? "";
  // A task from after the restore would have started empty.
  const task = view
    .tasksOfService(service.id)
    .filter(({ createdAtMs }) => createdAtMs <= service.updatedAtMs)
    .find((task) => task.status.state === "running" && !isLostWithNode(view, task));
  return { service, source, ...(task && { task }) };
}

export function restoredCopyName({ frame }: Service): string {
  return serviceName(frame).slice(0, NAME_LENGTH_MAX - SUFFIX.length) + SUFFIX;
}

/** Takes a helper out of its operation, whose end would remove it. */
export function keepAsRestoredCopy(
  view: StoreView,
  { serviceId, source }: { readonly serviceId: ServiceId; readonly source: string },
): Change {
  const service = view.service(serviceId);
  assert(service !== undefined, "a step is planned in the transaction that writes it");
  const { [HELPER_OPERATION_LABEL]: _operation, ...labels } = service.frame.Labels ?? {};
  const frame = { ...service.frame, Labels: { ...labels, [RESTORED_COPY_LABEL]: source } };
  return { kind: "update-service", serviceId, frame, revision: service.revision };
}

/**
 * Adapts the template of a copy for the archive's command, which starts the server itself. The copy needs the
 * default bridge to reach the archive, and still has none of the service's networks.
 */
export function forArchive({ Networks: _networks, ...template }: TaskSpec): TaskSpec {
  const { Labels = {}, ...container } = template.ContainerSpec ?? {};
  return {
    ...template,
    ContainerSpec: {
      ...container,
      Labels: Object.fromEntries(Object.entries(Labels).filter(([key]) => !CHECK_LABEL.test(key))),
      Command: ["sleep", "2147483647"],
      Args: [],
      Init: true,
      StopSignal: "SIGKILL",
      Healthcheck: { Test: ["NONE"] },
    },
  };
}
