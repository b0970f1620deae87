/**
 * Read and write operations on the state, shared by the committed state (`Tables`) and the
 * speculative one (`Head`), which differ only in how they store values.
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
import { isRemoved, type Network, networkName } from "../../../shared/model/network.js";
import type { Node } from "../../../shared/model/node.js";
import type { RegistryCredential } from "../../../shared/model/registry-credential.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { StoredImage } from "../../../shared/model/stored-image.js";
import type { Task } from "../../../shared/model/task.js";
import type { ObservedState } from "../../../shared/model/task-state.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { StoreEvent } from "./change.js";
import { NO_SLOT } from "./slot-index.js";
import type { StateIndex } from "./state-index.js";
import type { KeyValues, Rows } from "./table.js";
import { isOnDownNode, type TaskCount, TaskCounts } from "./task-counts.js";
import type { TaskRows } from "./task-table.js";
import type { StoreView } from "./view.js";

/** Key of the single cluster object. */
const THE_CLUSTER = "cluster";

export interface StateParts {
  readonly cluster: KeyValues<typeof THE_CLUSTER, Cluster>;
  readonly nodes: Rows<NodeId, Node>;
  readonly networks: Rows<NetworkId, Network>;
  readonly networkNames: KeyValues<string, NetworkId>;
  readonly services: Rows<ServiceId, Service>;
  readonly serviceNames: KeyValues<string, ServiceId>;
  /** Ordered by number; no entry for a service without any. */
  readonly revisions: KeyValues<ServiceId, readonly Revision[]>;
  readonly tasks: TaskRows;
  readonly attachments: Rows<TaskId, Attachment>;
  readonly secrets: Rows<SecretId, Secret>;
  readonly secretNames: KeyValues<string, SecretId>;
  readonly configs: Rows<ConfigId, Config>;
  readonly configNames: KeyValues<string, ConfigId>;
  readonly registryCredentials: Rows<string, RegistryCredential>;
  readonly images: Rows<string, StoredImage>;
  readonly backups: Rows<string, BackupRecord>;
  readonly records: Rows<string, StoredRecord>;
}

export abstract class State implements StoreView {
  readonly #parts: StateParts;
  readonly #indexes = new Map<object, StateIndex>();

  constructor(parts: StateParts) {
    this.#parts = parts;
  }

  abstract get sequence(): number;

  /** Reverts the changes of the current command, which are listed in `events`. */
  abstract rollback(events: readonly StoreEvent[]): void;

