import { expect, test } from "vitest";

import type { Endpoint, NodeNetworks } from "../../../../shared/model/node-networks.js";
import {
  goneAddresses,
  hasConnections,
  parseFlows,
  possibleClients,
  socketFilter,
  statesToDelete,
} from "./dead-connections.js";

function stateWith(...endpoints: readonly Partial<Endpoint>[]): NodeNetworks {
  return { networks: [{ networkId: "n", kind: "overlay", endpoints }] } as unknown as NodeNetworks;
}

const SERVING = { addresses: ["10.0.0.2"], state: "serving" } as const;
const STOPPING = { ...SERVING, state: "silent" } as const;
const DOWN = { ...STOPPING, node: "down" } as const;

test.each([
  ["a task that is stopping keeps its connections", [SERVING], [STOPPING], []],
  ["a task has ended", [STOPPING], [], ["ended"]],
  ["its node is down", [SERVING], [DOWN], ["down"]],
  ["its host shuts down", [SERVING], [{ ...DOWN, shutsDown: true }], ["stopping"]],
  ["a node that stays down counts once", [DOWN], [DOWN], []],
  ["and not again when its task is removed", [DOWN], [], []],
  ["the node returns", [DOWN], [SERVING], []],
  ["what is down counts after a restart of skepd", undefined, [DOWN], ["down"]],
  ["what serves does not", undefined, [SERVING], []],
] as const)("%s", (_, before, after, due) => {
  const gone = goneAddresses(before && stateWith(...before), stateWith(...after));
  expect(gone).toEqual(
    due.map((how) => ({ networkId: "n", address: "10.0.0.2", how, isIngress: false })),
  );
});

test("only the tasks on the network of a gone address can be its clients", () => {
  const networks = [
    { networkId: "n", endpoints: [{ taskId: "neighbour" }, { taskId: "on both", node: "down" }] },
    { networkId: "other", endpoints: [{ taskId: "stranger" }, { taskId: "on both" }] },
  ];
  const gone = goneAddresses(stateWith(SERVING), stateWith());
  const clients = possibleClients({ networks } as unknown as NodeNetworks, gone);
  expect([...clients]).toEqual(["neighbour", "on both"]);
});

test("only open connections whose destination was translated are flows", () => {
  const listing = `
tcp      6 431999 ESTABLISHED src=10.0.0.5 dst=10.0.0.1 sport=40000 dport=80 src=10.0.0.2 dst=10.0.0.5 sport=80 dport=40000 [ASSURED] mark=0 use=1
tcp      6 119 SYN_SENT src=fd00::5 dst=fd00::1 sport=40001 dport=80 [UNREPLIED] src=fd00::2 dst=fd00::5 sport=80 dport=40001 mark=0 use=1
tcp      6 100 TIME_WAIT src=10.0.0.5 dst=10.0.0.1 sport=40002 dport=80 src=10.0.0.2 dst=10.0.0.5 sport=80 dport=40002 [ASSURED] mark=0 use=1
tcp      6 431999 ESTABLISHED src=10.0.0.5 dst=10.0.0.2 sport=40003 dport=80 src=10.0.0.2 dst=10.0.0.5 sport=80 dport=40003 [ASSURED] mark=0 use=1
`;
  const flows = parseFlows(listing);
  expect(flows.map(({ backend }) => backend)).toEqual(["10.0.0.2", "fd00::2"]);
  expect(socketFilter(flows, ["fd00::2"])).toBe(
    "( dst 10.0.0.1:80 and sport = :40000 ) or ( dst [fd00::1]:80 and sport = :40001 ) or dst [fd00::2]",
  );
});

test.each([
  ["10.0.0.2", ["ESTABLISHED", "CLOSE_WAIT"]],
  ["10.0.0.22", ["SYN_RECV", "ESTABLISHED"]],
  ["10.0.0.3", []],
  ["10.0.0.4", []],
])("the entries of %s are deleted in the states %j", (backend, states) => {
  const listing = `CLOSE_WAIT 10.0.0.2
ESTABLISHED 10.0.0.2
SYN_RECV 10.0.0.22
TIME_WAIT 10.0.0.3
`;
  expect(statesToDelete(listing, backend)).toEqual(states);
});

test("a namespace without connections is left out", () => {
  const snmp = (count: number): string => `Tcp: MaxConn CurrEstab InSegs\nTcp: -1 ${count} 0\n`;
  expect([0, 2].map((count) => hasConnections(snmp(count)))).toEqual([false, true]);
});
