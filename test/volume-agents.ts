/** A manager's access to volumes and the volume servers of nodes, in this process, over real TLS. */
import { MessageStreams } from "../manager/node-access/message-streams.js";
import { BulkTunnels } from "../manager/node-access/tunnels/bulk-tunnels.js";
import { VolumeAccess } from "../manager/node-access/volumes/volume-access.js";
import { VOLUME_STREAMS } from "../manager/node-access/volumes/volume-streams.js";
import type { NodeId } from "../shared/model/ids.js";
import { silentLogger } from "../shared/ports/logger.js";
import { seededRandom } from "../shared/ports/random.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import { VolumeServer, type VolumeServerOptions } from "../worker/volumes/volume-server.js";
import { testCluster } from "./identities.js";
import { patientClock } from "./setup/patient-clock.js";

export interface VolumeAgents {
  readonly access: VolumeAccess;
  readonly close: () => void;
}

export async function startVolumeAgents(
  nodeIds: readonly NodeId[],
  partsOf: (nodeId: NodeId) => Pick<VolumeServerOptions, "content" | "copies" | "holds">,
): Promise<VolumeAgents> {
  const shared = { clock: patientClock, logger: silentLogger, random: seededRandom("volumes") };
  const cluster = await testCluster();
  const server = new RpcServer({
    ...shared,
    identity: (await cluster.certify("manager")).identity,
  });
  const stopping = new AbortController();
  const agents = new Map<NodeId, VolumeServer>();
  for (const nodeId of nodeIds) {
    const { identity } = await cluster.certify("worker", { nodeId });
    const agent = new VolumeServer({
      ...shared,
      ...partsOf(nodeId),
      trust: { kind: "member", identity },
    });
    agents.set(nodeId, agent);
    void agent.run(stopping.signal);
  }
  let address = "";
  const streams = new MessageStreams(VOLUME_STREAMS, {
    ...shared,
    leader: { call: ({ handleLocally }) => handleLocally() },
    dispatcher: { connectAgent: (_purpose, target) => agents.get(target.nodeId)?.connect(target) },
    address: () => address,
  });
  const bulk = new BulkTunnels(shared.clock);
  streams.serveOn(server, server);
  bulk.serveOn(server);
  address = `127.0.0.1:${await server.listen({ host: "127.0.0.1", port: 0 })}`;
  return {
    access: new VolumeAccess({ ...shared, streams, bulk }),
    close: () => {
      stopping.abort(new Error("the agent stops"));
      server.close();
    },
  };
}
