/** Names the findings that may explain why a service does not work. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import {
  type Node,
  nodeAvailability,
  nodeHostname,
  shownNetworkFault,
} from "../../../../../shared/model/node.js";
import { hasPrimaryCheck } from "../../../../../shared/model/primary.js";
import { fits, offeredResources, reservationOf } from "../../../../../shared/model/resources.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import type { Task } from "../../../../../shared/model/task.js";
import { volumesOfUser } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import { userOfTask } from "../../../../scheduling/volumes/core/model/mounts.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { type Finding, findingKey, type RuleInput } from "../finding.js";
import { nodeArguments } from "./node-arguments.js";

/** The nodes are read once for all services, because a large cluster has thousands of both. */
export interface ServiceRuleInput extends RuleInput {
  /** The nodes for which a task may have to wait. */
  readonly impairedNodes: readonly Node[];
  readonly argumentOf: (node: Node) => string;
}

export function serviceRuleInput(input: RuleInput): ServiceRuleInput {
  const { view } = input;
  const impairedNodes = view
    .nodes()
    .filter(
      (node) =>
        isAbsent(node) ||
        hasFullDisk(node) ||
        hasNetworkFault(node) ||
        nodeAvailability(node) !== "active",
    );
  return { ...input, impairedNodes, argumentOf: nodeArguments(view) };
}

export function serviceSubject({ frame }: Service): Pick<Finding, "stacks" | "subject"> {
  const stack = frame.Labels?.[STACK_LABEL];
  return {
    subject: { Type: "service", Name: serviceName(frame) },
    stacks: stack === undefined ? [] : [stack],
  };
}

/** The findings that mean that a service lacks working tasks. */
export function taskCauses(name: string): string[] {
  return [findingKey("service.crashing", name), findingKey("service.replicas", name)];
}

/**
 * The nodes that may be the reason why the task does not work: its own node, or, if it has none,
 * the impaired nodes that its constraints allow and that are large enough.
 */
export function suspectNodes({ impairedNodes, view }: ServiceRuleInput, task: Task): Node[] {
  if (task.nodeId !== undefined) {
    const node = view.node(task.nodeId);
    return node === undefined ? [] : [node];
  }
  const template = view.revision(task.serviceId, task.revision)?.template ?? {};
  const constraints = parseConstraints(template.Placement?.Constraints ?? []);
  const reserved = reservationOf(template);
  return impairedNodes.filter(
    (node) => matchesNode(constraints, node) && fits(reserved, offeredResources(node)),
  );
}

export function hostCauses({ argumentOf }: ServiceRuleInput, nodes: readonly Node[]): string[] {
  return [
    ...nodes.filter(isAbsent).map((node) => findingKey("node.down", argumentOf(node))),
    ...nodes.filter(hasFullDisk).map((node) => findingKey("node.disk", nodeHostname(node))),
    ...nodes.filter(hasNetworkFault).map((node) => findingKey("node.network", nodeHostname(node))),
  ];
}

/** The findings that may explain why a task waits for its volumes. */
export function volumeCauses(view: StoreView, task: Task): string[] {
  const user = userOfTask(view, task);
  const volumes = user === undefined ? [] : volumesOfUser(view, user);
  return volumes.map(({ key }) => findingKey("volume.copies", key));
}

function isAbsent({ status }: Node): boolean {
  return status.state !== "ready";
}

/** A disk that is only filling stops no task. */
function hasFullDisk({ description }: Node): boolean {
  return description?.Disk?.Full !== undefined;
}

function hasNetworkFault({ description }: Node): boolean {
  return shownNetworkFault(description) !== undefined;
}

/**
 * A service needs the services of its `depends_on`, and the databases of its stack. Such a service
 * explains a failure only if it has no primary or no running task.
 */
export function dependencyCauses(view: StoreView, service: Service): string[] {
  const stack = service.frame.Labels?.[STACK_LABEL];
  if (stack === undefined) return [];
  const needed = dependenciesOf(view, stack, serviceName(service.frame));
  const causes: string[] = [];
  for (const other of servicesOf(view, stack)) {
    const name = serviceName(other.frame);
    const isDatabase = hasPrimaryCheck(view.revision(other.id, other.revision)?.template);
    const isNeeded = isDatabase || needed.has(name);
    if (other.id === service.id || !isNeeded) continue;
    causes.push(findingKey("service.primary", name));
    if (view.countTasksOfService(other.id).running === 0) causes.push(...taskCauses(name));
  }
  return causes;
}

/**
 * A server that waits for a migration also needs the migration's database. The result includes the
 * service itself.
 */
function dependenciesOf(view: StoreView, stack: string, service: string): Set<string> {
  const declared = releasesOf(view, stack).at(-1)?.Source?.Services ?? [];
  const names = new Set([service]);
  for (const name of names) {
    const { DependsOn = [] } = declared.find(({ Name }) => Name === name) ?? {};
    for (const { Name } of DependsOn) names.add(Name);
  }
  return names;
}
