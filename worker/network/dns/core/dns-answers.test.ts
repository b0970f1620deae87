import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type {
  Endpoint,
  NodeNetworks,
  OverlayNetwork,
} from "../../../../shared/model/node-networks.js";
import {
  HOSTS,
  nodeNetworksFor,
  serviceOf,
  type TestNetwork,
} from "../../../../test/network/two-hosts.js";
import { type DnsAnswer, NameIndex } from "./dns-answers.js";
import { dnsState, networkNames, parseDnsState, type TaskDns } from "./dns-state.js";

const NODE = HOSTS[0].nodeId;
const PROGRAMMED = { namespace: "programmed", resolvers: [] } as const;

function taskOn(net: string, host: number, name: string): TestNetwork["tasks"][number] {
  return { taskId: name as TaskId, nodeId: NODE, address: `${net}.${host}` };
}

const FRONT: TestNetwork = {
  name: "Front",
  vni: 4097,
  kind: "overlay",
  net: "10.250.1",
  tasks: [taskOn("10.250.1", 5, "web.1"), taskOn("10.250.1", 6, "db.1")],
  services: [
    serviceOf("web", "10.250.1.2", ["10.250.1.5"]),
    { ...serviceOf("db", "", ["10.250.1.6", "10.250.1.7"]), vips: [], aliases: ["Data", "web"] },
    { ...serviceOf("idle", "", []), vips: [] },
  ],
};
const BACK: TestNetwork = {
  name: "back",
  vni: 4098,
  kind: "overlay",
  net: "10.250.2",
  tasks: [taskOn("10.250.2", 6, "db.1"), taskOn("10.250.2", 9, "secret.1")],
  services: [serviceOf("secret", "10.250.2.2", ["10.250.2.9"]), serviceOf("web", "10.250.2.3", [])],
};
const NETWORKS = nodeNetworksFor(NODE, [FRONT, BACK]);

function indexOf(node: NodeNetworks, tasks: readonly (readonly [string, TaskDns])[]): NameIndex {
  return new NameIndex(dnsState(node, new Map(tasks as readonly [TaskId, never][])));
}

const INDEX = indexOf(NETWORKS, [
  ["web.1", PROGRAMMED],
  ["db.1", { namespace: "programmed", resolvers: ["192.0.2.53"] }],
]);
const WEB = "10.250.1.5";
const DB = "10.250.2.6";

function addresses(...list: string[]): DnsAnswer {
  return { kind: "addresses", addresses: list };
}

test.each([
  ["a service", WEB, "web", "A", addresses("10.250.1.2")],
  ["a service in upper case", WEB, "WEB", "A", addresses("10.250.1.2")],
  ["its tasks", WEB, "tasks.web", "A", addresses("10.250.1.5")],
  ["a service without a virtual address", WEB, "db", "A", addresses("10.250.1.6", "10.250.1.7")],
  ["an alias", WEB, "data", "A", addresses("10.250.1.6", "10.250.1.7")],
  ["the tasks behind an alias", WEB, "tasks.data", "A", addresses("10.250.1.6", "10.250.1.7")],
  ["the tasks of a service before an equal alias", WEB, "tasks.web", "A", addresses("10.250.1.5")],
  ["a task", WEB, "db.1", "A", addresses("10.250.1.6")],
  ["a name with its network", WEB, "web.front", "A", addresses("10.250.1.2")],
  ["a name with another of the client's networks", DB, "web.back", "A", addresses("10.250.2.3")],
  ["a name that exists on several networks", DB, "web", "A", addresses("10.250.1.2")],
  ["a service without tasks", WEB, "idle", "A", { kind: "nothing" }],
  ["another type", WEB, "web", "AAAA", { kind: "nothing" }],
  [
    "a reverse lookup",
    WEB,
    "2.1.250.10.in-addr.arpa",
    "PTR",
    { kind: "pointer", name: "web.Front" },
  ],
  ["an external name", WEB, "example.org", "A", { kind: "forward", resolvers: "host" }],
  ["a name on another network", WEB, "secret", "A", { kind: "forward", resolvers: "host" }],
  [
    "a qualified name on another network",
    WEB,
    "secret.back",
    "A",
    { kind: "forward", resolvers: "host" },
  ],
  [
    "a reverse lookup on another network",
    WEB,
    "2.2.250.10.in-addr.arpa",
    "PTR",
    { kind: "forward", resolvers: "host" },
  ],
  [
    "an external name with the task's own resolvers",
    DB,
    "example.org",
    "A",
    { kind: "forward", resolvers: ["192.0.2.53"] },
  ],
  [
    "a property of JavaScript objects",
    WEB,
    "constructor",
    "A",
    { kind: "forward", resolvers: "host" },
  ],
  ["an unknown client", "10.250.1.99", "web", "A", { kind: "wait" }],
] as const)("resolves %s", (_what, from, name, type, answer) => {
  expect(INDEX.answer(from, { name, type }, 0)).toEqual(answer);
});

const EXTERNAL = { name: "example.org", type: "A" } as const;

/** The answer to a query for an external name, with resolvers that the user chose. */
function externalAnswer(exit: "open" | "closed", ...resolvers: string[]): DnsAnswer {
  const networks = NETWORKS.networks.map((network) => ({ ...network, exit }));
  const node = { ...NETWORKS, networks };
  return indexOf(node, [["web.1", { namespace: "programmed", resolvers }]]).answer(
    WEB,
    EXTERNAL,
    0,
  );
}

