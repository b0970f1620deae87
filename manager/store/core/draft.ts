/**
 * Tracks the changes of the command being applied: the object before and after each change, for
 * watchers, for the state hash, and for rollback if a later change fails.
 */
import type { Attachment } from "../../../shared/model/attachment.js";
import type { BackupRecord } from "../../../shared/model/backup.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import type {
  ConfigId,
  NetworkId,
  NodeId,
  SecretId,
  ServiceId,
  TaskId,
} from "../../../shared/model/ids.js";
import type { Network } from "../../../shared/model/network.js";
import type { Node } from "../../../shared/model/node.js";
import type { RegistryCredential } from "../../../shared/model/registry-credential.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoredImage } from "../../../shared/model/stored-image.js";
import type { Task } from "../../../shared/model/task.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { StoreEvent } from "./change.js";
import type { State } from "./state.js";

export class Draft {
  readonly state: State;
  /** Wall clock of the command's proposer (ms). */
  readonly atMs: number;
  /** Sequence number of the command: the version of the objects it creates. */
  readonly sequence: number;
  readonly #events: (StoreEvent | undefined)[] = [];
  /** Index of an object's event by its current value; built on first use. */
  #indexes: Map<object, number> | undefined;

  constructor(state: State, command: { readonly atMs: number; readonly sequence: number }) {
    this.state = state;
    this.atMs = command.atMs;
    this.sequence = command.sequence;
  }

  /** One event per changed object, ordered by its first change. */
  events(): readonly StoreEvent[] {
    return this.#events.filter((event) => event !== undefined);
  }

  get hasChanges(): boolean {
    return this.#events.some((event) => event !== undefined);
  }

  rollback(): void {
    this.state.rollback(this.events());
  }

  setCluster(before: Cluster | undefined, after: Cluster): void {
    this.state.setCluster(before, after);
    this.#record("cluster", before, after);
  }

  setNode(id: NodeId, before: Node | undefined, after: Node | undefined): void {
    this.state.setNode(id, before, after);
    this.#record("node", before, after);
  }

  setNetwork(id: NetworkId, before: Network | undefined, after: Network | undefined): void {
    this.state.setNetwork(id, before, after);
    this.#record("network", before, after);
  }

  setService(id: ServiceId, before: Service | undefined, after: Service | undefined): void {
    this.state.setService(id, before, after);
    this.#record("service", before, after);
  }

  addRevision(revision: Revision): void {
    this.state.setRevision(revision.serviceId, revision.number, revision);
    this.#record("revision", undefined, revision);
  }

  removeRevision(revision: Revision): void {
    this.state.setRevision(revision.serviceId, revision.number, undefined);
    this.#record("revision", revision, undefined);
  }

  setTask(id: TaskId, before: Task | undefined, after: Task | undefined): void {
    this.state.setTask(id, before, after);
    this.#record("task", before, after);
  }

  setAttachment(id: TaskId, before: Attachment | undefined, after: Attachment | undefined): void {
    this.state.setAttachment(id, before, after);
    this.#record("attachment", before, after);
  }

  setSecret(id: SecretId, before: Secret | undefined, after: Secret | undefined): void {
    this.state.setSecret(id, before, after);
    this.#record("secret", before, after);
  }

  setConfig(id: ConfigId, before: Config | undefined, after: Config | undefined): void {
    this.state.setConfig(id, before, after);
    this.#record("config", before, after);
  }

  setRegistryCredential(
    id: string,
    before: RegistryCredential | undefined,
    after: RegistryCredential | undefined,
  ): void {
    this.state.setRegistryCredential(id, before, after);
    this.#record("registryCredential", before, after);
  }

  setImage(id: string, before: StoredImage | undefined, after: StoredImage | undefined): void {
    this.state.setImage(id, before, after);
    this.#record("image", before, after);
  }

  setBackup(id: string, before: BackupRecord | undefined, after: BackupRecord | undefined): void {
    this.state.setBackup(id, before, after);
    this.#record("backup", before, after);
  }

  setRecord(id: string, before: StoredRecord | undefined, after: StoredRecord | undefined): void {
    this.state.setRecord(id, before, after);
    this.#record("record", before, after);
  }

  #record<T extends Dated>(
    type: StoreEvent["type"],
    before: T | undefined,
    after: T | undefined,
  ): void {
    const index = before === undefined ? undefined : this.#indexOf(before);
    if (index === undefined) {
      if (after !== undefined) this.#indexes?.set(after, this.#events.length);
      this.#events.push(eventOf(type, before, after));
      return;
    }
    const first = this.#events[index]?.before;
    if (after !== undefined) this.#indexes?.set(after, index);
    // Created and removed by the same command: no event.
    this.#events[index] =
      first === undefined && after === undefined ? undefined : eventOf(type, first, after);
  }

  /** Index of the event that produced `object`; undefined if this command did not change it. */
  #indexOf(object: Dated): number | undefined {
    // Objects changed by this command have its timestamp. Few commands change an object twice; all
    // others never build the map.
    if ((object.updatedAtMs ?? object.createdAtMs) !== this.atMs) return undefined;
    if (this.#indexes === undefined) {
      this.#indexes = new Map();
      for (const [index, event] of this.#events.entries())
        if (event?.after !== undefined) this.#indexes.set(event.after, index);
    }
    return this.#indexes.get(object);
  }
}

interface Dated {
  readonly createdAtMs: number;
  /** Absent for what never changes. */
  readonly updatedAtMs?: number;
}

function eventOf(
  type: StoreEvent["type"],
  before: object | undefined,
  after: object | undefined,
): StoreEvent {
  // Each caller passes objects of one type.
  if (before === undefined) return { type, after } as StoreEvent;
  if (after === undefined) return { type, before } as StoreEvent;
  return { type, before, after } as StoreEvent;
}
