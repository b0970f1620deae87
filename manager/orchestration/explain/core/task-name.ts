/** Display names of tasks: `web.3`, or `web.host1` for a global service. */
import type { ServiceId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";
import { type SlotKey, slotKey } from "../../orchestrator/core/slot.js";

export function taskName(view: StoreView, task: Task): string {
  return slotName(view, task.serviceId, slotKey(task));
}

/** Job slots are numbered from 0, as in Docker. */
export function slotName(view: StoreView, serviceId: ServiceId, key: SlotKey): string {
  const service = view.service(serviceId);
  const name = service === undefined ? serviceId : serviceName(service.frame);
  if (typeof key === "number") {
    const number = service?.frame.Mode?.ReplicatedJob === undefined ? key : key - 1;
    return `${name}.${number}`;
  }
  const node = view.node(key);
  return `${name}.${node === undefined ? key : nodeHostname(node)}`;
}
