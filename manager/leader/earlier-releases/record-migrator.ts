/**
 * The leader's loop that moves the records of release 0.3.0 out of their secrets, once every manager
 * reads records. Each record moves within one command, and keeps its identity, version and age, so no
 * certificate is ordered and no notification is sent again. The next leader moves what is left.
 */
import type { SecretId } from "../../../shared/model/ids.js";
import { recordProblem } from "../../../shared/records/record.js";
import type { Change } from "../../store/core/change.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { recordsInSecrets } from "../../store/earlier-releases/core/records-in-secrets.js";
import type { Loop, LoopContext } from "../loops/loop.js";

/** The store searches all services for each secret that is removed, and chains take some kilobytes. */
const RECORDS_PER_COMMAND = 20;

export function recordMigrator({ store }: LoopContext): Loop {
  const hasWork = (): boolean => recordsInSecrets(store.committed).size > 0;
  return {
    name: "record migrator",
    wakesOn: ({ type }) => (type === "node" || type === "secret") && hasWork(),
    async pass() {
      if (!hasWork()) return;
      await store.update((tx) => {
        for (const change of planMigration(tx.view)) tx.apply(change);
      });
    },
  };
}

/** The changes of the next command. A secret whose label is no valid record stays as it is. */
export function planMigration(view: StoreView): Change[] {
  if (!isReadableByManagers(view, RECORDS_FORMAT)) return [];
  return [...recordsInSecrets(view).values()]
    .filter((record) => recordProblem(record) === undefined)
    .slice(0, RECORDS_PER_COMMAND)
    .flatMap((record): Change[] => [
      { kind: "remove-secret", secretId: record.uid as SecretId },
      { kind: "put-record", storedRecord: { ...record, isMigrated: true } },
    ]);
}
