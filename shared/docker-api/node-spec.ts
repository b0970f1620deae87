/**
 * A node: the user's spec, the description that the host reports, and the status that the managers
 * observe.
 */
import { type Static, Type } from "@sinclair/typebox";

import { OBJECT_FIELDS } from "./object-version.js";
import { Platform } from "./platform.js";
import { PoolDescription, ReplicationReport } from "./pool.js";
import { ResourceObject } from "./resources.js";
import {
  choice,
  Flag,
  Int64,
  Nanoseconds,
  reply,
  struct,
  Text,
  TextList,
  TextMap,
  Timestamp,
  Uint32,
} from "./schema.js";
import { TLSInfo } from "./tls-info.js";

export const NodeSpec = struct({
  Name: Text,
  Labels: TextMap,
  Role: choice("worker", "manager"),
  Availability: choice("active", "pause", "drain"),
  /**
   * Extension: time by which the tasks of a drained node must stop, even if their replacements are
   * not running yet. Absent: tasks wait for their replacements.
   */
  DrainDeadline: Timestamp,
  /** Extension: the present drain does not wait for the minimums of services. Only its request sets it. */
  DrainIgnoresMinAvailable: Flag,
});
export type NodeSpec = Static<typeof NodeSpec>;

/** A node spec as sent by a client, before role and availability are validated. */
export const UncheckedNodeSpec = struct({
  Name: Text,
  Labels: TextMap,
  Role: Text,
  Availability: Text,
  DrainDeadline: Timestamp,
});
export type UncheckedNodeSpec = Static<typeof UncheckedNodeSpec>;

/** `POST /skep/v1/nodes/{id}/drain`. */
export const NodeDrainRequest = struct({
  /** Time from now until the deadline; absent: no deadline. */
  Within: Nanoseconds,
  /** A drain with this flag also stops the tasks that their services need for their minimums. */
  IgnoreMinAvailable: Flag,
});
export type NodeDrainRequest = Static<typeof NodeDrainRequest>;

export const PluginDescription = struct({ Type: Text, Name: Text });
export type PluginDescription = Static<typeof PluginDescription>;

export const EngineDescription = struct({
  EngineVersion: Text,
  Labels: TextMap,
  Plugins: Type.Array(PluginDescription),
});
export type EngineDescription = Static<typeof EngineDescription>;

/** What a host cannot repair by itself. */
export const NetworkFault = reply(
  {
    /** A phrase that follows the node's name, without a final period. */
    Cause: Text,
    /** Whole sentences. Each command is between backticks. */
    Remedy: Text,
  },
  {},
);
export type NetworkFault = Static<typeof NetworkFault>;

/** Extension to Docker's API. A host that reports this also sends probes to its encrypted peers. */
export const EncryptionDescription = struct({
  /** The step that the host has applied, for each network whose encryption is being switched. */
  Steps: TextMap,
  /** The addresses of the peers from which no encrypted packets arrive. */
  Unheard: TextList,
});
export type EncryptionDescription = Static<typeof EncryptionDescription>;

/** Extension to Docker's API. */
export const NetworkDescription = struct({
  /** Address for the overlay traffic of this host, if it differs from the node's address. */
  DataPathAddr: Text,
  /** Subnets to which the host has routes of its own. */
  Routes: TextList,
  /** The addresses of the host's own interfaces, each with its prefix length. Since release 0.4.0. */
  Addresses: Type.Array(struct({ Interface: Text, Addr: Text })),
  /** Number of a key for encrypted networks that has to be replaced before its time. */
  SpentKey: Uint32,
  /** Releases up to 0.5.0 do not report it. */
  Encryption: EncryptionDescription,
  /**
   * The node's tasks look a name up in their networks in the order that the managers give. Releases
   * up to 0.4.0 use the order of the network ids.
   */
  LookupOrder: Flag,
  /** The host cannot apply its network state, so no task with networks can start on it. */
  Fault: NetworkFault,
  /** The host's firewall is in the way of some tasks, or its rules cannot be checked. Tasks may work, so the node remains a last resort. */
  FirewallFault: NetworkFault,
});
export type NetworkDescription = Static<typeof NetworkDescription>;

