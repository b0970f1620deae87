/** The state of a one-off task, as its client needs it. */
import type { OneOffStatus } from "../../../../shared/docker-api/one-off.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { OneOffFacts } from "../../../../shared/records/one-off.js";
import { volumePlace } from "../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../store/core/view.js";

export function showOneOff(
  view: StoreView,
  service: Service,
  { failure }: OneOffFacts,
): OneOffStatus {
  const [task] = view.tasksOfService(service.id);
  const names = { Name: serviceName(service.frame), ...(task && { TaskID: task.id }) };
  if (failure !== undefined) return { ...names, State: "failed", Message: failure };
  if (task !== undefined) return { ...names, ...stateOf(view, task) };
  const { wait } = volumePlace(view, service, 1, service.revision);
  return { ...names, State: "waiting", Message: wait?.reason ?? "" };
}

function stateOf(view: StoreView, { nodeId, status }: Task): Omit<OneOffStatus, "Name"> {
  const { container, error = "", message, state } = status;
  const ExitCode = container?.exitCode;
  if ((state === "complete" || state === "failed") && ExitCode !== undefined)
    return { State: "exited", Message: error, ExitCode };
  if (isTerminal(state)) return { State: "failed", Message: error || message };
  if (state === "running") return { State: "running", Message: "" };
  if (state === "ready" || state === "starting") return { State: "ready", Message: "" };
  const node = state === "preparing" ? nodeId && view.node(nodeId) : undefined;
  return { State: "waiting", Message: node ? `preparing on ${nodeHostname(node)}` : error };
}
