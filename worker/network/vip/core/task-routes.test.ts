import { expect, test } from "vitest";

import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { Endpoint, NodeNetworks } from "../../../../shared/model/node-networks.js";
import { linksOf } from "./task-routes.js";

const TASK = "t1" as TaskId;
const MAC = "02:42:0a:00:00:05";

function nodeWith(kind: Pick<Endpoint, "kind">): NodeNetworks {
  const endpoint = {
    ...{ taskId: TASK, nodeId: "n1" as NodeId, mac: MAC, addresses: ["10.0.0.5"] },
    ...{ names: [], state: "serving" as const, ...kind },
  };
  const network = {
    subnets: [{ cidr: "10.0.0.0/24", gateway: "10.0.0.2" }],
    endpoints: [endpoint],
  };
  return { networks: [network], ports: [] } as unknown as NodeNetworks;
}

test("only attached containers have to get their MAC address from the node", () => {
  expect(linksOf(nodeWith({}), TASK).macs).toEqual([]);
  expect(linksOf(nodeWith({ kind: "attachment" }), TASK).macs).toEqual([
    { address: "10.0.0.5", mac: MAC },
  ]);
});
