/** Registry credentials of the cluster and of services, through the API. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { type ApiAnswer, callApi, openRaw } from "../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { revealed } from "../../../test/setup/revealed.js";

const SERVER = "registry.test:5000";
const IMAGE = `${SERVER}/team/app:1`;
const ON_REGISTRY = { TaskTemplate: { ContainerSpec: { Image: IMAGE } } };

let api: ApiFixture;
let engine: ScriptedEngine;
/** The credentials that the engine received, in order. */
const received: unknown[] = [];

beforeAll(async () => {
  engine = await ScriptedEngine.listen((request, response) => {
    if (request.url !== "/_ping") received.push(decoded(request.headers["x-registry-auth"]));
    response.setHeader("api-version", "1.41");
    reply(response, 200, {});
  });
  api = await ApiFixture.start({ engineSocket: engine.socketPath });
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
  await engine.close();
});

function encoded(auth: object): Record<string, string> {
  return { "x-registry-auth": Buffer.from(JSON.stringify(auth)).toString("base64url") };
}

function decoded(header: string | string[] | undefined): unknown {
  return header && JSON.parse(Buffer.from(String(header), "base64url").toString());
}

function login(password: string, serveraddress = SERVER): Promise<ApiAnswer> {
  const body = { username: "me", password, serveraddress };
  return api.post("/skep/v1/registries/login", body);
}

function logout(server: string): Promise<ApiAnswer> {
  const path = `/skep/v1/registries/${encodeURIComponent(server)}`;
  return callApi(api.socketPath, { method: "DELETE", path });
}

test("credentials of the cluster are listed without secrets, with their services", async () => {
  await api.create("app", ON_REGISTRY);
  await api.create("other");
  expect((await login("hunter2", `https://${SERVER}/v2/`)).status).toBe(200);
  const listed = await api.get("/skep/v1/registries");
  const time: unknown = expect.stringMatching(/^\d{4}-/);
  expect(listed.json).toEqual([
    { Server: SERVER, Username: "me", CreatedAt: time, UpdatedAt: time, Services: ["app"] },
  ]);
  expect((await logout(SERVER)).status).toBe(204);
  expect((await api.get("/skep/v1/registries")).json).toEqual([]);
  expect(await logout(SERVER)).toMatchObject({
    status: 404,
    json: { message: expect.stringContaining(`registry credential ${SERVER} not found`) },
  });
});

test.each([
  [{ username: "me", password: "hunter2" }, "invalid registry"],
  [{ password: "hunter2", serveraddress: "registry" }, "must be a host as in the names"],
  [{ serveraddress: SERVER }, "the registry credentials are empty"],
  [{ password: 1234567, serveraddress: SERVER }, "password must be a text"],
  ["hunter2", "they must be an object"],
  [{ password: "hunter2".repeat(10_000), serveraddress: SERVER }, "the limit is 65536"],
])("a login is refused without its secret: %#", async (body, message) => {
  const { status, text } = await api.post("/skep/v1/registries/login", body);
  expect([status, text]).toEqual([400, expect.stringContaining(message)]);
  expect(revealed(text, "hunter2", "1234567")).toEqual([]);
});

test("a login that is not JSON is refused without quoting it", async () => {
  const raw = openRaw(api.socketPath);
  const body = "{password: hunter2}";
  const length = `Content-Length: ${body.length}`;
  const type = "Content-Type: application/json\r\nConnection: close";
  const start = "POST /skep/v1/registries/login HTTP/1.1\r\nHost: x";
  await raw.write(`${start}\r\n${type}\r\n${length}\r\n\r\n${body}`);
  const answer = await raw.closed;
  expect(answer).toContain("400 Bad Request");
  expect(answer).toContain("a login must be JSON");
  expect(revealed(answer, "hunter2")).toEqual([]);
});