/** Extension to Docker's API: what runs on the host. */
export const ReleaseDescription = struct({
  Version: Text,
  /** The newest format of the replicated state that it can read. */
  StateFormat: Uint32,
  /** Whether it can switch the encryption of a network, as a host and as the leader. */
  SwitchesEncryption: Flag,
});
export type ReleaseDescription = Static<typeof ReleaseDescription>;

/** What a disk still lacks after Skep has cleaned it. */
const DiskShortage = Type.Object({
  /** The directory of the engine, of a volume or of `skepd`. */
  Path: Text,
  MountPoint: Text,
  /** Whether Docker keeps its images on this disk. */
  HasImages: Flag,
  Resource: choice("space", "inodes"),
  /** `filling`: the disk will be full within a day at the present rate. */
  Level: choice("filling", "nearly-full", "full"),
});
export type DiskShortage = Static<typeof DiskShortage>;

/** Extension to Docker's API. */
export const DiskDescription = struct({
  /** Why the node takes no new tasks; absent while there is space. */
  Full: Text,
  /** Releases up to 0.4.0 do not report it. */
  Shortages: Type.Array(DiskShortage),
});
export type DiskDescription = Static<typeof DiskDescription>;

/** Processes were killed for lack of memory. Without a service, they were of a build or a helper. */
export const MemoryKill = struct({
  ServiceID: Text,
  Revision: Uint32,
  /** Whose limit was reached. */
  Limit: choice("host", "task"),
});
export type MemoryKill = Static<typeof MemoryKill>;

/** Extension to Docker's API. Releases up to 0.4.0 do not protect a host from its tasks. */
export const ProtectionDescription = struct({
  /** Why tasks can take what the host needs; absent if they cannot. */
  Missing: Text,
  /** The memory that tasks may reserve; absent if that is all of the host's. */
  OfferedBytes: Int64,
  /** The recent kills; absent if there are none. */
  Kills: Type.Array(MemoryKill),
});
export type ProtectionDescription = Static<typeof ProtectionDescription>;

/** Extension to Docker's API. Each port is written as `22/tcp`. */
export const PortsDescription = struct({
  /** The ports of `skepd`, which no service can publish. */
  Own: TextList,
  /** The ports of other programs. They are absent on a host that redirects no published ports. */
  Listening: TextList,
});
export type PortsDescription = Static<typeof PortsDescription>;

/** Extension to Docker's API. A host that does not report this cannot apply container options. */
export const ContainerOptionsDescription = struct({
  /** Whether the host allows privileged tasks. */
  Privileged: Flag,
  Runtimes: TextList,
  /** The CDI devices that the engine has found. */
  Devices: TextList,
});
export type ContainerOptionsDescription = Static<typeof ContainerOptionsDescription>;

export const VolumeDetail = struct({
  /** The id is read from the disk. It changes if the volume is removed and created again. */
  ID: Text,
  Labels: TextMap,
  /** The options of the volume's driver. */
  Options: TextMap,
  /** The copy is in the host's pool. `Options` leaves out those by which the engine mounts it. */
  Pooled: Flag,
});
export type VolumeDetail = Static<typeof VolumeDetail>;

export const AnonymousVolume = reply(
  {
    Name: Text,
    ServiceID: Text,
    /** `db.1`. In a global service, the node's id takes the place of the number. */
    Slot: Text,
    /** The path in the container. */
    Target: Text,
    /** The ids of the last tasks that had it. */
    Tasks: TextList,
    CreatedAt: Timestamp,
    /** When a container with it was last created or stopped. */
    UsedAt: Timestamp,
  },
  {
    /** The last change of its files when the engine had copied those of the image into it. */
    FilledAt: Timestamp,
    /** True while its tasks have run without writing to it, and false from their first write. Absent: not known. */
    Untouched: Flag,
  },
);
export type AnonymousVolume = Static<typeof AnonymousVolume>;

