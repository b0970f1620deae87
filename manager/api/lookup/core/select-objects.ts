/** Applies the filters of list requests for services, tasks and nodes. */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { type Node, nodeHostname, nodeRole } from "../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { DESIRED_STATES, OBSERVED_STATES } from "../../../../shared/model/task-state.js";
import { ServiceContext } from "../../../orchestration/orchestrator/core/service-context.js";
import { taskName } from "../../../store/core/task-name.js";
import type { StoreView } from "../../../store/core/view.js";
import { checkKeywords, type Filters, passes, passesKeyword, passesLabels } from "./filters.js";
import { findNode, findService } from "./find-object.js";

export const SERVICE_FILTERS = ["id", "name", "label", "mode", "runtime"] as const;
export const TASK_FILTERS = [
  "id",
  "name",
  "label",
  "service",
  "node",
  "desired-state",
  "_up-to-date",
  "up-to-date",
  "runtime",
] as const;
export const NODE_FILTERS = ["id", "name", "label", "node.label", "membership", "role"] as const;

/** The only supported runtime, and the default. */
const RUNTIME = "container";

export function selectServices(view: StoreView, filters: Filters): readonly Service[] {
  return view.services().filter((service) => {
    return (
      passes(filters, "id", (prefix) => service.id.startsWith(prefix)) &&
      passes(filters, "name", (prefix) => serviceName(service.frame).startsWith(prefix)) &&
      passesLabels(filters, "label", service.frame.Labels) &&
      passes(filters, "mode", (value) => modeWord(service.frame) === value) &&
      passes(filters, "runtime", (value) => value === RUNTIME || value === "")
    );
  });
}

function modeWord({ Mode: mode = {} }: ServiceFrame): string {
  if (mode.Global !== undefined) return "global";
  if (mode.ReplicatedJob !== undefined) return "replicated-job";
  return mode.GlobalJob === undefined ? "replicated" : "global-job";
}

/**
 * @throws MalformedRequestError; NotFoundError or AmbiguousError for a referenced service or node
 */
export function selectTasks(view: StoreView, filters: Filters): readonly Task[] {
  checkKeywords(filters, "desired-state", [...DESIRED_STATES, ...OBSERVED_STATES]);
  const services = filters.get("service")?.map((named) => findService(view, named).id);
  const nodes = filters.get("node")?.map((named) => findNode(view, named).id);
  const upToDate = ["_up-to-date", "up-to-date"].some((key) => (filters.get(key) ?? []).length > 0);
  const isUpToDate = upToDateIn(view);
  return candidates(view, services, nodes).filter(
    (task) =>
      (nodes === undefined ||
        nodes.length === 0 ||
        (task.nodeId !== undefined && nodes.includes(task.nodeId))) &&
      passes(filters, "id", (prefix) => task.id.startsWith(prefix)) &&
      passes(filters, "name", (prefix) => taskName(view, task).startsWith(prefix)) &&
      // Tasks have no labels of their own: Docker compares those of the service.
      passesLabels(filters, "label", view.service(task.serviceId)?.frame.Labels) &&
      passesKeyword(filters, "desired-state", task.desired) &&
      passes(filters, "runtime", (value) => value === RUNTIME || value === "") &&
      (!upToDate || isUpToDate(task)),
  );
}

/** Uses the store's index by service or node if the filters name one. */
function candidates(
  view: StoreView,
  services: readonly Service["id"][] = [],
  nodes: readonly Node["id"][] = [],
): readonly Task[] {
  if (services.length > 0) return [...new Set(services)].flatMap((id) => view.tasksOfService(id));
  if (nodes.length > 0) return [...new Set(nodes)].flatMap((id) => view.tasksOfNode(id));
  return view.tasks();
}

/** Up to date is what the orchestrator does not replace: clients wait for such tasks. */
export function upToDateIn(view: StoreView): (task: Task) => boolean {
  const contexts = new Map<Service, ServiceContext>();
  return (task) => {
    const service = view.service(task.serviceId);
    if (service === undefined) return false;
    const context = contexts.get(service) ?? new ServiceContext(view, service, NO_TIME, new Map());
    contexts.set(service, context);
    return context.isCurrent(task);
  };
}

const NO_TIME = { nowMs: 0, atMs: 0 };

const MEMBERSHIPS = ["pending", "accepted"] as const;

/** @throws MalformedRequestError */
export function selectNodes(view: StoreView, filters: Filters): readonly Node[] {
  checkKeywords(filters, "role", ["worker", "manager"]);
  checkKeywords(filters, "membership", MEMBERSHIPS);
  return view.nodes().filter(
    (node) =>
      passes(filters, "id", (prefix) => node.id.startsWith(prefix)) &&
      passes(filters, "name", (prefix) => nodeHostname(node).startsWith(prefix)) &&
      passesLabels(filters, "label", node.description?.Engine?.Labels) &&
      passesLabels(filters, "node.label", node.spec.Labels) &&
      passesKeyword(filters, "role", nodeRole(node)) &&
      // Nodes in the store have been accepted.
      passesKeyword(filters, "membership", "accepted"),
  );
}
