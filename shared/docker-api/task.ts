/** API representation of a task: its template, placement and status. */
import { type Static, Type } from "@sinclair/typebox";

import { EndpointPortConfig } from "./endpoint.js";
import { AttachedNetwork } from "./network.js";
import { JobIteration, OBJECT_FIELDS } from "./object-version.js";
import { GenericResources } from "./resources.js";
import {
  choice,
  Flag,
  Int64,
  reply,
  struct,
  Text,
  TextList,
  TextMap,
  Timestamp,
} from "./schema.js";
import { TaskSpec } from "./task-spec.js";

export const TaskState = choice(
  "new",
  "allocated",
  "pending",
  "assigned",
  "accepted",
  "preparing",
  "ready",
  "starting",
  "running",
  "complete",
  "shutdown",
  "failed",
  "rejected",
  "remove",
  "orphaned",
);
export type TaskState = Static<typeof TaskState>;

export const ContainerStatus = struct({ ContainerID: Text, PID: Int64, ExitCode: Int64 });
export type ContainerStatus = Static<typeof ContainerStatus>;

/** The task's host-published ports. */
export const PortStatus = struct({
  Ports: Type.Array(
    Type.Object({
      ...EndpointPortConfig.properties,
      /** Extension: it answers only on these addresses. */
      HostAddresses: Type.Optional(TextList),
    }),
  ),
});
export type PortStatus = Static<typeof PortStatus>;

export const TaskStatus = reply(
  { Timestamp, State: TaskState },
  {
    Message: Text,
    Err: Text,
    ContainerStatus,
    PortStatus,
    /** Extension: its node is down, so `State` is only the last one that was reported. */
    NodeDown: Flag,
    /** Extension: it fails its readiness check, as `Err` explains. `Overdue` fails an update. */
    NotReady: struct({ Reason: Text, Overdue: Flag }),
    /** Extension: `primary`, `standby`, `superseded` or `unresponsive`, if it has a primary check. */
    Role: Text,
    /** Extension: why its primary check does not pass. */
    RoleDetail: Text,
  },
);
export type TaskStatus = Static<typeof TaskStatus>;

export const NetworkAttachment = struct({
  Network: AttachedNetwork,
  /** The addresses, in CIDR notation. */
  Addresses: TextList,
});
export type NetworkAttachment = Static<typeof NetworkAttachment>;

export const Task = reply(
  { ...OBJECT_FIELDS, Spec: TaskSpec, Status: TaskStatus, DesiredState: TaskState },
  {
    Name: Text,
    Labels: TextMap,
    ServiceID: Text,
    /** Slots are counted from 1. The tasks of a global service have none. */
    Slot: Int64,
    NodeID: Text,
    AssignedGenericResources: GenericResources,
    JobIteration,
    NetworksAttachments: Type.Array(NetworkAttachment),
  },
);
export type Task = Static<typeof Task>;

export interface TaskRoutes {
  "GET /tasks": { response: readonly Task[] };
  "GET /tasks/:id": { response: Task };
  "GET /tasks/:id/logs": { download: true };
}
