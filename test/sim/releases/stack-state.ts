/** Reads the state of the simulated stack. */
import type { StoreView } from "../../../manager/store/core/view.js";
import { findRecord } from "../../../manager/store/records/core/read-records.js";
import type { Task } from "../../../shared/model/task.js";
import type { Facts } from "../../../shared/records/record.js";
import type { CheckContext } from "../whole/check-context.js";
import { STACK } from "./versions.js";

export function imageOf(
  view: StoreView,
  { revision, serviceId }: Pick<Task, "revision" | "serviceId">,
): string {
  return view.revision(serviceId, revision)?.template.ContainerSpec?.Image ?? "";
}

/** The tasks whose containers run, whatever the managers know. */
export function runningTasks(context: CheckContext, name: string): Task[] {
  const service = context.view.serviceByName(name);
  if (service === undefined) return [];
  return context.view.tasksOfService(service.id).filter((task) => context.runs(task));
}

export function currentLease(view: StoreView): Facts<"deployment"> | undefined {
  return findRecord(view, "deployment", STACK)?.facts;
}
