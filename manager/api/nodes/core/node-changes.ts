/**
 * Validates changes to a node by users, and turns them into store changes: spec updates, drains and
 * removals.
 */
import type { NodeSpec, UncheckedNodeSpec } from "../../../../shared/docker-api/node-spec.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import {
  AVAILABILITIES,
  isUnconfirmed,
  type Node,
  NODE_ROLES,
  nodeAvailability,
  nodeHostname,
  nodeRole,
} from "../../../../shared/model/node.js";
import { labelsProblem } from "../../../../shared/settings/core/check-labels.js";
import { minimumViolations } from "../../../orchestration/orchestrator/core/availability.js";
import { describeSwitches } from "../../../scheduling/volumes/core/volume-switches.js";
import type { Change } from "../../../store/core/change.js";
import { hasOtherHolder } from "../../../store/core/read-images.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * @throws MalformedRequestError for an unknown or missing role or availability; Docker has no
 * default for them.
 */
export function checkNodeSpec(sent: UncheckedNodeSpec): NodeSpec {
  const { Role: role = "", Availability: availability = "" } = sent;
  return {
    ...sent,
    Role: oneOf("Role", NODE_ROLES, role),
    Availability: oneOf("Availability", AVAILABILITIES, availability),
  };
}

/** Matches a value regardless of its case, as Docker does. */
function oneOf<Word extends string>(field: string, choices: readonly Word[], value: string): Word {
  const found = choices.find((choice) => choice === value.toLowerCase());
  if (found !== undefined) return found;
  throw new MalformedRequestError(`invalid ${field}: "${value}"`);
}

export function isDemotion(node: Node, spec: NodeSpec): boolean {
  return nodeRole(node) === "manager" && spec.Role === "worker";
}

/** Whether the node's desired role is worker, while it is still a member of the Raft group. */
export function isBeingDemoted(node: Node | undefined): boolean {
  return node?.manager !== undefined && nodeRole(node) === "worker";
}

/** @throws FailedPreconditionError for a demotion of the last manager; InvalidArgumentError */
export function planNodeUpdate(
  view: StoreView,
  node: Node,
  spec: NodeSpec,
  expectedVersion: number,
): Change {
  // An invalid label that an earlier release has stored must not prevent a drain.
  const changed = Object.entries(spec.Labels ?? {}).filter(
    ([label, value]) => node.spec.Labels?.[label] !== value,
  );
  const problem = labelsProblem("node", Object.fromEntries(changed));
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  if (isDemotion(node, spec)) {
    const managers = view.nodes().filter((other) => nodeRole(other) === "manager");
    if (managers.length <= 1) {
      throw new FailedPreconditionError("attempting to demote the last manager of the swarm");
    }
  }
  return { kind: "update-node", nodeId: node.id, expectedVersion, spec: withDrain(node, spec) };
}

/**
 * Keeps the deadline and the override while the node stays drained, because Docker's clients omit
 * these fields, and removes them when the drain ends.
 */
function withDrain(
  node: Node,
  { DrainDeadline: sent, DrainIgnoresMinAvailable: _sent, ...spec }: NodeSpec,
): NodeSpec {
  if (spec.Availability !== "drain") return spec;
  const deadline = sent ?? (isDrained(node) ? node.spec.DrainDeadline : undefined);
  return {
    ...spec,
    ...(deadline !== undefined && { DrainDeadline: deadline }),
    ...(node.spec.DrainIgnoresMinAvailable && { DrainIgnoresMinAvailable: true }),
  };
}

/** Lists the reasons why the drain of a node cannot stop all of its tasks now. */
export function drainWaits(view: StoreView, node: Node, atMs: number): string[] {
  if (!isDrained(node)) return [];
  return [
    ...minimumViolations(view, view.tasksOfNode(node.id)),
    ...describeSwitches(view, node, atMs),
  ];
}

/** @throws FailedPreconditionError a service needs the node's tasks for its minimum */
export function checkTasksAreSpare(view: StoreView, node: Node): void {
  const obstacles = minimumViolations(view, view.tasksOfNode(node.id));
  if (obstacles.length === 0) return;
  // After a restore, the tasks of a lost host count as ready until it is down.
  const remedy = isUnconfirmed(node) ? "wait until it connects or is down" : "drain it first";
  throw new FailedPreconditionError(
    `node ${nodeHostname(node)} cannot be removed, because ${obstacles.join("; ")}: ${remedy}, or use \`skep node rm --force --ignore-min-available ${nodeHostname(node)}\``,
  );
}

function isDrained(node: Node): boolean {
  return nodeAvailability(node) === "drain";
}

/**
 * Refuses the demotion of a manager that has the only copy of an image, because a worker serves no
 * images. A manager that is down can be demoted, or it could never be replaced.
 * @throws FailedPreconditionError
 */
export function checkCopiesRemain(view: StoreView, node: Node): void {
  if (node.status.state === "down") return;
  const last = view
    .images()
    .find((image) => image.holders.includes(node.id) && !hasOtherHolder(view, image, node.id));
  if (last === undefined) return;
  throw new FailedPreconditionError(
    `${nodeHostname(node)} has the only copy of the image ${last.names[0] ?? last.id}: try again when \`skep image ls\` shows a further copy`,
  );
}
