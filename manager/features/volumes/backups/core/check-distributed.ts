/** Checks the backup policy of replicated data, or of a volume whose content is not on its node. */
import { backupPolicyOf, backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { isSharedMount } from "../../../../../shared/model/volumes/shared-volumes.js";
import { VolumeIndex } from "../../../../scheduling/volumes/core/lookup/volume-index.js";
import { mountOf } from "../../../../scheduling/volumes/core/model/distributed.js";
import { hasPlaceholders } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @returns why the service cannot have its policy for this volume; undefined if it can */
export function distributedProblem(
  view: StoreView,
  service: Service,
  source: string,
): string | undefined {
  const mount = mountOf(view, service, source);
  if (mount === undefined) return "the service mounts no such volume";
  const key = replicatedKey(service, source);
  if (key !== undefined) return sameKeyProblem(view, service, key);
  if (!isSharedMount(mount))
    return "its content is neither in a volume of the node nor known to be shared: if all nodes see the same files there, give the volume x-shared: true, or the label skep.shared=true";
  const options = Object.values(mount.VolumeOptions?.DriverConfig?.Options ?? {});
  if (hasPlaceholders(source) || options.some(hasPlaceholders))
    return "a shared volume with backups needs a name and options without placeholders";
  const { recoverAfterMs, stopMs } = backupPolicyOf(service.frame.Labels, source) ?? {};
  if (recoverAfterMs !== undefined)
    return "a shared volume is not lost with a node, so it cannot be used with recover_after";
  if (stopMs !== undefined)
    return "a shared volume cannot be used with stop: use dump and load for a consistent copy";
  return undefined;
}

function sameKeyProblem(view: StoreView, service: Service, key: string): string | undefined {
  const other = view
    .index(VolumeIndex)
    .declarersOf(key)
    .find(({ id }) => id !== service.id);
  if (other !== undefined)
    return `service ${serviceName(other.frame)} has the backups ${key} already, and the members of replicated data are the tasks of one service`;
  const same = [...backupSettingsOf(service.frame.Labels).keys()].filter(
    (source) => replicatedKey(service, source) === key,
  );
  return same.length > 1
    ? `the backups of ${same.join(" and ")} would both be named ${key}`
    : undefined;
}
