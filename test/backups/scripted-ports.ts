/** Disks and a repository in memory. Each call is logged as a line, and a test can act during it. */
import { Readable } from "node:stream";
import { text as readText } from "node:stream/consumers";

import type {
  BackupStorage,
  StorageJob,
} from "../../manager/features/volumes/backups/backup-storage.js";
import type {
  ArchiveRestore,
  Download,
  Overwrite,
  Restored,
  Upload,
} from "../../manager/features/volumes/backups/core/transfers.js";
import type { EffectOptions } from "../../manager/features/volumes/operations/effects.js";
import type {
  NodeVolumes,
  OrderContext,
} from "../../manager/features/volumes/operations/transport/node-volumes.js";
import { abortable } from "../../shared/async/signals.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../shared/model/ids.js";
import type { NodeOrder } from "../../shared/model/node-order.js";
import type { StandbyOrder } from "../../shared/model/standby/standby-orders.js";
import type { Archive, Snapshot } from "../../shared/records/backups.js";
import type { NewVolume } from "../../shared/rpc/volumes-rpc.js";

export interface DiskVolume {
  readonly node: string;
  readonly id: string;
  name: string;
  text: string;
  labels: Record<string, string>;
  options?: Record<string, string>;
  isPooled?: boolean;
}

export class ScriptedPorts implements NodeVolumes, BackupStorage {
  disks: DiskVolume[] = [];
  /** Newest first. The text `bad` fails its check, and `unreadable` makes an upload incomplete. */
  stored: { key: string; text: string; isByOperator?: boolean; snapshot: Snapshot }[] = [];
  /** The text of replicated or shared data. */
  live = "old";
  /** What the primary reports. */
  archive: Archive | undefined;
  /** Creates the helper service that has this text. */
  startCopy = (_job: StorageJob, _key: string, _text: string): Promise<Restored> =>
    Promise.reject(new Error("the test has scripted no copy"));
  readonly calls: string[] = [];
  /** By node. One that is left out cannot tell, as a node of release 0.4.0. Each disk has a reserve of 100 bytes. */
  freeBytes: Record<string, number> = {};
  /** Of every volume on its disk, and of every new backup as it is read and as it is stored. */
  sizes = { volume: 1, backup: 1, stored: 1 };
  /** The disks that the last load had to watch. */
  watched: Overwrite["disks"] = [];
  readonly rooms: EffectOptions["rooms"] = {
    read: ({ nodeId }) => {
      const FreeBytes = this.freeBytes[nodeId];
      if (FreeBytes === undefined) return Promise.resolve(undefined);
      const room = { Path: "/docker", FreeBytes, ReserveBytes: 100 };
      return Promise.resolve({ Volumes: room, Containers: room });
    },
    sizeOf: () => Promise.resolve(this.sizes.volume),
  };
  /** What each node reports beside its volumes. */
  readonly described: Record<string, NodeDescription> = {};
  /** Carries out the orders for pools. Without it, the nodes have no moments. */
  inPool: ((node: string, order: StandbyOrder, context: OrderContext) => Promise<void>) | undefined;
  onChange = (): void => undefined;
  readonly #hooks = new Map<string, () => unknown>();
  readonly #open = new Set<string>();
  #uploads = 0;

