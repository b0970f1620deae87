/** What a node reports of its pool. These reports are stored, so they change only when a condition does. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, struct, Text, Timestamp, Uint32 } from "./schema.js";

export const PoolDescription = struct({
  /** Why the host cannot have a pool or a fence, with the remedy. Absent if it can. */
  Unavailable: Text,
  /** The disk of its own. Absent if the pool is a file. */
  Device: Text,
  /**
   * `low`: the pool cannot grow, and little of it is free. `full`: it takes no transfer, and only one
   * snapshot of a copy a minute. Absent while there is room.
   */
  Room: choice("low", "full"),
  /** Why the pool cannot be used now. */
  Error: Text,
  /** The port at which other nodes reach this one. Absent if it is 2377. */
  Port: Uint32,
});
export type PoolDescription = Static<typeof PoolDescription>;

export const ReplicationReport = struct({
  /** The host has a snapshot of the volume, so a transfer to it may need only the difference. */
  HasSnapshots: Flag,
  /** On a receiver, the volume in the newest durable moment. */
  Received: Type.Object({ CopyID: Text, LeaseID: Type.Optional(Text) }),
  /** On a receiver whose rounds are late, when the last complete one began. */
  LateSince: Timestamp,
  /** Why the rounds keep failing, as this host sees it. */
  Error: Text,
});
export type ReplicationReport = Static<typeof ReplicationReport>;
