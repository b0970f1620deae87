/** What a deployment asks before it replaces bind mounts by volumes. Extensions to Docker's API. */
import type { Static } from "@sinclair/typebox";

import { Flag, reply, struct, Text, TextList } from "./schema.js";
import type { VolumeCreateResponse } from "./volume.js";

export const HostPathsRequest = struct({ Paths: TextList });
export type HostPathsRequest = Static<typeof HostPathsRequest>;

export const HostPath = reply(
  {
    Path: Text,
    /** Tasks have used the path, or it is on a network file system. No host is asked about such a path. */
    IsKnown: Flag,
    /** The names of the hosts that have the path. */
    Hosts: TextList,
    /** The names of the hosts that could not say whether they have it. */
    Unanswered: TextList,
    IsOnAllHosts: Flag,
  },
  {},
);
export type HostPath = Static<typeof HostPath>;

export interface HostPathRoutes {
  "POST /skep/v1/host-paths": { body: HostPathsRequest; response: readonly HostPath[] };
  "POST /skep/v1/stacks/:id/volumes/:volume": { upload: true; response: VolumeCreateResponse };
}
