/** Every manager reaches the volumes of all nodes, and the leader stores their records and carries out the operations on them. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { IMAGE_STORE } from "../images/memory.js";
import { LeaderGrantor } from "./leases/leader-grantor.js";
import { VOLUME_ACCESS } from "./memory.js";
import { standbyPoller } from "./monitoring/standby-ages.js";
import { createVolumeTransport } from "./operations/transport/volume-access.js";
import { volumeOperationLoop } from "./operations/volume-operation-loop.js";
import { directoryKeeper } from "./records/directory-keeper.js";
import { volumeKeeper } from "./records/volume-keeper.js";

export function createPart(context: PartContext): ManagerPart {
  const { memory, toAgents, tunnels } = context;
  const { access, streams } = createVolumeTransport(toAgents, tunnels.bulk);
  memory.set(VOLUME_ACCESS, access);
  const grantor = new LeaderGrantor(context);
  return {
    serveOn: ({ checked, forwarded, server }) => {
      streams.serveOn(server, checked);
      grantor.serveOn(forwarded);
    },
    loops: () => [
      volumeKeeper(context),
      directoryKeeper(context),
      standbyPoller({ ...context, volumes: access }),
      volumeOperationLoop({
        ...context,
        volumes: access,
        images: memory.get(IMAGE_STORE),
        leases: grantor.startTerm(),
      }),
    ],
  };
}
