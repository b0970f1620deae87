/** Completes the services of a stack with the ids of their secrets and configs. */
import {
  type FindIds,
  resolveConfigs,
  resolveSecrets,
  withCredentialSpec,
} from "../operations/resolve-references.js";
import type { ServiceRequest, StackService } from "./specs/stack-spec.js";

/** A dry run finds objects by their names, because some do not exist yet. */
export const NAMES_AS_IDS: FindIds = (_kind, names) =>
  Promise.resolve(new Map(names.map((name) => [name, name])));

/** @throws UsageError if a secret or config does not exist */
export async function resolveServices(
  findIds: FindIds,
  services: readonly StackService[],
): Promise<ServiceRequest[]> {
  const resolved: ServiceRequest[] = [];
  for (const { secrets, configs, credentials, ...service } of services) {
    const own = {
      ...service.spec.TaskTemplate?.ContainerSpec,
      ...(secrets.length > 0 && { Secrets: await resolveSecrets(findIds, secrets) }),
      ...(configs.length > 0 && { Configs: await resolveConfigs(findIds, configs) }),
    };
    const container =
      credentials === undefined ? own : await withCredentialSpec(findIds, own, credentials);
    const task = { ...service.spec.TaskTemplate, ContainerSpec: container };
    resolved.push({ ...service, spec: { ...service.spec, TaskTemplate: task } });
  }
  return resolved;
}
