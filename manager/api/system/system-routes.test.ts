/** Ping, version, info. */
import { statSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { SystemInfo, SystemVersion } from "../../../shared/docker-api/system.js";
import { checkShape } from "../../../shared/docker-api/validate.js";
import { callApi, openRaw } from "../../../test/setup/api-client.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { revealed } from "../../../test/setup/revealed.js";

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
});

describe("on every host", () => {
  test("a ping reports the API version and the swarm role", async () => {
    for (const method of ["GET", "HEAD"]) {
      const answer = await callApi(api.socketPath, { method, path: "/_ping" });
      expect(answer.status).toBe(200);
      expect(answer.text).toBe(method === "GET" ? "OK" : "");
      expect(answer.headers).toMatchObject({
        "api-version": "1.55",
        "docker-experimental": "false",
        ostype: "linux",
        swarm: "active/manager",
        "cache-control": "no-cache, no-store, must-revalidate",
      });
      expect(answer.headers["server"]).toMatch(/^Skep\/\d/);
    }
  });

  test.each(["/version", "/v1.24/version", "/v1.50/version"])("%s", async (path) => {
    const answer = await api.get(path);
    expect(checkShape(SystemVersion, answer.json)).toMatchObject({ ok: true });
    expect(answer.json).toMatchObject({
      ApiVersion: "1.55",
      MinAPIVersion: "1.24",
      Components: [{ Name: "Skep" }],
    });
  });

  test("info includes the configured generic resources", async () => {
    expect((await api.get("/info")).json).toMatchObject({
      GenericResources: [{ DiscreteResourceSpec: { Kind: "ssd", Value: 2 } }],
    });
  });

  test("info answers on a host with a manager's certificate whose manager does not run", async () => {
    await using host = await ApiFixture.start();
    host.isManagerRunning = false;
    expect(await host.get("/info")).toMatchObject({
      status: 200,
      json: { Swarm: { LocalNodeState: "active", ControlAvailable: false } },
    });
  });

  test("info shows the swarm", async () => {
    const { json } = await api.get("/info");
    expect(checkShape(SystemInfo, json)).toMatchObject({ ok: true });
    const cluster = api.store.committed.cluster()!;
    expect(json).toMatchObject({
      Name: "manager1",
      OSType: "linux",
      Swarm: {
        NodeID: api.managerId,
        NodeAddr: "127.0.0.1",
        LocalNodeState: "active",
        ControlAvailable: true,
        RemoteManagers: [{ NodeID: api.managerId, Addr: "127.0.0.1:2377" }],
        Nodes: 1,
        Managers: 1,
        Cluster: { ID: cluster.id, TLSInfo: { TrustRoot: cluster.authority.certificatePem } },
      },
    });
    expect(revealed(json, cluster.joinTokens.worker)).toEqual([]);
    expect(revealed(json, "PRIVATE KEY")).toEqual([]);
  });

  test("the socket is accessible to its owner and group only", () => {
    expect(statSync(api.socketPath).mode & 0o777).toBe(0o660);
  });

  test("upgrade requests to API routes get a plain response", async () => {
    const raw = openRaw(api.socketPath);
    await raw.write(
      "GET /_ping HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n",
    );
    expect(await raw.closed).toMatch(/^HTTP\/1\.1 200 OK[\s\S]*OK$/);
  });
});
