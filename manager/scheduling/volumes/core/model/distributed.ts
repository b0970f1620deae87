/**
 * Distributed data is replicated by the tasks of a service, or is on shared storage. Its record has a policy
 * and backups but no current copy, so it binds no task to a node.
 */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { isBackupHelper } from "../../../../../shared/model/backup.js";
import { backupPolicyOf, backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import type { Service } from "../../../../../shared/model/service.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import {
  isSharedMount,
  sharedVolumes,
} from "../../../../../shared/model/volumes/shared-volumes.js";
import { REPLICATED_SUFFIX } from "../../../../../shared/model/volumes/volume-key.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { borrowsVolumes, hasPlaceholders } from "./mounts.js";

/** The names in the service's policies, by the keys that they have if their data is distributed. */
export function declaredSources(service: Service): ReadonlyMap<string, string> {
  const sources = borrowsVolumes(service) ? [] : [...backupSettingsOf(service.frame.Labels).keys()];
  return new Map(
    sources
      .map((source) => [replicatedKey(service, source) ?? source, source] as const)
      .filter(([key]) => !hasPlaceholders(key)),
  );
}

export function distributedPolicy(
  view: StoreView,
  service: Service,
  key: string,
): Volume["policy"] {
  const { Labels } = service.frame;
  const kind = key.endsWith(REPLICATED_SUFFIX) ? "replicated" : "shared";
  const source = kind === "shared" ? key : (declaredSources(service).get(key) ?? "");
  const mount = mountOf(view, service, source);
  if (mount === undefined || (kind === "shared" && !isSharedMount(mount))) return undefined;
  const settings = backupPolicyOf(Labels, source) && backupSettingsOf(Labels).get(source);
  return settings && { settings, serviceId: service.id, distributed: { kind, source } };
}

export function mountOf(
  view: StoreView,
  service: Service,
  source: string,
  revision = service.revision,
): Mount | undefined {
  const { Mounts = [] } = view.revision(service.id, revision)?.template.ContainerSpec ?? {};
  return Mounts.find(({ Source, Type }) => Type === "volume" && Source === source);
}

/** The services of which any revision mounts the shared volume. Helpers of backups are left out. */
export function servicesOnShare(view: StoreView, name: string): readonly Service[] {
  return view
    .services()
    .filter(
      ({ frame, id }) =>
        !isBackupHelper(frame) &&
        view.revisions(id).some(({ template }) => sharedVolumes(template).includes(name)),
    );
}

/** The placed tasks that have not ended, and mount the shared volume. */
export function tasksOnShare(view: StoreView, name: string): readonly Task[] {
  return servicesOnShare(view, name).flatMap((service) =>
    view
      .tasksOfService(service.id)
      .filter((task) => isPlaced(task) && !isTerminal(task.status.state))
      .filter(({ revision }) => mountOf(view, service, name, revision)),
  );
}
