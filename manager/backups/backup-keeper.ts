/**
 * The leader's loop for backups. For each volume it keeps the record in line with the policy, carries out
 * the record's operation, and cleans up after it.
 *
 * Services are stopped only while this leader works on an operation: the stop ends with the operation,
 * whatever its result, and a new leader ends it before anything else. The exception is a volume that a
 * restore has removed, which is put back first.
 */
import { childController } from "../../shared/async/signals.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import {
  ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { type BackupRun, CLUSTER_BACKUP, type EndedRun } from "../../shared/model/backup.js";
import { backupSettingsOf, DEFAULT_BACKUP_TIMEOUT_MS } from "../../shared/model/backup-policy.js";
import { newId } from "../../shared/model/ids.js";
import { nodeHostname } from "../../shared/model/node.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import type { StoreEvent } from "../store/core/change.js";
import { Backups } from "./back-up.js";
import { cleanUp } from "./clean-up.js";
import { isLost, policyOf } from "./core/policies.js";
import { planRecord, recordOf, withEnd } from "./core/records.js";
import { type BackupOptions, Operation, putRecord, released, Work } from "./operation.js";
import { removeRepository } from "./repository.js";
import { restore } from "./restore.js";
import { readRepositoryOf } from "./set-up.js";
import { verify } from "./verify.js";

/** An operation keeps its place for as long as it runs, and a restore must find a free one. */
const VOLUMES_AT_ONCE = 128;
/** An operation that ends one leader after the other is given up. */
const ATTEMPTS_MAX = 3;
/** The wall clock may jump while a timer runs. */
const WAKE_MAX_MS = MINUTE_MS;
const CLEANUP_TRIES = 20;
/** Between recoveries that fail, beyond the policy's own time. */
const RECOVERY_PAUSE_MS = MINUTE_MS;

export class BackupKeeper implements LeaderLoop {
  readonly name = "backup keeper";
  readonly #options: BackupOptions;
  readonly #loop: ControlLoop<string>;
  readonly #backups = new Backups();
  readonly #running = new Map<
    string,
    { readonly id: string; readonly abort: (why: Error) => void }
  >();
  readonly #lostSinceMs = new Map<string, number>();

  constructor(options: BackupOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({
      ...options,
      name: this.name,
      concurrency: VOLUMES_AT_ONCE,
      reconcile: (volume, signal) => this.#reconcile(new Work(options, volume, signal)),
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { store } = this.#options;
    const watch = store.watch(({ events }) => {
      for (const event of events)
        for (const volume of this.#affectedBy(event)) this.#changed(volume);
    });
    try {
      for (const { id } of store.committed.backups()) this.#loop.enqueue(id);
      for (const { frame } of store.committed.services())
        for (const volume of backupSettingsOf(frame.Labels).keys()) this.#loop.enqueue(volume);
      await this.#loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  #affectedBy({ after, before, type }: StoreEvent): readonly string[] {
    const all = (): string[] => this.#options.store.committed.backups().map(({ id }) => id);
    if (type === "service") {
      if (before?.frame === after?.frame) return [];
      return [before, after].flatMap((one) => [...backupSettingsOf(one?.frame.Labels).keys()]);
    }
    if (type === "node") {
      if (before?.status.state !== after?.status.state) return all();
      const { committed } = this.#options.store;
      return committed
        .backups()
        .flatMap(({ id, superseded }) =>
          superseded.some(({ nodeId }) => nodeId === after?.id) ? id : [],
        );
    }
    if (type === "cluster") return before?.epoch === after?.epoch ? [] : all();
    if (type !== "backup" || after === undefined) return [];
    return (before?.settings === undefined) === (after.settings === undefined) ? [after.id] : all();
  }

  /** Ends an operation that was cancelled, or whose node is lost. */
  #changed(volume: string): void {
    this.#loop.enqueue(volume);
    const view = this.#options.store.committed;
    const running = this.#running.get(volume);
    const { id, nodeId, restored } = view.backup(volume)?.run ?? {};
    const node = nodeId === undefined ? undefined : view.node(nodeId);
    if (running?.id !== id) running?.abort(new FailedPreconditionError("it was cancelled"));
    else if (nodeId !== undefined && !restored && (node?.status.state ?? "down") === "down")
      running?.abort(
        new FailedPreconditionError(`node ${node ? nodeHostname(node) : nodeId} is down`),
      );
  }

  async #reconcile(work: Work): Promise<void> {
    await this.#plan(work);
    // A restore that has replaced the volume needs nothing else than its services.
    if (work.record.run?.restored === undefined) await this.#cleanUp(work);
    const { run } = work.record;
    if (run !== undefined) await this.#attempt(work, run);
  }

  /** After an election nodes take a moment to return, and a repeated operation needs a clean one. */
  async #cleanUp(work: Work): Promise<void> {
    for (let tries = 1; await cleanUp(work); tries++) {
      if (tries >= CLEANUP_TRIES) {
        this.#loop.enqueueAfter(work.volume, WAKE_MAX_MS);
        return;
      }
      await this.#options.clock.sleep(SECOND_MS, work.signal);
    }
  }

  async #plan({ view, volume }: Work): Promise<void> {
    const { clock, random, store } = this.#options;
    const recovers = policyOf(view, volume)?.policy.recoverAfterMs !== undefined;
    const sinceMs = this.#lostSinceMs.get(volume) ?? clock.nowMs();
    if (recovers && isLost(view, volume)) this.#lostSinceMs.set(volume, sinceMs);
    else this.#lostSinceMs.delete(volume);
    const lostForMs = this.#lostSinceMs.has(volume) ? clock.nowMs() - sinceMs : undefined;
    const wakeInMs = await store.update((tx) => {
      const before = tx.view.backup(volume);
      const plan = planRecord(tx.view, volume, { atMs: tx.atMs, runId: newId(random), lostForMs });
      const run = plan.record?.run;
      // No operation runs here now, so a stop is that of a former leader.
      const record =
        plan.record && run?.stops
          ? { ...plan.record, run: released(run, "interrupted") }
          : plan.record;
      if (volume === CLUSTER_BACKUP && run?.operation !== "set-up") removeRepository(tx, "next");
      if (record === undefined && before) tx.apply({ kind: "remove-backup", backupId: volume });
      if (record && canonicalText(record) !== canonicalText(before)) putRecord(tx, record);
      return plan.wakeInMs;
    });
    if (wakeInMs !== undefined) this.#loop.enqueueAfter(volume, Math.min(wakeInMs, WAKE_MAX_MS));
  }