test("from an internal network, only resolvers in that network are asked", () => {
  expect(externalAnswer("closed")).toEqual({ kind: "unknown" });
  expect(externalAnswer("closed", "192.0.2.53")).toEqual({ kind: "unknown" });
  const own = externalAnswer("closed", "192.0.2.53", "10.250.1.6");
  expect(own).toEqual({ kind: "forward", resolvers: ["10.250.1.6"] });
});

test("a service's virtual address as a resolver stands for its tasks", () => {
  const answer = externalAnswer("open", "10.250.1.2", "192.0.2.53");
  expect(answer).toEqual({ kind: "forward", resolvers: ["10.250.1.5", "192.0.2.53"] });
});

test("the state of release 0.1.0 is read", () => {
  const askers = [
    { addresses: [WEB], networkIds: ["n"], namespace: "programmed", resolvers: [] },
  ] as const;
  const names = [["web", ["10.250.1.2"]]];
  const networks = [{ networkId: "n", name: "front", names, pointers: [] }];
  const index = new NameIndex(parseDnsState(JSON.stringify({ listen: [], networks, askers })));
  expect(index.answer(WEB, { name: "web", type: "A" }, 0)).toEqual(addresses("10.250.1.2"));
  expect(index.answer(WEB, EXTERNAL, 0)).toEqual({ kind: "forward", resolvers: "host" });
});

test("addresses are rotated", () => {
  const asked = [0, 1, 2].map((turn) => INDEX.answer(WEB, { name: "db", type: "A" }, turn));
  expect(asked).toEqual([
    addresses("10.250.1.6", "10.250.1.7"),
    addresses("10.250.1.7", "10.250.1.6"),
    addresses("10.250.1.6", "10.250.1.7"),
  ]);
});

test("queries are held until the client's namespace is programmed", () => {
  const index = indexOf(NETWORKS, [["web.1", { namespace: "bare", resolvers: [] }]]);
  expect(index.answer(WEB, { name: "web", type: "A" }, 0)).toEqual({ kind: "wait" });
});

test("an endpoint that is not serving has its own name, unless one that serves has it too", () => {
  const addressesWith = (others: readonly Partial<Endpoint>[]): unknown => {
    const [network] = NETWORKS.networks as [OverlayNetwork];
    const starting = { names: ["etcd-1"], addresses: ["10.0.0.8"], state: "silent" as const };
    const added = [starting, ...others].map((one) => ({ ...network.endpoints[0]!, ...one }));
    const networks = [{ ...network, endpoints: [...network.endpoints, ...added] }];
    return new Map(networkNames({ ...NETWORKS, networks })[0]?.names).get("etcd-1");
  };
  expect(addressesWith([])).toEqual(["10.0.0.8"]);
  const serving = { names: ["etcd-1"], addresses: ["10.0.0.9"], state: "serving" } as const;
  expect(addressesWith([serving])).toEqual(["10.0.0.9"]);
});

test.each([
  [true, "unknown"],
  [false, "nothing"],
])(
  "a withheld host name does not lead to a later network (its node is down: %s)",
  (isDown, kind) => {
    const networks = [
      {
        networkId: "own",
        name: "own",
        names: [],
        pointers: [],
        withheld: [{ name: "db-1", isDown }],
      },
      { networkId: "shared", name: "shared", names: [["db-1", [DB]] as const], pointers: [] },
    ];
    const client = { addresses: [WEB], networkIds: ["own", "shared"], fallback: "host" } as const;
    const index = new NameIndex({ listen: [], networks, clients: [{ ...client, ...PROGRAMMED }] });
    expect(index.answer(WEB, { name: "db-1", type: "A" }, 0)).toEqual({ kind });
    expect(index.answer(WEB, { name: "db-1.shared", type: "A" }, 0)).toEqual(addresses(DB));
  },
);

test("answers never contain addresses of networks that the client is not on", async () => {
  const names = ["a", "b", "c"];
  const services = fc.array(
    fc.record({ name: fc.constantFrom(...names), host: fc.integer({ min: 2, max: 9 }) }),
    { maxLength: 4 },
  );
  const networks = fc.array(fc.record({ services, members: fc.subarray(["t1", "t2"]) }), {
    minLength: 1,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(networks, (some) => {
      const state = nodeNetworksFor(
        NODE,
        some.map(({ services: list, members }, i) => {
          const net = `10.250.${i}`;
          return {
            name: `net${i}`,
            vni: 4096 + i,
            kind: "overlay" as const,
            net,
            tasks: members.map((name, at) => taskOn(net, 100 + at, name)),
            services: list.map(({ name, host }) => {
              return { ...serviceOf(name, `${net}.${host}`, []), serviceId: name as ServiceId };
            }),
          };
        }),
      );
      const index = indexOf(state, [
        ["t1", PROGRAMMED],
        ["t2", PROGRAMMED],
      ]);
      for (const asker of ["t1", "t2"]) {
        const own = some.flatMap(({ members }, i) =>
          members.includes(asker) ? [`10.250.${i}.`] : [],
        );
        for (const net of own) {
          const from = `${net}${asker === "t1" || !some[Number(net.split(".")[2])]?.members.includes("t1") ? 100 : 101}`;
          for (const name of [...names, ...names.map((one) => `${one}.net0`), "t1", "t2"]) {
            const answer = index.answer(from, { name, type: "A" }, 0);
            for (const address of answer.kind === "addresses" ? answer.addresses : []) {
              expect(own.some((prefix) => address.startsWith(prefix))).toBe(true);
            }
          }
        }
      }
    }),
  );
});
