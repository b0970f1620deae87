/** What the audit log has after requests of several users. */
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { ShownAuditEntry } from "../../../shared/docker-api/audit.js";
import { callApi } from "../../../test/setup/api-client.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { revealed } from "../../../test/setup/revealed.js";

let api: ApiFixture;
let door: Server;
const path = join(tmpdir(), `skep-audit-${process.pid}.sock`);

beforeAll(async () => {
  api = await ApiFixture.start();
  door = createServer((socket) =>
    api.server.accept(socket, () => ({ name: "alice", role: "operator", address: "192.0.2.1" })),
  );
  await new Promise<void>((resolve) => door.listen(path, resolve));
});
afterAll(async () => {
  door.close();
  await api[Symbol.asyncDispose]();
});

async function entries(): Promise<readonly ShownAuditEntry[]> {
  return (await api.get("/skep/v1/audit")).json as readonly ShownAuditEntry[];
}

test("a change is in the log when it is answered, with its user and without any value", async () => {
  const id = await api.create("web", { Labels: { token: "hunter2" } });
  const { Version, Spec } = await api.inspect(`/services/${id}`);
  await callApi(path, {
    path: `/services/${id}/update?version=${Version.Index}`,
    body: { ...Spec, Labels: { token: "hunter3" } },
    headers: { "user-agent": "Docker-Client/28" },
  });
  const log = await entries();
  expect(log).toMatchObject([
    { User: "local", Role: "admin", Address: "manager1", Action: "create", Outcome: "done" },
    {
      ...{ User: "alice", Role: "operator", Address: "192.0.2.1", Agent: "Docker-Client/28" },
      ...{ Action: "update", Object: { Type: "service", ID: id, Name: "web" } },
      ...{ Fields: ["Labels"], Outcome: "done", Attempts: 1 },
    },
  ]);
  expect(revealed(log, "hunter")).toEqual([]);
  expect(api.events.past()).toContainEqual(
    expect.objectContaining({
      type: "audit",
      action: "update",
      attributes: expect.objectContaining({ by: "alice", name: "web", object: "service" }),
    }),
  );
});

test("refused attempts are counted, and a failed change is none", async () => {
  for (let attempt = 0; attempt < 3; attempt++)
    await callApi(path, { path: "/swarm/update?version=1", body: {} });
  await callApi(path, { method: "DELETE", path: "/services/missing" });
  await expect
    .poll(async () => (await entries()).at(-1))
    .toMatchObject({
      ...{ User: "alice", Action: "POST", Outcome: "refused", Attempts: 3 },
      ...{ Object: { Type: "api", ID: "", Name: "/swarm/update" } },
    });
});

test("clients cannot write to the log themselves", async () => {
  const headers = { "x-skep-forwarded": "1" };
  const answer = await api.post("/skep/v1/audit", [], headers);
  expect([answer.status, answer.json]).toEqual([
    403,
    { message: "only managers add entries to the audit log" },
  ]);
});

test.each(["unlock", "unloc%6b", "unlock#1", "unlock#/start"])(
  "POST /swarm/%s is executed, and so it is in the log",
  async (spelling) => {
    const unlocks = async () => (await entries()).filter(({ Action }) => Action === "unlock");
    // All cases have the same entry, so only a new one counts.
    const countBefore = (await unlocks()).length;
    const answer = await api.post(`/swarm/${spelling}`, {});
    expect(answer.json).toEqual({ message: "swarm is not locked" });
    await expect
      .poll(async () => (await unlocks()).slice(countBefore))
      .toMatchObject([{ User: "local", Outcome: "failed" }]);
  },
);
