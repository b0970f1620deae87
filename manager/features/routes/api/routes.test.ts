/** What the API accepts of routes and of the router's settings, and what it says of them. */
import { afterEach, beforeEach, expect, test } from "vitest";

import type { RouteList } from "../../../../shared/docker-api/routes.js";
import type { SecretId, ServiceId } from "../../../../shared/model/ids.js";
import { sampleNode } from "../../../../test/samples/objects.js";
import { type ApiAnswer, callApi } from "../../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../../test/setup/api-fixture.js";
import { revealed } from "../../../../test/setup/revealed.js";
import { planRouter } from "../router-service.js";

const HASH = `$2y$05$${"a".repeat(53)}`;

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

const messageOf = async (answer: Promise<ApiAnswer>): Promise<string> => {
  const { json, status } = await answer;
  return status < 300 ? "accepted" : (json as { message: string }).message;
};
const create = (Name: string, routes: string, spec = {}): Promise<string> =>
  messageOf(
    api.post("/services/create", {
      Name,
      TaskTemplate: TASK_TEMPLATE,
      Labels: routes === "" ? {} : { "skep.route": routes },
      ...spec,
    }),
  );
const publishing = (PublishedPort: number, PublishMode = "ingress") => ({
  EndpointSpec: { Ports: [{ PublishedPort, TargetPort: 80, PublishMode }] },
});
const remove = (path: string): Promise<string> =>
  messageOf(callApi(api.socketPath, { method: "DELETE", path }));
const storeSecret = (path: string, Name: string, text: string): Promise<string> =>
  messageOf(api.post(path, { Name, Data: Buffer.from(text).toString("base64") }));
const list = async (): Promise<RouteList> => (await api.get("/skep/v1/routes")).json as RouteList;

async function change(path: string, part: object): Promise<string> {
  const { Spec, Version } = await api.inspect(path);
  return await messageOf(api.post(`${path}/update?version=${Version.Index}`, { ...Spec, ...part }));
}

/** Does what the leader's loop does. @returns the kind of its change */
function keepRouter(): Promise<string | undefined> {
  return api.store.update((tx) => {
    const planned = planRouter(tx.view, "router" as ServiceId, tx.atMs);
    if (planned !== undefined) tx.apply(planned);
    return planned?.kind;
  });
}

test("a route has one service, and a host name one kind of certificate", async () => {
  expect(await create("web", "shop.test:80 shop.test/API:80")).toBe("accepted");
  expect(await create("b", "SHOP.test/api/:81")).toContain(
    "shop.test/api is already in use by service web",
  );
  expect(await create("b", "b.test:80 b.test:81")).toContain("b.test is given twice");
  expect(await create("b", "shop.test/b:80,tls=off")).toContain("share one certificate");
  expect(await create("b", "xn--bcher-kv.test:80")).toContain("not a valid international name");
  expect(await create("books", "xn--bcher-kva.test:80")).toBe("accepted");
  expect(await create("b", "b.test")).toContain('invalid route "b.test"');
  expect(await create("b", "shop.test/b:80 *.shop.test:80")).toBe("accepted");
  const claim = { Labels: { "skep.route": "shop.test:80" } };
  expect(await change("/services/b", claim)).toContain("in use by service web");
  expect(
    await messageOf(api.post("/skep/v1/services/plan", { TaskTemplate: TASK_TEMPLATE, ...claim })),
  ).toContain("in use by service web");
});

test("services that share a host name can change its certificate one after the other", async () => {
  await create("web", "shop.test:80");
  await create("api", "shop.test/api:80");
  expect(await change("/services/web", { Labels: { "skep.route": "shop.test:80,tls=off" } })).toBe(
    "accepted",
  );
  expect((await list()).Routes[0]?.Problems).toContain(
    "shop.test/api has tls=local, and a host name has one certificate",
  );
});

test("the plan of a stack accepts a route whose secret is yet to be created", async () => {
  const Spec = {
    Name: "web",
    TaskTemplate: TASK_TEMPLATE,
    Labels: { "skep.route": "shop.test:80,auth=users" },
  };
  const plan = (Secrets: object[]) =>
    messageOf(api.post("/skep/v1/stacks/plan", { Secrets, Services: [{ Spec }] }));
  expect(await plan([])).toContain("the secret users does not exist");
  expect(await plan([{ Spec: { Name: "users" }, Sha256: "0".repeat(64), Bytes: 64 }])).toBe(
    "accepted",
  );
});

