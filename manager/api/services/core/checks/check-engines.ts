/**
 * Rejects options that no node of the cluster supports: its engines would ignore them, and the
 * service would run without them.
 */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import { containerOptions } from "../../../../../shared/model/container-options.js";
import {
  type ContainerFeature,
  containerFeatures,
  describeRequirement,
  type EngineFeature,
  supportsFeature,
} from "../../../../../shared/model/engine-features.js";
import {
  effectiveRole,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../shared/model/node.js";
import { managersSupportProblem } from "../../../../../shared/model/option-support.js";
import { matchesPlatform, platformsOf } from "../../../../../shared/model/platform.js";
import { hasPrimaryCheck, PRIMARY_FORMAT } from "../../../../../shared/model/primary.js";
import { hasReadinessSettings, READINESS_FORMAT } from "../../../../../shared/model/readiness.js";
import { CONTAINER } from "../../../../../shared/settings/core/compose-keys.js";
import {
  SECRET_VARIABLES_FORMAT,
  secretVariables,
} from "../../../../../shared/template/core/secret-variables.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";

/** Maximum number of nodes in an error message. */
const NODES_SHOWN = 3;

/**
 * @param current the template before an update; the options that it already uses stay accepted
 * @throws InvalidArgumentError
 */
export function checkEngines(view: StoreView, template: TaskSpec, current: TaskSpec = {}): void {
  if (hasOptions(template) && !hasOptions(current)) checkManagers(view);
  if (hasReadinessSettings(template) && !hasReadinessSettings(current))
    checkReadableByManagers(view, READINESS_FORMAT);
  if (hasPrimaryCheck(template) && !hasPrimaryCheck(current))
    checkReadableByManagers(view, PRIMARY_FORMAT);
  if (hasSecretVariables(template) && !hasSecretVariables(current))
    checkReadableByManagers(view, SECRET_VARIABLES_FORMAT);
  const known = new Set(featuresOf(current).map(({ what }) => what));
  const features = featuresOf(template).filter(({ what }) => !known.has(what));
  if (features.length === 0) return;
  const nodes = view.nodes().filter((node) => mayRun(node, template));
  const missing = features.find((feature) => nodes.every((node) => !supports(node, feature)));
  if (missing === undefined || nodes.length === 0) return;
  const shown = nodes
    .slice(0, NODES_SHOWN)
    .map((node) => `${nodeHostname(node)} has ${engineVersion(node)}`);
  const more = nodes.length > NODES_SHOWN ? ` and ${nodes.length - NODES_SHOWN} more` : "";
  throw new InvalidFieldError(
    `${CONTAINER}.${missing.field}`,
    `ContainerSpec: ${describeRequirement(missing)}, which no node that could run the service has: ${shown.join(", ")}${more}`,
  );
}

function hasOptions({ ContainerSpec }: TaskSpec): boolean {
  return Object.keys(containerOptions(ContainerSpec)).length > 0;
}

function hasSecretVariables({ ContainerSpec }: TaskSpec): boolean {
  return secretVariables(ContainerSpec).length > 0;
}

function checkManagers(view: StoreView): void {
  const managers = view.nodes().filter((node) => effectiveRole(node) === "manager");
  const refusalReason = managersSupportProblem(managers.map(({ description = {} }) => description));
  if (refusalReason !== undefined) throw new InvalidArgumentError(refusalReason);
}

function featuresOf({ ContainerSpec: container = {} }: TaskSpec): readonly ContainerFeature[] {
  return containerFeatures(container.Mounts ?? [], container.Healthcheck);
}

/** Whether the node could run the task. A node that is down counts, because it may return. */
function mayRun(node: Node, template: TaskSpec): boolean {
  return (
    nodeAvailability(node) === "active" &&
    matchesPlatform(node, platformsOf(template)) &&
    matchesNode(parseConstraints(template.Placement?.Constraints ?? []), node)
  );
}

/** A node that has not reported its engine yet may support everything. */
function supports(node: Node, feature: EngineFeature): boolean {
  return supportsFeature(engineVersion(node), feature);
}

function engineVersion({ description }: Node): string {
  return description?.Engine?.EngineVersion ?? "";
}
