/**
 * A database learns a new password from its own secret, so a client that gets the secret first
 * cannot log in. When both are updated to a new version of a secret, the client's update waits for
 * the database's. A database is a service with a primary check.
 */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { canaryRevision } from "../../../../../shared/model/canary.js";
import { hasPrimaryCheck } from "../../../../../shared/model/primary.js";
import { hasMembers } from "../../../../../shared/model/replicated-volumes.js";
import type { Service } from "../../../../../shared/model/service.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isRollback, isUpdateInProgress } from "./update-settings.js";

export function isDatabase(view: StoreView, service: Service): boolean {
  return hasPrimaryCheck(templateOf(view, service));
}

/** The database whose update must end before this service replaces a task. */
export function awaitedDatabase(view: StoreView, client: Service): Service | undefined {
  // A database may need other members, such as those of etcd, to become ready.
  if (isRollback(client.update) || isDatabase(view, client) || hasMembers(client)) return undefined;
  const rotated = rotatedSecrets(view, client);
  if (rotated.length === 0) return undefined;
  return view.services().find((service) => isGettingAny(view, service, rotated));
}

function isGettingAny(view: StoreView, service: Service, secretIds: readonly string[]): boolean {
  // Canaries wait for a user, who may want to try the client first.
  if (!isDatabase(view, service) || canaryRevision(service) !== undefined) return false;
  const shared = secretsOf(templateOf(view, service))
    .map(({ id }) => id)
    .filter((id) => secretIds.includes(id));
  if (shared.length === 0) return false;
  if (isUpdateInProgress(service.update)) return true;
  return rotatedSecrets(view, service).some((id) => shared.includes(id));
}

/** The ids of the service's secrets of which one of its tasks has another version. */
export function rotatedSecrets(view: StoreView, service: Service): string[] {
  const wanted = secretsOf(templateOf(view, service));
  if (wanted.length === 0) return [];
  const revisions = new Set<number>();
  view.visitTasksOfService(service.id, ({ desired, revision, status }) => {
    if (shouldRun(desired) && !isTerminal(status.state)) revisions.add(revision);
  });
  const inUse = [...revisions].flatMap((number) =>
    secretsOf(view.revision(service.id, number)?.template),
  );
  return wanted
    .filter(({ id, target }) => inUse.some((used) => used.target === target && used.id !== id))
    .map(({ id }) => id);
}

function templateOf(view: StoreView, { id, revision }: Service): TaskSpec | undefined {
  return view.revision(id, revision)?.template;
}

/**
 * The target identifies a secret across versions, because a stack may replace a secret by one of
 * another name.
 */
function secretsOf(template: TaskSpec | undefined): { id: string; target: string | undefined }[] {
  const references = template?.ContainerSpec?.Secrets ?? [];
  return references.map(({ File, SecretID }) => ({ id: SecretID ?? "", target: File?.Name }));
}
