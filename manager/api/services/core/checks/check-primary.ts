/** Checks the settings of a service's primary against each other, the other services and the nodes. */
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { overlayTargets } from "../../../../../shared/model/network.js";
import { nodeHostname, readableFormat } from "../../../../../shared/model/node.js";
import { hasPrimaryCheck, PRIMARY_FORMAT } from "../../../../../shared/model/primary.js";
import { primaryAlias } from "../../../../../shared/model/primary-alias.js";
import type { Service } from "../../../../../shared/model/service.js";
import { PRIMARY } from "../../../../../shared/model/settings/table/primary.js";
import { aliasConflict, type NamedSpec } from "../../../../store/core/alias-conflict.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @throws InvalidArgumentError */
export function checkPrimary({ TaskTemplate }: ServiceSpec): void {
  const labels = TaskTemplate?.ContainerSpec?.Labels;
  const { path, port } = PRIMARY.read(labels);
  if (path !== undefined && port === undefined)
    throw new InvalidArgumentError(
      `the path ${path} of the primary check needs a port: add --primary-port, or port to x-primary`,
    );
  const given = PRIMARY.settings.find(({ label }) => labels?.[label] !== undefined);
  if (given !== undefined && !hasPrimaryCheck(TaskTemplate))
    throw new InvalidArgumentError(
      `the ${given.name} of the primary needs a check: add --primary-cmd or --primary-port, or cmd or port to x-primary`,
    );
}

/**
 * @param spec the spec, with the ids of its networks in place of their names
 * @throws InvalidArgumentError
 */
export function checkPrimaryAliases(view: StoreView, id: ServiceId, spec: NamedSpec): void {
  const conflict = aliasConflict(view, id, spec);
  if (conflict !== undefined)
    throw new InvalidArgumentError(`${conflict}: give one of them another name or network`);
}

export function primaryWarnings(view: StoreView, { frame }: Service, template: TaskSpec): string[] {
  if (!hasPrimaryCheck(template)) return [];
  const alias = primaryAlias(frame, template);
  if (alias === undefined) return ["the primary check of a job is ignored."];
  const warnings: string[] = [];
  if (alias.kind === "additional" && overlayTargets(template).length === 0)
    warnings.push(`the alias ${alias.name} is ignored without an overlay network.`);
  if (alias.kind === "own" && frame.EndpointSpec?.Mode === "dnsrr")
    warnings.push(
      `dnsrr is ignored, because ${alias.name} is a virtual IP for the primary; tasks.${alias.name} lists the tasks.`,
    );
  const earlier = view
    .nodes()
    .filter((node) => node.description && readableFormat(node) < PRIMARY_FORMAT);
  if (earlier.length > 0)
    warnings.push(
      `on ${earlier.map(nodeHostname).join(", ")}, a primary is not found and connections to a former one are not reset, until Skep is upgraded there.`,
    );
  return warnings;
}
