/**
 * Formats of the replicated state: of the commands in the log and the objects in snapshots
 * (`proto/state.proto`). Every release reads all formats up to its own. A manager writes the lowest
 * format that can express the content, and only what every manager of the cluster can read, so that
 * releases can be mixed until a new feature is used.
 *
 * A format is given by its fields: those up to a number in each message. To add a field, add it to
 * the protocol file and to the newest format, or to a new one if the newest was released. Its absence
 * must mean what the state meant before; `docs/data-format.md` lists the formats.
 *
 * The audit log belongs to the first format, although it is younger: release 0.1.0 skips it, and
 * the rest of the state does not depend on it.
 */
import { isSet } from "./protos.js";

const PACKAGE = "skep.state.v1.";

/**
 * For each format, from 1 on, this gives the number of each message's last field. A later format
 * lists only the messages that it changed.
 */
const FORMATS: readonly Readonly<Record<string, number>>[] = [
  {
    AllocateAttachment: 3,
    AllocateNode: 2,
    AllocateService: 2,
    AllocateTask: 3,
    AssignTask: 4,
    AttachedNetwork: 3,
    Attachment: 11,
    AuditEntry: 12,
    Authority: 2,
    Change: 27,
    Cluster: 9,
    Command: 5,
    ContainerStatus: 4,
    CreateService: 2,
    DataPath: 3,
    GenericShare: 3,
    JoinTokens: 2,
    ManagerMember: 2,
    Network: 8,
    NetworkAddresses: 2,
    NetworkSubnet: 3,
    Node: 9,
    NodeStatus: 3,
    ObserveNode: 3,
    ObserveRebalance: 2,
    ObserveTask: 2,
    ObserveUpdate: 3,
    PreviousService: 2,
    PublishedPort: 3,
    RebalanceProgress: 7,
    RemoveAttachment: 1,
    RemoveNetwork: 1,
    RemoveNode: 1,
    RemoveRevision: 2,
    RemoveService: 1,
    RemoveTask: 1,
    RequestOutcome: 5,
    Revision: 9,
    Service: 10,
    ServiceEndpoint: 3,
    SetManager: 2,
    SnapshotHeader: 6,
    SnapshotItem: 9,
    Task: 15,
    TaskStatus: 6,
    UpdateCluster: 6,
    UpdateNetwork: 4,
    UpdateNode: 3,
    UpdateProgress: 4,
    UpdateService: 7,
    WantTask: 2,
  },
  {
    Change: 35,
    Cluster: 10,
    Config: 6,
    NetworkKey: 3,
    RegistryCredential: 6,
    RemoveConfig: 1,
    RemoveRegistryCredential: 1,
    RemoveSecret: 1,
    Secret: 6,
    SnapshotItem: 12,
    UpdateCluster: 7,
    UpdateConfig: 3,
    UpdateSecret: 3,
  },
  {
    Cluster: 11,
    UpdateCluster: 8,
  },
  {
    Authority: 3,
    ClientCertificate: 6,
    Cluster: 13,
    UpdateCluster: 10,
  },
  {
    Cluster: 14,
    UpdateCluster: 11,
  },
  {
    Blob: 2,
    Change: 37,
    Image: 9,
    RemoveImage: 1,
    SnapshotItem: 13,
  },
  {
    Cluster: 15,
    UpdateCluster: 12,
    UpdateProgress: 5,
  },
  {
    BackupRecord: 14,
    Change: 40,
    RemoveBackup: 1,
    SnapshotItem: 14,
    ObserveSchedule: 2,
    Run: 6,
    ScheduleState: 3,
    Service: 11,
    Task: 16,
  },
  {
    Change: 42,
    NotReady: 2,
    RemoveRecord: 1,
    Revision: 11,
    ServiceEndpoint: 4,
    SnapshotItem: 15,
    StoredRecord: 10,
    Task: 18,
    TaskRole: 3,
    TaskStatus: 9,
    UpdateProgress: 7,
  },
  // A manager that reads format 10 carries out operations.
  {
    Change: 43,
    Revision: 12,
    RouteAnswer: 2,
    ScaleService: 3,
    ScalingChange: 4,
    ScalingLimit: 2,
    ScalingState: 2,
    Service: 12,
    Task: 21,
    TaskStatus: 11,
  },
  // Format 11 has no field of its own. A change has it by its JSON (`manager/store/core/content-format.ts`).
  {},
];

/** The newest format that this release reads and writes. */
export const STATE_FORMAT = FORMATS.length;

/** The format that introduced a field. */
export function formatOfField(message: string, { number }: { readonly number: number }): number {
  if (!message.startsWith(PACKAGE)) return 1;
  const name = message.slice(PACKAGE.length);
  const index = FORMATS.findIndex((lastFields) => number <= (lastFields[name] ?? 0));
  return index === -1 ? FORMATS.length + 1 : index + 1;
}

/** Whether a later format added the field to a message that existed before. */
export function isLaterField(message: string, field: { readonly number: number }): boolean {
  return formatOfField(message, field) > formatOfField(message, { number: 1 });
}

/** Whether protobuf omits the value. */
export function isEmpty(value: unknown): boolean {
  return !isSet(value) || value === "" || value === 0 || value === false || isEmptyList(value);
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0;
}
