/** Reads the results of ended operations, which the histories of their volumes keep. */
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { EndedOperation } from "../../../../../shared/records/volume-operation.js";
import {
  allVolumes,
  repositoryFacts,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";

type VolumeResult = EndedOperation & { readonly key: string };

/** An operation has failed if it has for any of its volumes. */
export function endedOperations(view: StoreView): (EndedOperation & { volumes: string[] })[] {
  const owners = [{ ...repositoryFacts(view), key: CLUSTER_BACKUP }, ...allVolumes(view)];
  const byId = new Map<string, [VolumeResult, ...VolumeResult[]]>();
  for (const { backups, key } of owners) {
    for (const ended of backups.history) {
      const results = byId.get(ended.id);
      if (results === undefined) byId.set(ended.id, [{ ...ended, key }]);
      else results.push({ ...ended, key });
    }
  }
  return [...byId.values()].map((results) => ({
    ...(results.find(({ result }) => result === "failed") ?? results[0]),
    message: joinMessages(results),
    volumes: results.map(({ key }) => key),
  }));
}

/** Names the volumes if their messages differ. A failure that another message quotes is not repeated. */
function joinMessages(results: readonly { key: string; message: string }[]): string {
  const shown = results.filter(
    ({ message }) => !results.some((other) => other.message.endsWith(`failed: ${message}`)),
  );
  const [first = "", ...others] = new Set(shown.map(({ message }) => message));
  return others.length === 0
    ? first
    : shown.map(({ key, message }) => `${key}: ${message}`).join("; ");
}