describe("the digest of an image is looked up", () => {
  const path = `/v1.41/distribution/${IMAGE}/json`;
  const look = async (headers = {}): Promise<unknown> => {
    await callApi(api.socketPath, { path, headers });
    return received.pop();
  };

  test("with the credential of the request, otherwise with the cluster's", async () => {
    expect(await look()).toBeUndefined();
    await login("of-cluster");
    expect(await look()).toMatchObject({ password: "of-cluster" });
    expect(await look(encoded({}))).toMatchObject({ password: "of-cluster" });
    expect(await look(encoded({ password: "own" }))).toEqual({ password: "own" });
    await logout(SERVER);
  });

  test("on workers, too", async () => {
    await using worker = await ApiFixture.start({
      engineSocket: engine.socketPath,
      role: "worker",
    });
    expect((await callApi(worker.socketPath, { path })).status).toBe(200);
    expect(received.pop()).toBeUndefined();
  });
});

describe("the credential of a service", () => {
  const auths = (id: string): unknown => {
    const credential = api.store.committed.registryCredential(id);
    const { auth = "", previousAuth = "" } = credential ?? {};
    return [auth, previousAuth].map((one) =>
      one === "" ? undefined : (JSON.parse(one) as { password: string }).password,
    );
  };
  const create = async (name: string, headers = {}): Promise<ServiceId> => {
    const answer = await api.post("/services/create", { Name: name, ...ON_REGISTRY }, headers);
    expect(answer.json).toMatchObject({ Warnings: null });
    return (answer.json as { ID: ServiceId }).ID;
  };
  const update = async (id: ServiceId, headers = {}, query = ""): Promise<ApiAnswer> => {
    const { Version, Spec } = await api.inspect(`/services/${id}`);
    return await api.post(`/services/${id}/update?version=${Version.Index}${query}`, Spec, headers);
  };

  test("belongs to the spec that it came with", async () => {
    const id = await create("specs", encoded({ password: "first", email: "a@b" }));
    expect(auths(id)).toEqual(["first", undefined]);
    await update(id);
    expect(auths(id)).toEqual(["first", "first"]);
    await update(id, encoded({ password: "second" }), "&registryAuthFrom=spec");
    expect(auths(id)).toEqual(["second", "first"]);
    await update(id, {}, "&registryAuthFrom=previous-spec");
    expect(auths(id)).toEqual(["first", "second"]);
    await update(id, encoded({}), "&rollback=previous");
    expect(auths(id)).toEqual(["second", "first"]);
    await update(id, encoded({}));
    expect(auths(id)).toEqual([undefined, "second"]);
    await update(id);
    expect(api.store.committed.registryCredential(id)).toBeUndefined();
  });

  test("is not shown, and goes with the service", async () => {
    const id = await create("hidden", encoded({ password: "hunter2" }));
    const shown = await Promise.all(
      [
        "/services",
        `/services/${id}`,
        "/skep/v1/registries",
        "/skep/v1/services/hidden/history",
      ].map((path) => api.get(path)),
    );
    expect(shown.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
    expect(JSON.stringify(api.store.committed.registryCredential(id))).toContain("hunter2");
    expect(revealed(shown.map(({ text }) => text).join(""), "hunter2")).toEqual([]);
    await callApi(api.socketPath, { method: "DELETE", path: `/services/${id}` });
    expect(api.store.committed.registryCredentials()).toEqual([]);
  });

  test("cannot come from a previous spec that does not exist", async () => {
    const id = await create("young", encoded({ password: "hunter2" }));
    const { status, text } = await update(id, {}, "&registryAuthFrom=previous-spec");
    expect([status, text]).toEqual([
      400,
      expect.stringContaining("service young does not have a previous spec"),
    ]);
  });

  test("is refused without its secret if it is malformed", async () => {
    const headers = { "x-registry-auth": Buffer.from("hunter2").toString("base64url") };
    const body = { Name: "malformed", TaskTemplate: TASK_TEMPLATE };
    expect(await api.post("/services/create", body, headers)).toMatchObject({
      status: 400,
      json: { message: "invalid X-Registry-Auth header: it must be JSON in base64url" },
    });
  });
});
