/** Reads from the dry run of an update whether it leaves the service without a serving task, and why. */
import type { ServicePlan } from "../../../../../../shared/docker-api/plan-and-explain.js";
import { writtenMount } from "../../../../../../shared/model/default-order.js";
import { isScheduled } from "../../../../../../shared/model/schedule.js";
import { isJob } from "../../../../../../shared/model/service.js";
import type { Task } from "../../../../../../shared/model/task.js";
import type { AcceptedSpec } from "../../../../../api/services/core/service-changes.js";

interface UpdatedService extends AcceptedSpec {
  /** The new tasks take over anonymous volumes. */
  readonly inheritsVolumes: boolean;
}

/** @param serving the tasks that serve before the update */
export function interruptionOf(
  spec: UpdatedService,
  serving: readonly Task[],
  { Steps, Totals }: ServicePlan,
): string | undefined {
  if (serving.length === 0 || isJob(spec.frame) || isScheduled(spec.frame)) return undefined;
  const left = new Set<string | undefined>(serving.map(({ id }) => id));
  for (const { Acts } of Steps) {
    for (const { Do, Order, TaskID } of Acts)
      if (Do === "stop" || Order === "stop-first") left.delete(TaskID);
    if (left.size === 0) {
      if (Totals.Created === 0) return "its tasks stop, and no others start";
      return Acts.some(({ To }) => To !== undefined)
        ? whyStoppedFirst(spec, serving.length)
        : "its tasks stop before others have a node";
    }
    // A new task serves before the next step.
    if (Acts.some(({ To }) => To !== undefined)) return undefined;
  }
  return undefined;
}

function whyStoppedFirst(
  { frame, inheritsVolumes, template }: UpdatedService,
  count: number,
): string {
  const what =
    count === 1
      ? "its only task stops before the new one starts"
      : `all of its ${count} tasks stop at once, before the new ones start`;
  const written = writtenMount(template);
  if (count === 1 && inheritsVolumes && written === undefined)
    return `${what}, which takes over its anonymous volumes`;
  if (frame.UpdateConfig?.Order === "start-first") return `${what}, as no node has room for both`;
  if (count > 1) return `${what}; a lower update_config.parallelism avoids that`;
  if (written !== undefined) return `${what}, as the service writes to ${written.Source ?? ""}`;
  if (frame.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host"))
    return `${what}, which needs the same port of a host`;
  return `${what}; update_config.order: start-first avoids that`;
}
