/** `GET /skep/v1/volumes`: the volumes of all nodes. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { reply, Text, TextList, Timestamp } from "./schema.js";

export const ClusterVolume = reply(
  {
    Name: Text,
    NodeID: Text,
    Hostname: Text,
    /** Service and slot that it was created for, `db.1`; empty: none. */
    Slot: Text,
    /** Names of the tasks on the node that use it, without their ids: `db.1`. */
    Tasks: TextList,
  },
  {
    /** None of `Tasks` should run any more. */
    Stopping: Type.Boolean(),
    /** Names of the tasks that can run on this node only, because of it; also those that wait. */
    Bound: TextList,
    /** When it was restored to replace all earlier copies. */
    RestoredAt: Timestamp,
  },
);
export type ClusterVolume = Static<typeof ClusterVolume>;

export const ClusterVolumes = Type.Array(ClusterVolume);

/** `POST /skep/v1/volumes/{name}/content` */
export interface VolumeCreateResponse {
  readonly NodeID: string;
  readonly Hostname: string;
  /** What this copy means for the tasks, if other nodes have one too. */
  readonly Warnings?: readonly string[];
}