export const DirectoryUse = reply(
  {
    Slot: Text,
    /** The path on the host. It may have placeholders. */
    Path: Text,
    /** When the leader created the last task that has started with it. The host's clock plays no part. */
    UsedAt: Timestamp,
    /** The cluster's epoch at that start. A restore of the state begins a new one. */
    Epoch: Type.Integer(),
  },
  {
    Written: Flag,
    /** The service had the label `skep.directories.stay=true`. */
    Stays: Flag,
    /** The task was a one-off task of the service, and its host has assumed the first slot. */
    OneOff: Flag,
    OnNetwork: Flag,
    /** The path lies within a network file system, but a symbolic link leads to a disk of the host. */
    LinkedToDisk: Flag,
  },
);
export type DirectoryUse = Static<typeof DirectoryUse>;

export const NodeDescription = struct({
  Hostname: Text,
  Platform,
  Resources: ResourceObject,
  Engine: EngineDescription,
  TLSInfo,
  Network: NetworkDescription,
  Release: ReleaseDescription,
  Disk: DiskDescription,
  /** Extension: since when upgraded packages have been waiting for a reboot. */
  RebootDueSince: Timestamp,
  Protection: ProtectionDescription,
  Ports: PortsDescription,
  ContainerOptions: ContainerOptionsDescription,
  /**
   * Extension: the volumes whose content exists on this host only, each with the slot that it was
   * created for (`db.1`), or an empty text. Absent: not known.
   */
  Volumes: TextMap,
  /** Extension: those of `Volumes` that replace earlier copies, each with the time of its restore. */
  RestoredVolumes: TextMap,
  /** Extension: for each of `Volumes`. Releases up to 0.3.0 do not report it. */
  VolumeDetails: Type.Record(Text, VolumeDetail),
  /** Extension: the anonymous volumes that outlast their tasks. Absent if there are none. */
  AnonymousVolumes: Type.Array(AnonymousVolume),
  /**
   * Extension: the type of each network file system and automounter, and of the file systems within them, by
   * mount point. Absent if there are none.
   */
  NetworkMounts: TextMap,
  /** Extension: the slots that have used directories of the host, the newest use first. Absent if there are none. */
  DirectoryUses: Type.Array(DirectoryUse),
  /** Extension: absent in releases without standbys. */
  Pool: PoolDescription,
  /** Extension: by the key of each volume that the host replicates, or of which it has snapshots. Absent if there are none. */
  Replications: Type.Record(Text, ReplicationReport),
});
export type NodeDescription = Static<typeof NodeDescription>;
export type ReportedVolumes = Required<Pick<NodeDescription, "Volumes">> &
  Pick<NodeDescription, "AnonymousVolumes" | "NetworkMounts" | "RestoredVolumes" | "VolumeDetails">;

export const NodeState = choice("unknown", "down", "ready", "disconnected");
export type NodeState = Static<typeof NodeState>;

export const NodeStatus = struct({
  State: NodeState,
  Message: Text,
  Addr: Text,
  /** Extension: a sentence for each service whose minimum holds back the node's drain. */
  DrainWaits: TextList,
});
export type NodeStatus = Static<typeof NodeStatus>;

export const Reachability = choice("unknown", "unreachable", "reachable");
export type Reachability = Static<typeof Reachability>;

/** Absent on workers. Docker omits `Leader` if it is false. */
export const ManagerStatus = struct({ Leader: Flag, Reachability, Addr: Text, Locked: Flag });
export type ManagerStatus = Static<typeof ManagerStatus>;

export const Node = reply(
  { ...OBJECT_FIELDS, Spec: NodeSpec, Description: NodeDescription, Status: NodeStatus },
  { ManagerStatus },
);
export type Node = Static<typeof Node>;

export interface NodeRoutes {
  "GET /nodes": { response: readonly Node[] };
  "GET /nodes/:id": { response: Node };
  "POST /nodes/:id/update": { body: UncheckedNodeSpec; response: undefined };
  "DELETE /nodes/:id": { response: undefined };
  "POST /skep/v1/nodes/:id/drain": { body: NodeDrainRequest; response: undefined };
}
