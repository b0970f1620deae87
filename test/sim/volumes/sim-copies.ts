/** Archives, and the restored copies of services. An archive is ideal: it always has the live data. */
import type { StorageJob } from "../../../manager/features/volumes/backups/backup-storage.js";
import { restoredCopyName } from "../../../manager/features/volumes/backups/core/restored-copy.js";
import type { Member, Restored } from "../../../manager/features/volumes/backups/core/transfers.js";
import type { JobContext } from "../../../manager/features/volumes/backups/job-context.js";
import {
  allHelpers,
  createHelper,
  removeHelpers,
  untilRunning,
} from "../../../manager/features/volumes/backups/operation-helpers.js";
import { policyOf } from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { Archive } from "../../../shared/records/backups.js";
import type { Term } from "../cluster/sim-manager.js";

/** A simulated member that starts empty does not restore the archive, so no other task has its identity. */
export function archiveOf({ taskId }: Member): Archive {
  return { address: "simulated", database: taskId, spans: [{ id: "all", fromMs: 0, bytes: 1 }] };
}

/** A real helper service, so that the cluster schedules it, and loses it with its host. */
export async function startCopy(
  term: Term,
  job: StorageJob,
  key: string,
  purpose: "check" | "keep",
): Promise<Restored> {
  await removeCopies(term, job.operationId, job.signal);
  const context = { ...term, ...job } as unknown as JobContext;
  const template = {
    ContainerSpec: { Image: "server" },
    Placement: { Constraints: [`node.id==${job.nodeId}`] },
  };
  const { service } = policyOf(term.store.committed, key) ?? {};
  const name = purpose === "keep" && service && { name: restoredCopyName(service) };
  const serviceId = await createHelper(context, { key, purpose: "service", template, ...name });
  await untilRunning(context, serviceId, "the copy");
  return { serviceId, note: "" };
}

export function removeCopies(term: Term, operationId: string, signal: AbortSignal): Promise<void> {
  const own = allHelpers(term.store.committed).filter(
    (helper) => helper.operationId === operationId,
  );
  return removeHelpers(
    { ...term, signal },
    own.map(({ id }) => id),
  );
}
