/** Input that would forge lines or hold the leader is refused; what Docker accepts is accepted. */
import { afterAll, beforeAll, expect, test } from "vitest";

import { ApiFixture, TASK_TEMPLATE } from "../../test/setup/api-fixture.js";

let api: ApiFixture;
let services = 0;

beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(() => api[Symbol.asyncDispose]());

function create(template: object, frame: object = {}) {
  const TaskTemplate = { ...TASK_TEMPLATE, ...template };
  return api.post("/services/create", { Name: `s${++services}`, TaskTemplate, ...frame });
}

test.each([
  [{ Name: "a\nb" }, String.raw`invalid network name \"a\\nb\"`],
  [{ Name: "x".repeat(200_000) }, "at most 255 characters"],
  [{ Name: "../x" }, "it must not be a path"],
  [{ Name: "local", Scope: "local" }, "cannot have the scope local"],
])("network %# is refused", async (network, message) => {
  const { status, text } = await api.post("/networks/create", { Driver: "overlay", ...network });
  expect([status, text]).toEqual([400, expect.stringContaining(message)]);
  expect(text.length).toBeLessThan(300);
});

test("a network of the cluster is not found with the scope local", async () => {
  await api.post("/networks/create", { Name: "wide", Driver: "overlay" });
  expect((await api.get("/networks/wide?scope=swarm")).status).toBe(200);
  expect((await api.get("/networks/wide?scope=local")).status).toBe(404);
});

test("a second network of a name is refused in Docker's words", async () => {
  const network = { Name: "twice", Driver: "overlay" };
  await api.post("/networks/create", network);
  const { status, text } = await api.post("/networks/create", network);
  expect([status, text]).toEqual([
    409,
    expect.stringContaining("network with name twice already exists"),
  ]);
});

test.each([
  [{ DNSConfig: { Search: ["a\nnameserver 192.0.2.1"] } }, "invalid DNS search domain"],
  [{ DNSConfig: { Options: ["a\rb"] } }, "invalid DNS option"],
  [{ Hostname: "a\nb" }, "invalid host name"],
  [{ Hosts: ["192.0.2.1 a\n192.0.2.2 b"] }, "invalid entry for /etc/hosts"],
])("a container with %j is refused", async (container, message) => {
  const { status, text } = await create({ ContainerSpec: { Image: "a", ...container } });
  expect([status, text]).toEqual([400, expect.stringContaining(message)]);
});

test("250,000 labels are refused before they are read", async () => {
  const Labels = Object.fromEntries(Array.from({ length: 250_000 }, (_, i) => [i, ""]));
  const { status, text } = await create({}, { Labels });
  expect([status, text]).toEqual([400, expect.stringContaining("the limit is 50000")]);
});

test("an invalid label with addresses is refused", async () => {
  const { text } = await create({}, { Labels: { "skep.publish.address": "localhost:80" } });
  expect(text).toContain("invalid label skep.publish.address: must be a list");
});

test("a bound port stays bound when its number changes, or returns with a revision", async () => {
  const bound = (PublishedPort: number, address = `127.0.0.1:${PublishedPort}`) => ({
    Labels: { "skep.publish.address": address },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort, PublishMode: "host" }] },
  });
  expect((await create({}, bound(5433, "127.0.0.1:5432"))).text).toContain(
    "binds 127.0.0.1:5432, but the service does not publish that port",
  );
  await api.create("db", bound(5432));
  const shown = () => api.inspect("/services/db");
  const { Spec, Version } = await shown();
  await api.post(`/services/db/update?version=${Version.Index}`, { ...Spec, ...bound(5433) });
  await api.post(`/skep/v1/services/db/rollback?to=1&version=${(await shown()).Version.Index}`, {});
  expect((await shown()).Spec).toMatchObject(bound(5432));
});

test("a port gets no address while a manager would publish it on all addresses", async () => {
  await using mixed = await ApiFixture.start();
  const nodeId = await mixed.addNode("older", { Role: "manager" });
  const manager = { memberId: "2", address: "192.0.2.2:2377" };
  await mixed.store.update((tx) => tx.apply({ kind: "set-manager", nodeId, manager }));
  const { text } = await mixed.post("/services/create", {
    Name: "db",
    TaskTemplate: TASK_TEMPLATE,
    Labels: { "skep.publish.address": "127.0.0.1:5432" },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 5432 }] },
  });
  expect(text).toContain("needs a newer release of Skep on every manager; update older");
});

test("settings of a network that have no effect get a warning", async () => {
  const network = { Name: "odd", Driver: "overlay", IPAM: { Driver: "x" }, Options: { y: "1" } };
  expect((await api.post("/networks/create", network)).json).toMatchObject({
    Warning: "Skep ignores the IPAM driver, the option y of this network.",
  });
});

const spread = (SpreadDescriptor: string) => ({
  Placement: { Preferences: [{ Spread: { SpreadDescriptor } }] },
});
const GPU = { NamedResourceSpec: { Kind: "gpu", Value: "a" } };

test.each([
  [spread("node.id"), null],
  [spread("node.hostname"), null],
  [spread("zone"), [expect.stringContaining("spread=zone is ignored")]],
  [
    { Resources: { Reservations: { GenericResources: [GPU] } } },
    [expect.stringContaining("need not be a")],
  ],
])("a service with %j is accepted", async (template, Warnings) => {
  expect(await create(template)).toMatchObject({ status: 201, json: { Warnings } });
});
