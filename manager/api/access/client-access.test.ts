/** What clients with a certificate may do, by role. */
import { connect, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { FEATURES } from "../../../node/features.js";
import type { ApiRoute } from "../../../shared/api-routes.js";
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { UnauthenticatedError } from "../../../shared/errors/cluster-error.js";
import { CLIENT_ROLES, includesRole } from "../../../shared/model/client-certificate.js";
import { type ApiAnswer, type ApiCall, callApi } from "../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import { beginOperation } from "../../leader/operations/operation-records.js";
import { apiRoutes } from "../api-routes.js";

let api: ApiFixture;
const doors = new Map<ClientRole | "nobody", { readonly path: string; readonly server: Server }>();

beforeAll(async () => {
  api = await ApiFixture.start();
  for (const role of [...CLIENT_ROLES, "nobody"] as const) {
    const path = join(tmpdir(), `skep-access-${process.pid}-${role}.sock`);
    const server = createServer({ allowHalfOpen: true }, (socket) =>
      api.server.accept(socket, () => {
        if (role === "nobody") throw new UnauthenticatedError("no certificate");
        return { name: `a-${role}`, role, address: "192.0.2.1" };
      }),
    );
    await new Promise<void>((resolve) => server.listen(path, resolve));
    doors.set(role, { path, server });
  }
});
afterAll(async () => {
  for (const { server } of doors.values()) server.close();
  await api[Symbol.asyncDispose]();
});

function callAs(role: ClientRole | "nobody", call: ApiCall): Promise<ApiAnswer> {
  return callApi(doors.get(role)?.path ?? "", call);
}

const refused = (role: ClientRole, what: string, needed: ClientRole): unknown => ({
  message: `${what} needs the role ${needed}: the certificate of a-${role} has the role ${role}`,
});

test("an operator may cancel a deployment, but not a drain", async () => {
  const by = { User: "local", Role: "admin", Address: "", Agent: "" } as const;
  await api.store.update((tx) => {
    for (const kind of ["deploy", "drain"]) beginOperation(tx, { id: kind, kind, subject: "", by });
  });
  const cancel = (id: string) =>
    callAs("operator", { method: "POST", path: `/skep/v1/operations/${id}/cancel` });
  expect((await cancel("deploy")).status).toBe(200);
  expect((await cancel("drain")).json).toEqual(refused("operator", "cancelling a drain", "admin"));
});

describe("every route of the API", () => {
  test.each(["viewer", "operator"] as const)(
    "refuses the role %s what it may not",
    async (role) => {
      const served = apiRoutes(FEATURES).filter(({ handle }) => handle !== undefined);
      expect(served.length).toBeGreaterThan(50);
      for (const { name: route, role: needed } of served) {
        const call = requestOf(route);
        const isAllowed = needed !== "task-operator" && includesRole(role, needed);
        const { text } = await callAs(role, call);
        const isRefused = text.includes(`${call.method} ${call.path} needs the role`);
        expect([route, isRefused]).toEqual([route, !isAllowed]);
      }
    },
  );

  test("refuses clients without a valid certificate", async () => {
    for (const route of api.server.routeNames)
      expect([route, (await callAs("nobody", requestOf(route))).status]).toEqual([route, 401]);
  });
});

// This list is written by hand, so that a lower role in a declaration fails a test.
test.each<ApiRoute>([
  "GET /skep/v1/swarm/backup",
  "GET /swarm/unlockkey",
  "POST /swarm/unlock",
  "POST /swarm/update",
  "POST /swarm/leave",
  "POST /nodes/:id/update",
  "POST /skep/v1/nodes/:id/build",
  "POST /skep/v1/client-certs",
  "DELETE /skep/v1/client-certs/:id",
  "GET /skep/v1/volumes/:id/content",
  "POST /skep/v1/volumes/:id/content",
  "DELETE /skep/v1/volumes/:id",
  "POST /skep/v1/volumes/:id/revert",
  "POST /skep/v1/backup-repository",
  "POST /skep/v1/backups/:id/restore",
  "POST /skep/v1/backups/:id/restore-beside",
  "POST /skep/v1/backups/:id/replace",
  "POST /skep/v1/swarm/restore",
  "POST /skep/v1/swarm/restore/repository",
])("%s needs an administrator", async (route) => {
  const call = requestOf(route);
  expect((await callAs("operator", call)).json).toEqual(
    refused("operator", `${call.method} ${call.path}`, "admin"),
  );
});

function requestOf(route: string): { readonly method: string; readonly path: string } {
  const [method = "", path = ""] = route.split(" ");
  return { method, path: path.replace(":id", "x") };
}

test("a refusal names the role that is needed", async () => {
  const call = { method: "POST", path: "/v1.50/services/create?x=1" };
  expect((await callAs("viewer", call)).json).toEqual(
    refused("viewer", "POST /services/create", "operator"),
  );
  const run = { path: "/containers/create", body: { Image: "x" } };
  expect((await callAs("operator", run)).json).toEqual(
    refused("operator", "POST /containers/create", "admin"),
  );
});

test("only administrators see the join tokens", async () => {
  const tokensFor = async (role: ClientRole): Promise<unknown> =>
    ((await callAs(role, { path: "/swarm" })).json as { JoinTokens: unknown }).JoinTokens;
  expect(await tokensFor("operator")).toEqual({
    Worker: "needs-the-role-admin",
    Manager: "needs-the-role-admin",
  });
  expect(await tokensFor("admin")).toEqual(
    api.store.committed.cluster()?.joinTokens && {
      Worker: api.store.committed.cluster()?.joinTokens.worker,
      Manager: api.store.committed.cluster()?.joinTokens.manager,
    },
  );
});

describe("an operator", () => {
  const withMount = {
    ContainerSpec: {
      ...TASK_TEMPLATE.ContainerSpec,
      Mounts: [{ Type: "bind", Source: "/", Target: "/host" }],
    },
  };
  const create = (name: string, template: object): ApiCall => ({
    path: "/services/create",
    body: { Name: name, TaskTemplate: template },
  });
  const needsAdmin = (name: string): unknown => ({
    message: `service ${name} needs the role admin: its tasks mount / of the host`,
  });

  test("creates services, except those with access to their hosts", async () => {
    expect((await callAs("operator", create("web", TASK_TEMPLATE))).status).toBe(201);
    const answer = await callAs("operator", create("root", withMount));
    expect([answer.status, answer.json]).toEqual([403, needsAdmin("root")]);
    expect(api.store.committed.serviceByName("root")).toBeUndefined();
    expect((await callAs("admin", create("root", withMount))).status).toBe(201);
  });

  test("cannot change such a service, nor return one to such a revision", async () => {
    const id = await api.create("agent", { TaskTemplate: withMount });
    const update = async (role: ClientRole, template: object): Promise<ApiAnswer> => {
      const { Version, Spec } = await api.inspect(`/services/${id}`);
      const path = `/services/${id}/update?version=${Version.Index}`;
      return await callAs(role, { path, body: { ...Spec, TaskTemplate: template } });
    };
    expect((await update("operator", withMount)).json).toEqual(needsAdmin("agent"));
    expect((await update("admin", TASK_TEMPLATE)).status).toBe(200);
    const { Version } = await api.inspect(`/services/${id}`);
    const back = `/skep/v1/services/${id}/rollback?to=1&version=${Version.Index}`;
    expect((await callAs("operator", { method: "POST", path: back })).json).toEqual(
      needsAdmin("agent"),
    );
    expect((await callAs("operator", { method: "DELETE", path: `/services/${id}` })).status).toBe(
      200,
    );
  });

  test("cannot rotate a secret of such a service, not even in part", async () => {
    const secret = { Name: "key", Data: "aHVudGVyMg==" };
    const { ID } = (await api.post("/secrets/create", secret)).json as { ID: string };
    const Secrets = [{ SecretID: ID, SecretName: "key", File: { Name: "key" } }];
    const template = { ContainerSpec: { ...withMount.ContainerSpec, Secrets } };
    await api.create("vault", { TaskTemplate: template });
    const rotation = { path: `/skep/v1/secrets/${ID}/rotate`, body: { Data: "eA==" } };
    expect((await callAs("operator", rotation)).json).toEqual(needsAdmin("vault"));
    expect(api.store.committed.secrets().map(({ data }) => data)).toEqual([secret.Data]);
  });

  test("cannot create or remove networks of the host's engine", async () => {
    const local = { path: "/networks/create", body: { Name: "x", Driver: "bridge" } };
    expect((await callAs("operator", local)).status).toBe(403);
    expect((await callAs("operator", { method: "DELETE", path: "/networks/x" })).status).toBe(403);
    const overlay = { path: "/networks/create", body: { Name: "x", Driver: "overlay" } };
    expect((await callAs("operator", overlay)).status).toBe(201);
  });

  test("cannot claim to be somebody else", async () => {
    const headers = { "x-skep-client": '{"role":"admin"}', "x-skep-forwarded": "1" };
    const answer = await callAs("operator", { ...create("root2", withMount), headers });
    expect(answer.json).toEqual(needsAdmin("root2"));
  });
});

describe("a browser", () => {
  test.each([
    ["https://manager:2376", 200],
    ["https://manager:8443", 403],
    ["http://manager:2376", 403],
    ["null", 403],
  ])("with a page of %s gets %i", async (origin, status) => {
    const headers = { host: "manager:2376", origin };
    expect((await callAs("admin", { path: "/nodes", headers })).status).toBe(status);
  });

  test("runs no scripts in answers that it opens as a page", async () => {
    const { headers } = await callAs("admin", {
      path: "/containers/x/logs",
      headers: { accept: "text/html" },
    });
    expect(headers["content-security-policy"]).toBe("sandbox");
  });

  test.each([
    ["viewer", {}, "needs the role operator"],
    ["operator", {}, "POST /exec/x/start needs the role admin"],
    ["admin", { origin: "https://other.example" }, "other.example are refused"],
  ] as const)("of the %s gets no more by a WebSocket", async (role, origin, message) => {
    const headers = { connection: "Upgrade", upgrade: "websocket", ...origin };
    const answer = await callAs(role, { path: "/skep/v1/exec/x/ws", headers });
    expect(answer).toMatchObject({ status: 403, text: expect.stringContaining(message) });
  });
});

test("a refused upgrade behind an unanswered request only ends its connection", async () => {
  const socket = connect(doors.get("viewer")!.path).on("error", () => undefined);
  const upgrade = "POST /exec/x/start HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp";
  socket.resume().write(`GET /nodes HTTP/1.1\r\nHost: x\r\n\r\n${upgrade}\r\n\r\n`);
  await waitFor(() => expect(socket.closed).toBe(true));
  expect((await callAs("viewer", { path: "/nodes" })).status).toBe(200);
});

describe("a published port", () => {
  const publish = (role: ClientRole, Name: string, port: object): Promise<ApiAnswer> => {
    const EndpointSpec = { Ports: [{ TargetPort: 80, ...port }] };
    const body = { Name, TaskTemplate: TASK_TEMPLATE, EndpointSpec };
    return callAs(role, { path: "/services/create", body });
  };

  beforeAll(async () => {
    const nodeId = await api.addNode("busy");
    const Ports = { Own: ["2376/tcp", "2377/tcp", "2377/udp"], Listening: ["22/tcp", "23/tcp"] };
    const description = { Hostname: "busy", Ports };
    await api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId, description, status: tx.view.node(nodeId)!.status }),
    );
  });

  test.each([
    [{ PublishedPort: 2376 }, "port 2376/tcp cannot be published: skepd uses it on busy"],
    [{ PublishedPort: 2376, PublishMode: "host" }, "port 2376/tcp cannot be published"],
    [{ PublishedPort: 2377, Protocol: "udp" }, "port 2377/udp cannot be published: skepd uses it"],
    [{ PublishedPort: 4789, Protocol: "udp" }, "it carries the overlay networks"],
  ])("%j of skepd is refused even to an administrator", async (port, message) => {
    const { status, text } = await publish("admin", "taker", port);
    expect([status, text]).toEqual([400, expect.stringContaining(message)]);
  });

  test("on which a host listens needs an administrator, and stays the operator's to scale", async () => {
    const { status, text } = await publish("operator", "git", { PublishedPort: 22 });
    expect([status, text]).toEqual([
      403,
      expect.stringContaining("on busy listens on port 22/tcp"),
    ]);
    expect((await publish("operator", "udp", { PublishedPort: 22, Protocol: "udp" })).status).toBe(
      201,
    );
    expect((await publish("admin", "git", { PublishedPort: 22 })).status).toBe(201);
    const { Spec, Version } = await api.inspect("/services/git");
    const body = { ...Spec, Mode: { Replicated: { Replicas: 2 } } };
    const path = `/services/git/update?version=${Version.Index}`;
    expect((await callAs("operator", { path, body })).status).toBe(200);
  });

  test("is refused in a plan as in the change itself", async () => {
    const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 23 }] };
    const body = { Name: "planned", TaskTemplate: TASK_TEMPLATE, EndpointSpec };
    const request = { path: "/skep/v1/services/plan", body };
    expect((await callAs("operator", request)).text).toContain("on busy listens on port 23/tcp");
    expect((await callAs("admin", request)).status).toBe(200);
  });

  test("of a host is not taken in two steps, by its mode or by its address", async () => {
    const nodeId = await api.addNode("mail");
    const description = { Hostname: "mail", Ports: { Listening: ["25/tcp", "26/tcp"] } };
    await api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId, description, status: tx.view.node(nodeId)!.status }),
    );
    const update = async (name: string, change: object): Promise<number> => {
      const { Spec, Version } = await api.inspect(`/services/${name}`);
      const path = `/services/${name}/update?version=${Version.Index}`;
      return (await callAs("operator", { path, body: { ...Spec, ...change } })).status;
    };
    const ports = (PublishedPort: number) => ({
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort }] },
    });
    expect(
      (await publish("operator", "mode", { PublishedPort: 25, PublishMode: "host" })).status,
    ).toBe(201);
    expect(await update("mode", ports(25))).toBe(403);
    await api.create("bound", { ...ports(26), Labels: { "skep.publish.address": "192.0.2.5:26" } });
    expect(await update("bound", { Labels: {} })).toBe(403);
  });
});