  async #attempt({ signal, volume }: Work, stored: BackupRun): Promise<void> {
    const { clock, logger, store } = this.#options;
    using ending = childController(signal);
    const run = { ...stored, attempts: stored.attempts + 1 };
    const operation = new Operation(this.#options, volume, run, ending.signal);
    this.#running.set(volume, { id: run.id, abort: (why) => ending.abort(why) });
    let outcome: Pick<EndedRun, "message" | "result">;
    try {
      outcome = { result: "completed", message: await this.#carryOut(operation) };
    } catch (error) {
      if (signal.aborted) return;
      const level = error instanceof ClusterError ? "warn" : "error";
      logger[level]({ volume, operation: run.operation, error }, "an operation on backups failed");
      outcome = { result: "failed", message: describeFailure(operation, error as Error) };
    } finally {
      this.#running.delete(volume);
      ending.abort(new Error("the operation has ended"));
    }
    if (run.by === "recovery") this.#lostSinceMs.set(volume, clock.nowMs() + RECOVERY_PAUSE_MS);
    await store.update((tx) => {
      const record = recordOf(tx.view, volume);
      if (record.run?.id === run.id)
        putRecord(tx, withEnd(record, { ...outcome, endedAtMs: tx.atMs }));
    });
  }

  /** @returns the message of the result */
  async #carryOut(whole: Operation): Promise<string> {
    const { attempts, operation: kind, restored } = whole.run;
    if (attempts > ATTEMPTS_MAX && restored === undefined)
      throw new UnavailableError(`it was interrupted ${ATTEMPTS_MAX} times by a change of leader`);
    await whole.update((record) => ({ ...record, run: { ...record.run, attempts } }));
    const owned = policyOf(whole.view, whole.volume);
    const limitMs = owned?.policy.timeoutMs ?? DEFAULT_BACKUP_TIMEOUT_MS;
    return await whole.within(limitMs, `the ${kind}`, (operation) => {
      switch (kind) {
        case "backup":
          if (owned === undefined) throw new FailedPreconditionError("its policy was removed");
          return this.#backups.take(operation, owned);
        case "restore":
          return restore(operation);
        case "verify":
          return verify(operation);
        case "set-up":
        case "list":
          return readRepositoryOf(operation);
      }
    });
  }
}

/** The errors of connections to a node do not name it. */
function describeFailure({ record, view }: Operation, error: Error): string {
  const node = record.run?.nodeId && view.node(record.run.nodeId);
  const isOfNode = error instanceof ClusterError && error.code === "unavailable";
  if (!node || !isOfNode) return error.message;
  return `on node ${nodeHostname(node)}: ${error.message}`;
}