  /** Those for which a test has scripted something that has not happened yet. */
  get awaitedCalls(): string[] {
    return [...this.#hooks.keys()];
  }

  /** Acts once, before the next call that begins with the text takes effect. */
  during(call: string, act: () => unknown): void {
    this.#hooks.set(call, act);
  }

  refuse(call: string, message = "it has failed"): void {
    this.during(call, () => Promise.reject(new FailedPreconditionError(message)));
  }

  hang(call: string): void {
    this.during(call, () => new Promise(() => undefined));
  }

  find(node: string, name: string): DiskVolume | undefined {
    return this.disks.find((one) => one.node === node && one.name === name);
  }

  async carryOut(node: string, order: NodeOrder, context: OrderContext) {
    const { onMoments, onProgress, signal } = context;
    await this.#call(`${describeOrder(order)} on ${node}`, signal);
    if (this.inPool !== undefined && isForPool(order)) {
      await this.inPool(node, order, context);
      this.onChange();
      return;
    }
    if (order.kind === "create") {
      const { copy, isPooled = false, labels } = order;
      this.disks.push({ node, ...copy, text: "", labels, isPooled });
    }
    if (order.kind === "discard") this.disks = this.disks.filter(({ id }) => id !== order.copy.id);
    if (order.kind === "copy") {
      const { isPooled = false, from, to } = order;
      const copy = { ...this.find(from.nodeId, from.name)!, node, ...to, isPooled };
      this.disks = [...this.disks.filter(({ id }) => id !== copy.id), copy];
      onProgress?.({ bytes: copy.text.length, totalBytes: copy.text.length });
    }
    if (order.kind === "moments") onMoments?.({ moments: [], transfers: [] });
    if (order.kind === "drop-snapshots") {
      const { [order.key]: _dropped, ...Replications } = this.described[node]?.Replications ?? {};
      this.described[node] = { ...this.described[node], Replications };
    }
    if (order.kind === "snapshot")
      for (const { from, to } of order.copies.filter((one) => !this.find(node, one.to.name)))
        this.disks.push({ ...this.find(node, from.name)!, ...to });
    if (order.kind === "rename") {
      if (this.find(node, order.to)) throw new FailedPreconditionError("the name is taken");
      const copy = this.find(node, order.copy.name)!;
      Object.assign(copy, { name: order.to, labels: { ...copy.labels, ...order.labels } });
    }
    this.onChange();
  }

  async read(node: string, { name }: { readonly name: string }) {
    await this.#call(`read ${name} on ${node}`, new AbortController().signal);
    return Readable.from([]);
  }

  async write(
    node: string,
    { name, restoredAt, slot }: NewVolume,
    content: AsyncIterable<Uint8Array>,
  ) {
    const labels = { "skep.slot": slot, "skep.restored": restoredAt };
    this.disks.push({ node, id: `archive${node}`, name, text: await readText(content), labels });
    this.onChange();
  }

  remove(): Promise<void> {
    return Promise.reject(new Error("only nodes of earlier releases get this request"));
  }

  setUp(job: StorageJob) {
    return this.#use(job, "set-up");
  }

  async removeFormerKeys(job: StorageJob) {
    await this.#use(job, "remove former keys");
    return 0;
  }

  async list(job: StorageJob) {
    await this.#use(job, "list");
    return new Map(this.stored.map(({ key }) => [key, this.#of(key).map((one) => one.snapshot)]));
  }

  async upload(job: StorageJob, { atMs, isByOperator, key, lineage, source }: Upload) {
    const isLive = "taskId" in source || "share" in source;
    await this.#use(
      job,
      isLive
        ? `upload on ${job.nodeId}`
        : `upload ${source.content === "files" ? source.name : `${source.content} ${key}`}`,
    );
    const { text = isLive ? this.live : "" } =
      this.find(job.nodeId, source.content === "files" ? source.name : key) ?? {};
    const id = String(++this.#uploads).padStart(8, "0");
    this.stored.unshift({
      key,
      text,
      isByOperator,
      snapshot: { id, atMs, lineage, content: source.content, bytes: this.sizes.backup },
    });
    return { id, ...(text === "unreadable" && { incomplete: "a file is unreadable" }) };
  }

  storedBytes() {
    return Promise.resolve(this.sizes.stored);
  }

  async download(job: StorageJob, downloads: readonly Download[]) {
    await this.#use(job, "download");
    for (const one of downloads) this.find(job.nodeId, one.into)!.text = this.#textOf(one);
  }

  async overwrite(job: StorageJob, overwrite: Overwrite) {
    this.live = "partial";
    this.watched = overwrite.disks;
    await this.#use(job, `overwrite on ${job.nodeId}`);
    this.live = this.#textOf(overwrite);
  }

  async verify(job: StorageJob, downloads: readonly Download[]) {
    await this.#use(job, "verify");
    return new Map(
      downloads
        .filter((one) => this.#textOf(one) === "bad")
        .map(({ key }) => [key, "the check has failed"]),
    );
  }

  async restoreDump(job: StorageJob, download: Download) {
    await this.#use(job, "restore dump");
    return await this.startCopy(job, download.key, this.#textOf(download));
  }

  async restoreArchive(job: StorageJob, { key, purpose, span, untilMs }: ArchiveRestore) {
    await this.#use(job, `restore archive ${span.id} up to ${untilMs ?? "its end"}`);
    if (purpose === "check") return { serviceId: "removed" as ServiceId, note: "" };
    return await this.startCopy(job, key, "archived");
  }

  async readArchive({ nodeId, signal }: StorageJob) {
    await this.#call(`read archive on ${nodeId}`, signal);
    return this.archive;
  }

  flushArchive(job: StorageJob) {
    return this.#use(job, `flush archive on ${job.nodeId}`);
  }

  /** It knows only the rule of the last so many. */
  async expired(job: StorageJob, key: string, keep: readonly string[]) {
    await this.#use(job, `expired ${key}`);
    return this.#of(key)
      .slice(Number(/\d+/.exec(keep.join())?.[0]))
      .map(({ snapshot }) => snapshot.id);
  }

  async forget(job: StorageJob, ids: readonly string[]) {
    await this.#use(job, "forget");
    this.stored = this.stored.filter(({ snapshot }) => !ids.includes(snapshot.id));
  }

  close(operationId: string) {
    this.#open.delete(operationId);
    return Promise.resolve();
  }

  unclosed() {
    return [...this.#open];
  }

  #of(key: string) {
    return this.stored.filter((one) => one.key === key);
  }

  #textOf({ snapshot }: Download | Overwrite): string {
    return this.stored.find((one) => one.snapshot.id === snapshot.id)!.text;
  }

  #use({ operationId, signal }: StorageJob, call: string): Promise<void> {
    this.#open.add(operationId);
    return this.#call(call, signal);
  }

  async #call(text: string, signal: AbortSignal): Promise<void> {
    const call = withoutIds(text);
    this.calls.push(call);
    const [start = "", act] = [...this.#hooks].find(([one]) => call.startsWith(one)) ?? [];
    this.#hooks.delete(start);
    await abortable(Promise.resolve(act?.()), signal);
  }
}

export function withoutIds(text: string): string {
  return text.replaceAll(/\.(kept|scratch)-\w+/g, ".$1");
}

function isForPool(order: NodeOrder): order is StandbyOrder {
  return !["copy", "create", "discard", "hold", "rename"].includes(order.kind);
}

function describeOrder(order: NodeOrder): string {
  if (order.kind === "round" && order.holdId !== undefined) return "last round";
  if (order.kind === "copy") return `${order.holdId ? "last" : "first"} pass ${order.from.name}`;
  if (order.kind === "hold")
    return `${order.limitMs === "sealed" ? "seal" : "hold"} ${order.names.join()}`;
  if (order.kind === "clone") return `clone ${order.copies.map(({ to }) => to.name).join()}`;
  if (!("copy" in order)) return order.kind;
  return `${order.kind} ${"holdId" in order ? "held " : ""}${order.copy.name}`;
}