  index<Index extends StateIndex>(type: new (view: StoreView) => Index): Index {
    if (!this.#indexes.has(type)) this.#indexes.set(type, new type(this));
    return this.#indexes.get(type) as Index;
  }

  protected updateIndexes(type: StoreEvent["type"], before?: object, after?: object): void {
    for (const index of this.#indexes.values())
      index.changed({ type, before, after } as StoreEvent);
  }

  cluster(): Cluster | undefined {
    return this.#parts.cluster.get(THE_CLUSTER);
  }

  node(id: NodeId): Node | undefined {
    return this.#parts.nodes.get(id);
  }

  nodes(): readonly Node[] {
    return this.#parts.nodes.all();
  }

  network(id: NetworkId): Network | undefined {
    return this.#parts.networks.get(id);
  }

  networkByName(name: string): Network | undefined {
    const id = this.#parts.networkNames.get(name);
    return id === undefined ? undefined : this.#parts.networks.get(id);
  }

  networks(): readonly Network[] {
    return this.#parts.networks.all();
  }

  attachment(id: TaskId): Attachment | undefined {
    return this.#parts.attachments.get(id);
  }

  attachments(): readonly Attachment[] {
    return this.#parts.attachments.all();
  }

  secret(id: SecretId): Secret | undefined {
    return this.#parts.secrets.get(id);
  }

  secretByName(name: string): Secret | undefined {
    const id = this.#parts.secretNames.get(name.toLowerCase());
    return id === undefined ? undefined : this.#parts.secrets.get(id);
  }

  secrets(): readonly Secret[] {
    return this.#parts.secrets.all();
  }

  config(id: ConfigId): Config | undefined {
    return this.#parts.configs.get(id);
  }

  configByName(name: string): Config | undefined {
    const id = this.#parts.configNames.get(name.toLowerCase());
    return id === undefined ? undefined : this.#parts.configs.get(id);
  }

  configs(): readonly Config[] {
    return this.#parts.configs.all();
  }

  registryCredential(id: string): RegistryCredential | undefined {
    return this.#parts.registryCredentials.get(id);
  }

  registryCredentials(): readonly RegistryCredential[] {
    return this.#parts.registryCredentials.all();
  }

  image(digest: string): StoredImage | undefined {
    return this.#parts.images.get(digest);
  }

  images(): readonly StoredImage[] {
    return this.#parts.images.all();
  }

  backup(volume: string): BackupRecord | undefined {
    return this.#parts.backups.get(volume);
  }

  backups(): readonly BackupRecord[] {
    return this.#parts.backups.all();
  }

  record(id: string): StoredRecord | undefined {
    return this.#parts.records.get(id);
  }

  records(): readonly StoredRecord[] {
    return this.#parts.records.all();
  }

  service(id: ServiceId): Service | undefined {
    return this.#parts.services.get(id);
  }

  serviceByName(name: string): Service | undefined {
    const id = this.#parts.serviceNames.get(name);
    return id === undefined ? undefined : this.#parts.services.get(id);
  }

  services(): readonly Service[] {
    return this.#parts.services.all();
  }

  revision(serviceId: ServiceId, number: number): Revision | undefined {
    const revisions = this.revisions(serviceId);
    // The newest revision is nearly always the requested one.
    for (let at = revisions.length - 1; at >= 0; at--)
      if (revisions[at]?.number === number) return revisions[at];
    return undefined;
  }

  revisions(serviceId: ServiceId): readonly Revision[] {
    return this.#parts.revisions.get(serviceId) ?? [];
  }

  task(id: TaskId): Task | undefined {
    return this.#parts.tasks.get(id);
  }

  tasks(): readonly Task[] {
    return this.#parts.tasks.all();
  }

  taskCount(): number {
    return this.#parts.tasks.size;
  }

  unorderedTasks(): readonly Task[] {
    return this.tasks();
  }

  countTasksOfService(id: ServiceId): TaskCount {
    const counts = new TaskCounts();
    for (const task of this.tasksOfService(id))
      if (!isOnDownNode(this, task)) counts.count(task, 1);
    return counts.of(id);
  }

  tasksOfService(id: ServiceId): readonly Task[] {
    return this.#parts.tasks.ofService(id);
  }

  visitTasksOfService(id: ServiceId, visit: (task: Task) => void): void {
    this.#parts.tasks.visitService(id, visit);
  }

  tasksOfSlot(id: ServiceId, slot: number): readonly Task[] {
    if (slot === NO_SLOT) return this.tasksOfService(id).filter((task) => task.slot === NO_SLOT);
    return this.#parts.tasks.ofSlot(id, slot);
  }

  tasksOfNode(id: NodeId): readonly Task[] {
    return this.#parts.tasks.ofNode(id);
  }

  tasksInState(state: ObservedState): readonly Task[] {
    return this.#parts.tasks.inState(state);
  }

  countTasksInState(state: ObservedState): number {
    return this.tasksInState(state).length;
  }

  servicesWithTasks(): readonly ServiceId[] {
    // Revisions exist as long as their service or any of its tasks does.
    return [...this.#parts.revisions.keys()].sort();
  }

  /** This is cheaper than listing the service's tasks. */
  hasTasks(id: ServiceId): boolean {
    return this.#parts.tasks.anyOfService(id);
  }

  setCluster(before: Cluster | undefined, after: Cluster | undefined): void {
    this.#parts.cluster.set(THE_CLUSTER, after);
    this.updateIndexes("cluster", before, after);
  }

  setNode(id: NodeId, before: Node | undefined, after: Node | undefined): void {
    this.#parts.nodes.put(id, before, after);
    this.updateIndexes("node", before, after);
  }

  setNetwork(id: NetworkId, before: Network | undefined, after: Network | undefined): void {
    this.#parts.networks.put(id, before, after);
    const { networkNames } = this.#parts;
    moveName(networkNames, id, before && reservedName(before), after && reservedName(after));
  }

  setService(id: ServiceId, before: Service | undefined, after: Service | undefined): void {
    this.#parts.services.put(id, before, after);
    this.updateIndexes("service", before, after);
    const { serviceNames } = this.#parts;
    moveName(
      serviceNames,
      id,
      before && serviceName(before.frame),
      after && serviceName(after.frame),
    );
  }

  setRevision(serviceId: ServiceId, number: number, after: Revision | undefined): void {
    const before = this.revision(serviceId, number);
    const others = this.revisions(serviceId).filter((other) => other.number !== number);
    const revisions = after === undefined ? others : [...others, after];
    revisions.sort((a, b) => a.number - b.number);
    this.#parts.revisions.set(serviceId, revisions.length === 0 ? undefined : revisions);
    this.updateIndexes("revision", before, after);
  }

  setTask(id: TaskId, before: Task | undefined, after: Task | undefined): void {
    this.#parts.tasks.put(id, before, after);
    this.updateIndexes("task", before, after);
  }

  setAttachment(id: TaskId, before: Attachment | undefined, after: Attachment | undefined): void {
    this.#parts.attachments.put(id, before, after);
  }

  setSecret(id: SecretId, before: Secret | undefined, after: Secret | undefined): void {
    this.#parts.secrets.put(id, before, after);
    moveName(this.#parts.secretNames, id, nameKey(before), nameKey(after));
  }

  setConfig(id: ConfigId, before: Config | undefined, after: Config | undefined): void {
    this.#parts.configs.put(id, before, after);
    moveName(this.#parts.configNames, id, nameKey(before), nameKey(after));
  }

  setRegistryCredential(
    id: string,
    before: RegistryCredential | undefined,
    after: RegistryCredential | undefined,
  ): void {
    this.#parts.registryCredentials.put(id, before, after);
  }

  setImage(id: string, before: StoredImage | undefined, after: StoredImage | undefined): void {
    this.#parts.images.put(id, before, after);
  }

  setBackup(id: string, before: BackupRecord | undefined, after: BackupRecord | undefined): void {
    this.#parts.backups.put(id, before, after);
    this.updateIndexes("backup", before, after);
  }

  setRecord(id: string, before: StoredRecord | undefined, after: StoredRecord | undefined): void {
    this.#parts.records.put(id, before, after);
    this.updateIndexes("record", before, after);
  }
}

/** As in SwarmKit, `Db` and `db` are the same name. */
function nameKey(file: Secret | Config | undefined): string | undefined {
  return file?.spec.Name?.toLowerCase();
}

function moveName<Id>(
  names: KeyValues<string, Id>,
  id: Id,
  from: string | undefined,
  to: string | undefined,
): void {
  if (from === to) return;
  if (from !== undefined) names.set(from, undefined);
  if (to !== undefined) names.set(to, id);
}

/** The name of a removed network may already be in use by another one. */
function reservedName(network: Network): string | undefined {
  return isRemoved(network) ? undefined : networkName(network.spec);
}
