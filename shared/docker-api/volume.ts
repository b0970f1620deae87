/** `GET /skep/v1/volumes`: the volumes of all nodes. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { reply, Text, TextList } from "./schema.js";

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
  },
);
export type ClusterVolume = Static<typeof ClusterVolume>;

export const ClusterVolumes = Type.Array(ClusterVolume);
