import { expect, test } from "vitest";

import {
  describeMissingTarget,
  describePath,
  findTarget,
  parseTarget,
  type TracedNetwork,
} from "./trace-path.js";

function task(name: string, address: string, Host: string): object {
  return {
    Name: name,
    EndpointID: name,
    EndpointIP: address,
    Info: { Host, State: "running", Hostname: `${Host}-${name[0]}` },
  };
}

const FRONT = {
  name: "front",
  vni: 4_097,
  services: {
    web: {
      VIP: "10.240.1.2",
      Aliases: ["site", "db"],
      Tasks: [task("web.1.a", "10.240.1.5", "host1"), task("web.2.b", "10.240.1.6", "host2")],
    },
    db: { VIP: "", Tasks: [task("db.1.c", "10.240.1.7", "host3")] },
  },
  peers: [{ Name: "host2", IP: "192.0.2.2" }],
} as unknown as TracedNetwork;

test.each([
  ["web", "10.240.1.2 is the virtual address of service web on front", 2],
  ["WEB.front", "10.240.1.2 is the virtual address of service web on front", 2],
  ["10.240.1.2", "10.240.1.2 is the virtual address of service web on front", 2],
  ["site", "10.240.1.2 is the virtual address of service web on front", 2],
  ["tasks.site", "tasks.site is each task of service web on front", 2],
  ["host3-d", "host3-d is task db.1.c on front", 1],
  ["tasks.web", "tasks.web is each task of service web on front", 2],
  ["db", "db is each task of service db on front", 1],
  ["web.2.b", "web.2.b is task web.2.b on front", 1],
  ["10.240.1.7", "10.240.1.7 is task db.1.c on front", 1],
])("%s: %s", (host, meaning, count) => {
  const target = findTarget(host, [FRONT]);
  expect([target?.description, target?.endpoints.length]).toEqual([meaning, count]);
});

test("a dual-stack network: addresses of the requested family", () => {
  const services = {
    web: {
      VIP: "10.240.1.2",
      VirtualIPs: ["10.240.1.2", "fd00::2"],
      Tasks: [
        {
          ...task("web.1.a", "10.240.1.5", "host1"),
          EndpointIPs: ["10.240.1.5", "fd00::5"],
        },
      ],
    },
  };
  const dual = { ...FRONT, services } as unknown as TracedNetwork;
  for (const [host, vip, address] of [
    ["web", "10.240.1.2", "10.240.1.5"],
    ["fd00::2", "fd00::2", "fd00::5"],
    ["fd00::5", undefined, "fd00::5"],
    ["tasks.web", undefined, "10.240.1.5"],
  ] as const) {
    const target = findTarget(host, [dual]);
    expect([target?.vip, target?.endpoints[0]?.address], host).toEqual([vip, address]);
  }
});

test("an unknown name has no target", () => {
  expect(findTarget("example.org", [FRONT])).toBeUndefined();
});

test("the path: over the bridge, and over the VXLAN device to other hosts", () => {
  const [here, there] = findTarget("web", [FRONT])!.endpoints;
  const [unreachable] = findTarget("db", [FRONT])!.endpoints;
  expect(describePath(here!, "host1", FRONT)).toBe("same host, over the bridge skep4097");
  expect(describePath(there!, "host1", FRONT)).toBe(
    "host2 (192.0.2.2), over the bridge skep4097 and the VXLAN device skvx4097 (VNI 4097)",
  );
  expect(describePath(unreachable!, "host1", FRONT)).toBe(
    "host3 is not a peer of this network: unreachable",
  );
});

test.each([
  ["example.com", "the resolvers of n1 answer the query"],
  ["192.0.2.7", "this command traces only addresses of services and tasks"],
  ["2001:db8::7", "this command traces only addresses of services and tasks"],
])("the unknown target %s is explained as a name or as an address", (host, explanation) => {
  expect(describeMissingTarget(host, "n1", "front")).toBe(
    `${host} is not on any network of the task (front): ${explanation}`,
  );
});

test.each([
  ["db:5432", "db"],
  ["[2001:db8::7]:5432", "2001:db8::7"],
  ["2001:db8::7:5432", "2001:db8::7"],
])("the target %s has the host %s", (text, host) => {
  expect(parseTarget(text)).toEqual({ host, port: 5432 });
});

test.each(["db", ":80", "db:0", "db:65536", "[2001:db8::7]"])("%s is no target", (text) => {
  expect(() => parseTarget(text)).toThrow("expected NAME:PORT or ADDRESS:PORT");
});
