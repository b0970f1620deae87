/** Warns of backup policies that a change ends, so that a file without them does not end backups unnoticed. */
import { backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import type { Service } from "../../../../../shared/model/service.js";
import { volumesNamed } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";

/**
 * @param view the state after the change
 * @param before the services that were changed or removed, as they were
 */
export function policyWarnings(view: StoreView, before: readonly Service[]): string[] {
  const former = new Set(before.flatMap(volumesWithPolicy));
  const declared = new Set(former.size === 0 ? [] : view.services().flatMap(volumesWithPolicy));
  return [...former]
    .filter((name) => !declared.has(name) && !volumesNamed(view, name).some(({ policy }) => policy))
    .map(
      (name) =>
        `volume "${name}" loses its backup policy, and is no longer backed up or recovered. Its backups stay in the repository.`,
    );
}

function volumesWithPolicy({ frame }: Service): string[] {
  return [...backupSettingsOf(frame.Labels).keys()];
}