test("routes and published ports name each other as the user of 80 and 443", async () => {
  await api.create("proxy", publishing(443));
  expect(await create("web", "shop.test:80")).toContain(
    "port 443 for the router, and service proxy publishes it",
  );
  await remove("/services/proxy");
  expect(await create("web", "shop.test:80")).toBe("accepted");
  expect(await create("proxy", "", publishing(80, "host"))).toContain(
    "port 80 cannot be published: the router uses it",
  );
  await change("/swarm", { Labels: { "skep.router.constraints": "node.role==manager" } });
  expect(await create("proxy", "", publishing(80, "host"))).toBe("accepted");
});

test("a service on the host's network cannot have a route", async () => {
  const TaskTemplate = { ...TASK_TEMPLATE, Networks: [{ Target: "host" }] };
  expect(await create("web", "shop.test:80", { TaskTemplate })).toContain(
    "on the network host cannot",
  );
});

test("the files of all routes must fit into the table", async () => {
  await storeSecret("/configs/create", "large", "#".repeat(16_000));
  const routes = (count: number) =>
    Array.from({ length: count }, (_, at) => `n${at}.test:80,caddy=large`).join(" ");
  expect(await create("web", routes(300))).toContain("cannot exceed 4 MiB");
  expect(await create("web", routes(200))).toBe("accepted");
});

test("routes need this release on every manager", async () => {
  const node = { ...sampleNode({ id: "old" }), manager: { memberId: "2", address: "" } };
  await api.store.update((tx) => tx.apply({ kind: "create-node", node }));
  expect(await create("web", "shop.test:80")).toContain("update old (0.1.0) first");
});

test("what a manager of 0.3.0 cannot read is refused while there is one", async () => {
  const old = sampleNode({ id: "old", release: { StateFormat: 8 } });
  const node = { ...old, manager: { memberId: "2", address: "" } };
  await api.store.update((tx) => tx.apply({ kind: "create-node", node }));
  await storeSecret("/secrets/create", "users", `jürgen:${HASH}`);
  const redirects = ["https://B.test", "Https://b.test", "https://b.test."];
  for (const route of [
    ...["a.test:80,sticky", "ü.test:80", "a.test.:80", "a.test:80,auth=users"],
    ...redirects.map((url) => `a.test,redirect=${url}`),
  ])
    expect(await create("web", route)).toContain("update old");
  expect(await create("web", "A.test/b.:80 b.test,redirect=https://a.test/B.")).toBe("accepted");
});

test("the secret of a route must have users, and stays while the route uses it", async () => {
  expect(await create("web", "shop.test:80,auth=users")).toContain(
    "the secret users does not exist",
  );
  await storeSecret("/secrets/create", "plain", "ann:hunter2");
  const refusal = await create("web", "shop.test:80,auth=plain");
  expect(refusal).toContain("line 1 of the secret plain is not USER:HASH");
  expect(revealed(refusal, "hunter2")).toEqual([]);
  await storeSecret("/secrets/create", "wide", Buffer.from(`ann:${HASH}`, "utf16le").toString());
  expect(await create("web", "shop.test:80,auth=wide")).toContain("wide is binary or UTF-16");
  await storeSecret("/secrets/create", "users", `\ufeff# staff\r\nann:${HASH}\r\n\r\n`);
  expect(await create("web", "shop.test:80,auth=users")).toBe("accepted");
  expect(await remove("/secrets/users")).toContain(
    "'users' is in use by a route of the service web",
  );
  expect(await storeSecret("/skep/v1/secrets/users/rotate", "", `{env.A}:${HASH}`)).toContain(
    "line 1",
  );
  expect(await storeSecret("/skep/v1/secrets/users/rotate", "", `bob:${HASH}`)).toBe("accepted");
});

test("the secret of a route to which an abort returns stays too", async () => {
  await storeSecret("/secrets/create", "users", `ann:${HASH}`);
  await create("web", "shop.test:80,auth=users");
  const TaskTemplate = { ContainerSpec: { Image: "next" } };
  await change("/services/web", {
    TaskTemplate,
    Labels: { "skep.route": "shop.test:80", "skep.canary": "1" },
  });
  expect(await remove("/secrets/users")).toContain("in use by a route of the service web");
});

test("constraints that would stop every router are refused while routes exist", async () => {
  const constrain = (text: string) =>
    change("/swarm", { Labels: { "skep.router.constraints": text } });
  expect(await constrain("node.labels.edge==true")).toBe("accepted");
  await create("web", "shop.test:80");
  await keepRouter();
  expect(await constrain("node.labels.edge==yes")).toContain("no node matches");
});

