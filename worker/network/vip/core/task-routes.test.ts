import { expect, test } from "vitest";

import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { Endpoint, NodeNetworks } from "../../../../shared/model/node-networks.js";
import type { IpLink } from "../../kernel/core/parse-overlay.js";
import { macCommands, requiredMacs } from "./task-routes.js";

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

function linkWith(address: string, ip = "10.0.0.5"): IpLink {
  const link = { ifname: "eth1", ifindex: 3, mtu: 1450, flags: [], address };
  return { ...link, addr_info: [{ local: ip }] } as unknown as IpLink;
}

test("only attached containers have to get their MAC address from the node", () => {
  expect(requiredMacs(nodeWith({}), TASK)).toEqual([]);
  expect(requiredMacs(nodeWith({ kind: "attachment" }), TASK)).toEqual([
    { address: "10.0.0.5", mac: MAC },
  ]);
});

test.each<[string, IpLink, readonly string[]]>([
  ["a random MAC address", linkWith("8e:11:22:33:44:55"), [`link set dev eth1 address ${MAC}`]],
  ["the right one", linkWith(MAC), []],
  ["another IP address", linkWith("8e:11:22:33:44:55", "10.9.0.5"), []],
])("an interface with %s", (_which, link, commands) => {
  expect(macCommands([{ address: "10.0.0.5", mac: MAC }], [link])).toEqual(commands);
});
