/**
 * A database learns a new password from its own secret, so a client that gets the secret first cannot log in.
 * A deployment or rollback that gives a database a new secret therefore updates that database first.
 */
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { passwordNames } from "../../../../../shared/model/primary.js";
import { hasMembers } from "../../../../../shared/model/replicated-volumes.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { StagedService } from "./stage.js";

/**
 * Lists the services that must have converged before any other service changes.
 * @param changedSecrets the names of the secrets that get another version
 * @returns nothing if no database gets a new secret
 */
export function updatedBeforeClients(
  view: StoreView,
  services: readonly StagedService[],
  specs: readonly ServiceSpec[],
  changedSecrets: readonly string[],
): string[] {
  const written = services.filter(({ write }) => write !== "keep").map(({ name }) => name);
  const databases = specs
    .filter((spec) => written.includes(serviceName(spec)))
    .filter((spec) => getsNewPassword(view, spec, changedSecrets))
    .map(serviceName);
  if (databases.length === 0) return [];
  // A database may need other members, such as those of etcd, to become ready.
  const members = written.filter((name) => {
    const service = view.serviceByName(name);
    return service !== undefined && hasMembers(service);
  });
  const first = new Set([...databases, ...members]);
  for (const { dependencies, name } of services.toReversed())
    if (first.has(name)) for (const dependency of dependencies) first.add(dependency.name);
  return [...first];
}

/** The tasks decide, because an earlier deployment may have written the spec and then failed. */
function getsNewPassword(
  view: StoreView,
  spec: ServiceSpec,
  changedSecrets: readonly string[],
): boolean {
  const service = view.serviceByName(serviceName(spec));
  if (service === undefined) return false;
  const templates = view
    .tasksOfService(service.id)
    .filter(({ desired }) => shouldRun(desired))
    .map(({ revision }) => view.revision(service.id, revision)?.template);
  return passwordNames([spec]).some((name) => {
    const currentId = view.secretByName(name)?.id;
    const hasCurrent = (template: TaskSpec | undefined): boolean =>
      template?.ContainerSpec?.Secrets?.some(({ SecretID }) => SecretID === currentId) === true;
    return changedSecrets.includes(name) || !templates.every(hasCurrent);
  });
}