test("clients cannot change the router", async () => {
  expect(await create("skep-router", "")).toContain("skep router update");
  await create("web", "shop.test:80");
  await keepRouter();
  expect(await change("/services/skep-router", { Labels: {} })).toContain("skep router update");
  expect(await remove("/services/skep-router")).toContain("skep router update");
});

test.each([
  ["skep.router.", "routers"],
  ["skep-backup.", "backups"],
  ["skep.webhook.", "webhooks"],
])("clients cannot get at the secrets that begin with %s", async (prefix, owner) => {
  const [id, Name] = ["key" as SecretId, `${prefix}key`];
  const secret = { id, version: 0, createdAtMs: 0, updatedAtMs: 0, spec: { Name }, data: "YQ==" };
  await api.store.update((tx) => tx.apply({ kind: "create-secret", secret }));
  const Secrets = [
    { SecretID: id, SecretName: Name, File: { Name: "key", UID: "0", GID: "0", Mode: 0o444 } },
  ];
  const TaskTemplate = { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, Secrets } };
  for (const answer of [
    await create("thief", "", { TaskTemplate }),
    await create("thief", `thief.test:80,cert=${Name}`),
    await create("thief", `thief.test:80,auth=${Name}`),
    await remove(`/secrets/${Name}`),
    await change(`/secrets/${Name}`, { Labels: { a: "b" } }),
    await storeSecret(`/skep/v1/secrets/${Name}/rotate`, "", "new"),
    await storeSecret("/secrets/create", `${prefix.toUpperCase()}mine`, "new"),
  ])
    expect(answer).toContain(`belong to the ${owner}`);
});

test("the router exists from the first route to the last, and follows its settings", async () => {
  expect(await keepRouter()).toBeUndefined();
  await create("web", "shop.test:80");
  expect([await keepRouter(), await keepRouter()]).toEqual(["create-service", undefined]);
  await change("/swarm", { Labels: { "skep.router.image": "caddy:2" } });
  expect([await keepRouter(), await keepRouter()]).toEqual(["update-service", undefined]);
  expect((await api.inspect("/services/skep-router")).Spec).toMatchObject({
    TaskTemplate: { ContainerSpec: { Image: "caddy:2" } },
  });
  await remove("/services/web");
  expect(await keepRouter()).toBe("remove-service");
});

test.each([
  ["image", "Caddy!", "not the name of an image"],
  ["image", "skep.internal/caddy", "the cluster has no image"],
  ["constraints", "node.role", "one operator"],
  ["trusted-proxies", "10.0.0.0/8\n10.1/16", "10.1/16 is not a range"],
  ["drain-delay", "2h", "a duration from 1s to 1h"],
  ["acme-directory", "http://ca.test/dir", "not an HTTPS URL"],
  ["acme-email", "ann", "not an email address"],
  ["acme-roots", "-----BEGIN PRIVATE KEY-----\nYQ==\n-----END PRIVATE KEY-----", "without a key"],
  ["acme-binding", "eab", "the secret eab does not exist"],
  ["acme-check", "no", "on or off"],
  ["imgae", "caddy", "write skep.router.image"],
])("the setting %s cannot be %j", async (key, value, problem) => {
  expect(await change("/swarm", { Labels: { [`skep.router.${key}`]: value } })).toContain(problem);
});

test("the list says why a route does not work", async () => {
  await create("web", "shop.test:80,tls=off");
  await keepRouter();
  const problems = async (): Promise<string> => (await list()).Routes[0]?.Problems.join("\n") ?? "";
  expect(await list()).toMatchObject({
    Routes: [{ URL: "http://shop.test", State: "failing" }],
    Routers: [],
  });
  expect(await problems()).toMatch(/^no node can run a router[^]*no task is running/);

  const node = sampleNode({ id: "edge", networkPlugins: ["overlay"], release: { StateFormat: 7 } });
  await api.store.update((tx) => tx.apply({ kind: "create-node", node }));
  expect(await problems()).toContain("the router is starting");
  const status = {
    state: "rejected",
    atMs: 0,
    message: "",
    error: "port 80 is in use by nginx (pid 12)",
  } as const;
  await api.addTask("skep-router", { slot: 0, nodeId: node.id, status });
  expect(await problems()).toContain("the router on edge: port 80 is in use by nginx (pid 12)");
  expect(await problems()).not.toContain("sticky");
  await change("/services/web", { Labels: { "skep.route": "shop.test:80,tls=off,sticky" } });
  expect(await problems()).toContain("the router on edge ignores sticky");
});
