/** What the API accepts of floating addresses, and what the leader makes of them. */
import { afterEach, beforeEach, expect, test } from "vitest";

import { FLOATING_FORMAT, FLOATING_SERVICE } from "../../../../shared/model/floating-address.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { ROUTER_LABELS } from "../../../../shared/model/settings/table/router.js";
import { sampleNode } from "../../../../test/samples/objects.js";
import { callApi } from "../../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../../test/setup/api-fixture.js";
import { runSkep } from "../../../../test/setup/run-skep.js";
import { showFloating } from "../floating/core/show-floating.js";
import { planFloating } from "../floating/floating-service.js";
import { routeTable } from "../route-table.js";
import { planRouter } from "../router-service.js";

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  await addNode("a", ["10.1.0.1/24", "10.1.0.9/32", "fd00::1/64"]);
  await addNode("b", ["10.2.0.2/24", "10.1.0.2/24"]);
});
afterEach(() => api[Symbol.asyncDispose]());

async function addNode(
  id: string,
  addresses: string[],
  StateFormat = FLOATING_FORMAT,
): Promise<void> {
  const node = sampleNode({ id, networkPlugins: ["overlay"], release: { StateFormat } });
  const Addresses = addresses.map((Addr, at) => ({ Addr, Interface: `eth${at}` }));
  const description = { ...node.description, Network: { Addresses } };
  await api.store.update((tx) => tx.apply({ kind: "create-node", node: { ...node, description } }));
}

async function set(addresses: string, more = {}): Promise<string> {
  const { Spec, Version } = await api.inspect("/swarm");
  const Labels = { [ROUTER_LABELS.floatingAddresses]: addresses.replaceAll(" ", "\n"), ...more };
  const { json, status } = await api.post(`/swarm/update?version=${Version.Index}`, {
    ...Spec,
    Labels,
  });
  return status < 300 ? "accepted" : (json as { message: string }).message;
}

const create = (Name: string, Labels = {}) =>
  api.post("/services/create", { Name, Labels, TaskTemplate: TASK_TEMPLATE });
const route = () => create("web", { "skep.route": "shop.test:80" });

/** Does what the leader's loop does. @returns the kind of the change of keepalived's service */
function keep(): Promise<string | undefined> {
  return api.store.update((tx) => {
    const router = planRouter(tx.view, "router" as ServiceId, tx.atMs);
    if (router !== undefined) tx.apply(router);
    const planned = planFloating(tx.view, "floating" as ServiceId, tx.atMs);
    if (planned !== undefined) tx.apply(planned);
    return planned?.kind;
  });
}

test("an address must be unused, and in a subnet of a router's host", async () => {
  for (const text of [
    "10.1.0.50/24",
    "10.1.50",
    "010.1.0.50",
    "fd00::5%eth0",
    "fe80::5",
    "224.0.0.18",
    "shop.test",
  ])
    expect(await set(text)).toContain(`${text} is not a unicast address`);
  expect(await set("10.1.0.2")).toContain("an address of the node b");
  expect(await set("10.1.0.9")).toContain("an address of the node a");
  expect(await set("FD00:0::1")).toContain("an address of the node a");
  expect(await set("10.3.0.1")).toContain("(10.1.0.0/24, fd00::/64, 10.2.0.0/24)");
  expect(await set("10.1.0.0")).toContain("network address");
  expect(await set("10.1.0.255")).toContain("broadcast address");
  expect(await set("fd00::5 FD00::5")).toContain("given twice");
  expect(
    await set(Array.from({ length: 33 }, (_, at) => `10.1.0.${100 + at}`).join(" ")),
  ).toContain("can have 32");
  expect(await set("10.2.0.50")).toBe("accepted");
  expect(await set("10.2.0.50", { [ROUTER_LABELS.constraints]: "node.id==a" })).toContain(
    "in no subnet",
  );
});

test("the service needs a route and an address, and only the cluster changes it", async () => {
  const refusal = { json: { message: expect.stringContaining("the cluster itself keeps") } };
  expect(await create(FLOATING_SERVICE)).toMatchObject(refusal);
  await set("10.1.0.50");
  expect(await keep()).toBeUndefined();
  await route();
  expect(await keep()).toBe("create-service");
  const path = `/services/${FLOATING_SERVICE}`;
  expect(await callApi(api.socketPath, { method: "DELETE", path })).toMatchObject(refusal);
  await set("10.1.0.51");
  expect(await keep()).toBeUndefined();
  await set("10.1.0.51", { [ROUTER_LABELS.floatingImage]: "other:1" });
  expect(await keep()).toBe("update-service");
  await set("");
  expect(await keep()).toBe("remove-service");
});

test("each address has an id of its own, and the hosts of its subnet that can run keepalived", async () => {
  await addNode("earlier", ["10.1.0.3/24"], FLOATING_FORMAT - 1);
  await addNode("garbled", ["10.1.0.4 }/24"]);
  await set("10.1.0.50 10.2.0.50 FD00::100");
  expect(routeTable(api.store.committed, 0).floating).toMatchObject([
    {
      id: 50,
      members: [
        { address: "10.1.0.1", interfaceName: "eth0" },
        { address: "10.1.0.2", interfaceName: "eth1" },
      ],
    },
    { id: 51, members: [{ nodeId: "b" }] },
    { id: 255, address: "fd00::100", members: [{ nodeId: "a" }] },
  ]);
});

test("an address with two holders is failing, and other settings can still change", async () => {
  await set("10.1.0.50");
  expect(showFloating(api.store.committed)).toMatchObject([{ State: "unused" }]);
  await route();
  await keep();
  expect(showFloating(api.store.committed)).toMatchObject([{ State: "pending" }]);
  for (const id of ["c", "d"]) await addNode(id, ["10.1.0.50/32"]);
  expect(showFloating(api.store.committed)).toMatchObject([
    { State: "failing", Holders: [{ Hostname: "c" }, { Hostname: "d" }] },
  ]);
  expect(await set("10.1.0.50 10.1.0.51")).toBe("accepted");
});

test.each([
  ["10.1.0.50", 0, "address 10.1.0.50 survives: another node takes it"],
  ["10.3.0.50", 1, "address 10.3.0.50 stays down: no other node can hold it"],
])("a drill of the holder of %s ends with %i", async (address, status, line) => {
  const names = { memberId: "1", nodeId: api.managerId, hostname: "manager1", address: "" };
  api.members.push({ ...names, role: "leader", reachability: "reachable" });
  await addNode("old", ["10.3.0.4/24"]);
  await set(address);
  await addNode("holder", ["10.1.0.3/24", "10.3.0.3/24", `${address}/32`]);
  await runSkep(["node", "update", "--availability=drain", "old"], api);
  expect(await runSkep(["drill", "holder"], api)).toMatchObject({
    status,
    stdout: expect.stringContaining(line),
  });
  expect((await runSkep(["drill", "a"], api)).stdout).not.toContain(address);
});
