/** What operators may do in containers: those of tasks without access to their host. */
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { type ApiAnswer, callApi } from "../../../test/setup/api-client.js";
import { TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { TaskContainers } from "../../../test/task-containers.js";

let containers: TaskContainers;
let door: Server;
const path = join(tmpdir(), `skep-operator-${process.pid}.sock`);

beforeAll(async () => {
  containers = await TaskContainers.start();
  const client = { name: "olga", role: "operator", address: "192.0.2.1" } as const;
  door = createServer({ allowHalfOpen: true }, (socket) =>
    containers.api.server.accept(socket, () => client),
  );
  await new Promise<void>((resolve) => door.listen(path, resolve));
  await containers.runTask();
});
afterAll(async () => {
  door.close();
  await containers[Symbol.asyncDispose]();
});

function post(url: string, body: object = {}): Promise<ApiAnswer> {
  return callApi(path, { path: url, body });
}

const refusal = (message: string): object => ({
  status: 403,
  json: { message: expect.stringContaining(message) },
});

// The engine of this test gives all commands the same id.
test("an operator starts the commands that operators have created, and no others", async () => {
  const command = { Cmd: ["sh"] };
  const ofAdmin = await containers.api.post("/containers/web.1/exec", command);
  const { Id: id } = ofAdmin.json as { Id: string };
  expect(await post(`/exec/${id}/start`)).toMatchObject(refusal("needs the role admin"));
  const own = await post("/containers/web.1/exec", command);
  expect([own.status, own.json]).toEqual([201, { Id: id }]);
  expect((await post(`/exec/${id}/start`)).status).toBe(200);
});

test("a command with the rights of the host is refused", async () => {
  const privileged = await post("/containers/web.1/exec", { Cmd: ["sh"], privileged: true });
  expect(privileged).toMatchObject(refusal("exec --privileged needs the role admin"));
});

test("containers of the host itself are closed, also under the name of a task", async () => {
  containers.localEngine.containers.push({ Id: "local", Name: "web.1" });
  containers.localEngine.containers.push({ Id: "other", Name: "other" });
  const before = containers.localEngine.requests.length;
  expect(await post("/containers/other/exec", { Cmd: ["sh"] })).toMatchObject(
    refusal("needs the role admin"),
  );
  expect((await post("/containers/web.1/exec", { Cmd: ["sh"] })).status).toBe(201);
  expect(containers.localEngine.requests).toHaveLength(before);
});

test("a task with access to its host is closed", async () => {
  const { api } = containers;
  const { ID, Spec, Version } = await api.inspect("/services/web");
  const mounts = [{ Type: "bind", Source: "/", Target: "/host" }];
  const template = { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, Mounts: mounts } };
  const update = `/services/${ID}/update?version=${Version.Index}`;
  expect((await api.post(update, { ...Spec, TaskTemplate: template })).status).toBe(200);
  await containers.runTask({ containerId: "abcdef123456", slot: 2 });
  expect(await post("/containers/web.2/exec", { Cmd: ["sh"] })).toMatchObject(
    refusal("the container of web.2 needs the role admin: the service's tasks mount / of the host"),
  );
});
