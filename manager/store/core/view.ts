/**
 * Read access to the state, committed or speculative. Lists are ordered by id unless documented
 * otherwise, so that no decision depends on insertion order.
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
import type { ObservedState } from "../../../shared/model/task-state.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { StateIndex } from "./state-index.js";
import type { TaskCount } from "./task-counts.js";

export interface StoreView {
  /**
   * Number of commands applied so far. The version of an object is the sequence number of its last
   * change by a user.
   */
  readonly sequence: number;
  cluster(): Cluster | undefined;

  /** This state's instance of the index. */
  index<Index extends StateIndex>(type: new (view: StoreView) => Index): Index;

  node(id: NodeId): Node | undefined;
  nodes(): readonly Node[];

  network(id: NetworkId): Network | undefined;
  networkByName(name: string): Network | undefined;
  networks(): readonly Network[];

  attachment(id: TaskId): Attachment | undefined;
  attachments(): readonly Attachment[];

  secret(id: SecretId): Secret | undefined;
  /** Case-insensitive, as for configs. */
  secretByName(name: string): Secret | undefined;
  secrets(): readonly Secret[];

  config(id: ConfigId): Config | undefined;
  configByName(name: string): Config | undefined;
  configs(): readonly Config[];

  registryCredential(id: string): RegistryCredential | undefined;
  registryCredentials(): readonly RegistryCredential[];

  image(digest: string): StoredImage | undefined;
  images(): readonly StoredImage[];

  backup(volume: string): BackupRecord | undefined;
  backups(): readonly BackupRecord[];

  /** The whole table. `manager/store/records/` reads and writes it by kind. */
  record(id: string): StoredRecord | undefined;
  records(): readonly StoredRecord[];

  service(id: ServiceId): Service | undefined;
  serviceByName(name: string): Service | undefined;
  services(): readonly Service[];

  revision(serviceId: ServiceId, number: number): Revision | undefined;
  /** Oldest first. Revisions outlive their service until its last task is removed. */
  revisions(serviceId: ServiceId): readonly Revision[];

  task(id: TaskId): Task | undefined;
  tasks(): readonly Task[];
  /** All tasks in any order, because sorting a million tasks takes seconds. */
  unorderedTasks(): readonly Task[];
  taskCount(): number;
  countTasksOfService(id: ServiceId): TaskCount;
  tasksOfService(id: ServiceId): readonly Task[];
  /** Unordered, and without building a list: for counting the tasks of many services. */
  visitTasksOfService(id: ServiceId, visit: (task: Task) => void): void;
  tasksOfSlot(id: ServiceId, slot: number): readonly Task[];
  tasksOfNode(id: NodeId): readonly Task[];
  /** Reads all tasks, except for the states `new` and `pending`. */
  tasksInState(state: ObservedState): readonly Task[];
  countTasksInState(state: ObservedState): number;
  /** Services that have tasks or revisions, including removed ones. */
  servicesWithTasks(): readonly ServiceId[];
}
