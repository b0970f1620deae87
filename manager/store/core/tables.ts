/** The committed state: mutable maps with indexes, changed by `apply` only. */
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
import { isDown, type Node } from "../../../shared/model/node.js";
import type { RegistryCredential } from "../../../shared/model/registry-credential.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoredImage } from "../../../shared/model/stored-image.js";
import type { Task } from "../../../shared/model/task.js";
import type { ObservedState } from "../../../shared/model/task-state.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { ObjectType, StoreEvent } from "./change.js";
import { undo } from "./object-access.js";
import { State, type StateParts } from "./state.js";
import { KeyValueTable, Table } from "./table.js";
import { isOnDownNode, type TaskCount, TaskCounts } from "./task-counts.js";
import { TaskTable } from "./task-table.js";

export interface TableParts extends StateParts {
  readonly cluster: KeyValueTable<"cluster", Cluster>;
  readonly nodes: Table<NodeId, Node>;
  readonly networks: Table<NetworkId, Network>;
  readonly networkNames: KeyValueTable<string, NetworkId>;
  readonly services: Table<ServiceId, Service>;
  readonly serviceNames: KeyValueTable<string, ServiceId>;
  readonly revisions: KeyValueTable<ServiceId, readonly Revision[]>;
  readonly tasks: TaskTable;
  readonly attachments: Table<TaskId, Attachment>;
  readonly secrets: Table<SecretId, Secret>;
  readonly secretNames: KeyValueTable<string, SecretId>;
  readonly configs: Table<ConfigId, Config>;
  readonly configNames: KeyValueTable<string, ConfigId>;
  readonly registryCredentials: Table<string, RegistryCredential>;
  readonly images: Table<string, StoredImage>;
  readonly backups: Table<string, BackupRecord>;
  readonly records: Table<string, StoredRecord>;
}

export class Tables extends State {
  /** The storage that a speculative head reads through to. */
  readonly parts: TableParts;
  readonly #counts = new TaskCounts();
  #sequence = 0;
  #format = 1;

  constructor() {
    const parts: TableParts = {
      cluster: new KeyValueTable(),
      nodes: new Table(),
      networks: new Table(),
      networkNames: new KeyValueTable(),
      services: new Table(),
      serviceNames: new KeyValueTable(),
      revisions: new KeyValueTable(),
      tasks: new TaskTable(),
      attachments: new Table(),
      secrets: new Table(),
      secretNames: new KeyValueTable(),
      configs: new Table(),
      configNames: new KeyValueTable(),
      registryCredentials: new Table(),
      images: new Table(),
      backups: new Table(),
      records: new Table(),
    };
    super(parts);
    this.parts = parts;
  }

  override get sequence(): number {
    return this.#sequence;
  }

  /** Must be called for every command, including rejected ones. */
  advanceTo(sequence: number): void {
    this.#sequence = sequence;
  }

  /** The newest format of any command so far: a manager must be able to read it to join. */
  get format(): number {
    return this.#format;
  }

  raiseFormat(format: number): void {
    this.#format = Math.max(this.#format, format);
  }

  /** Unordered. The lists stay as they are while commands are applied. */
  objects(): Record<ObjectType, readonly object[]> {
    const { cluster, nodes, networks, services, revisions, tasks, attachments } = this.parts;
    const { secrets, configs, registryCredentials, images, backups, records } = this.parts;
    return {
      cluster: [...cluster.values()],
      node: [...nodes.values()],
      network: [...networks.values()],
      service: [...services.values()],
      revision: [...revisions.values()].flat(),
      task: [...tasks.values()],
      attachment: [...attachments.values()],
      secret: [...secrets.values()],
      config: [...configs.values()],
      registryCredential: [...registryCredentials.values()],
      image: [...images.values()],
      backup: [...backups.values()],
      record: [...records.values()],
    };
  }

  override unorderedTasks(): readonly Task[] {
    return [...this.parts.tasks.values()];
  }

  override countTasksOfService(id: ServiceId): TaskCount {
    return this.#counts.of(id);
  }

  override countTasksInState(state: ObservedState): number {
    return this.parts.tasks.countInState(state);
  }

  override setNode(id: NodeId, before: Node | undefined, after: Node | undefined): void {
    super.setNode(id, before, after);
    if (isDown(before) === isDown(after)) return;
    for (const task of this.tasksOfNode(id)) this.#counts.count(task, isDown(after) ? -1 : 1);
  }

  override setTask(id: TaskId, before: Task | undefined, after: Task | undefined): void {
    super.setTask(id, before, after);
    if (after !== undefined && !isOnDownNode(this, after)) this.#counts.count(after, 1);
    if (before !== undefined && !isOnDownNode(this, before)) this.#counts.count(before, -1);
  }

  override rollback(events: readonly StoreEvent[]): void {
    for (const event of events.toReversed()) undo(this, event);
  }
}
