/** Carries out the planner's effects on the ports, and shows users how far they are. */
import { within } from "../../../../shared/async/time-limit.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { NodeMoments, ReceivedMoment } from "../../../../shared/model/standby/moment.js";
import type { CopyProgress } from "../../../../shared/model/volumes/volume-orders.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import type { LeaseGrantor } from "../../../../shared/standby/lease-grantor.js";
import type { NodeRooms } from "../../../dispatcher/node-access/tunnels/node-rooms.js";
import { isBeingCancelled } from "../../../scheduling/volumes/core/model/operation-kinds.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { type ChangedFacts, updateRecord } from "../../../store/records/write-records.js";
import type { StoreAccess } from "../../../store/store-access.js";
import type { BackupStorage } from "../backups/backup-storage.js";
import type { Answer, Effect } from "./core/step.js";
import { type NodeVolumes, readMoments } from "./transport/node-volumes.js";
import { showSettings } from "./write-step.js";

/** Each report is an entry of the replicated log. */
const PROGRESS_PERIOD_MS = SECOND_MS;
/** A node answers from its memory, and is asked again after a failure. */
const MOMENTS_LIMIT_MS = 3 * SECOND_MS;

export interface EffectOptions {
  readonly store: StoreAccess;
  readonly nodes: NodeVolumes;
  readonly rooms: Pick<NodeRooms, "read" | "sizeOf">;
  readonly storage: BackupStorage;
  readonly leases: Pick<LeaseGrantor, "untilEnded">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** @throws what the port throws */
export async function carryOut(
  options: EffectOptions,
  effect: Effect,
  signal: AbortSignal,
  operationId: string,
): Promise<Answer> {
  const { rooms, storage, store } = options;
  if (effect.kind === "close") {
    await storage.close(operationId, signal);
    return {};
  }
  if (effect.kind === "end-of-leases") {
    await options.leases.untilEnded(effect.leaseIds, signal);
    return {};
  }
  const onStep = (step: string): void => showStep(options, operationId, step);
  const job = { operationId, nodeId: effect.nodeId, signal, onStep };
  switch (effect.kind) {
    case "order":
      return giveOrder(options, effect, signal, operationId);
    case "moments":
      return askForMoments(options, effect, signal);
    case "room":
      return { room: (await rooms.read(effect, signal))?.Volumes };
    case "size":
      return { sizeBytes: await rooms.sizeOf(effect, signal) };
    case "stored-size":
      return { sizeBytes: await storage.storedBytes(job, effect.snapshot) };
    case "set-up":
      await storage.setUp(job);
      await store.update(showSettings);
      return {};
    case "remove-former-keys":
      return { otherKeys: await storage.removeFormerKeys(job) };
    case "list":
      return { listing: await storage.list(job) };
    case "upload":
      return { uploaded: await storage.upload(job, effect.upload) };
    case "download":
      await storage.download(job, effect.downloads);
      return {};
    case "overwrite":
      await untilCancelled(store, operationId, (cancelled) =>
        storage.overwrite(job, effect.overwrite, cancelled),
      );
      return {};
    case "verify":
      return { failedChecks: await storage.verify(job, effect.downloads) };
    case "restore-dump":
      return { restored: await storage.restoreDump(job, effect.download) };
    case "restore-archive":
      return { restored: await storage.restoreArchive(job, effect.restore) };
    case "read-archive":
      return {
        archive: await storage.readArchive(job, effect.member),
      };
    case "flush-archive":
      await storage.flushArchive(job, effect.member);
      return {};
    case "expired":
      return { expired: await storage.expired(job, effect.key, effect.keep) };
    case "forget":
      await storage.forget(job, effect.ids);
      return {};
  }
}

function askForMoments(
  { clock, nodes }: EffectOptions,
  { nodeId }: Extract<Effect, { kind: "moments" }>,
  signal: AbortSignal,
): Promise<Answer> {
  return within({ clock, signal }, MOMENTS_LIMIT_MS, "listing the snapshots", async (limited) => ({
    received: await readMoments(nodes, nodeId, limited.signal),
  }));
}

async function giveOrder(
  options: EffectOptions,
  { nodeId, order }: Extract<Effect, { kind: "order" }>,
  signal: AbortSignal,
  operationId: string,
): Promise<Answer> {
  const { clock, nodes } = options;
  let copiedBytes = 0;
  let moment: ReceivedMoment | undefined;
  let shownMs = clock.nowMs();
  const onProgress = ({ bytes, totalBytes }: CopyProgress): void => {
    copiedBytes = totalBytes;
    if (clock.nowMs() - shownMs < PROGRESS_PERIOD_MS) return;
    shownMs = clock.nowMs();
    show(options, operationId, { progress: { bytes, totalBytes } });
  };
  const onMoments = ({ moments }: NodeMoments): void => void ([moment] = moments);
  await nodes.carryOut(nodeId, order, { signal, onProgress, onMoments });
  return { copiedBytes, ...(moment && { moment }) };
}

/** @param work gets a signal that is aborted once a user has cancelled the operation */
async function untilCancelled(
  store: StoreAccess,
  operationId: string,
  work: (cancelled: AbortSignal) => Promise<void>,
): Promise<void> {
  const cancellation = new AbortController();
  const check = (): void => {
    const record = findRecord(store.committed, "volume-operation", operationId);
    if (isBeingCancelled(record?.facts))
      cancellation.abort(new FailedPreconditionError("it was cancelled"));
  };
  const watch = store.watch(check);
  try {
    check();
    await work(cancellation.signal);
  } finally {
    watch.close();
  }
}

export function showStep(options: EffectOptions, operationId: string, step: string): void {
  show(options, operationId, { step, progress: undefined });
}

/** Nothing waits for this write, because services may be stopped meanwhile. */
function show(
  { logger, store }: EffectOptions,
  operationId: string,
  facts: ChangedFacts<"volume-operation">,
): void {
  store
    .update((tx) => {
      const record = findRecord(tx.view, "volume-operation", operationId);
      if (record !== undefined) updateRecord(tx, record, facts);
    })
    .catch((error: unknown) =>
      logger.debug({ operationId, error }, "the progress of an operation was not stored"),
    );
}
