/** A request that only reads shows no variable that its role cannot read otherwise. */
import { afterAll, beforeAll, expect, test } from "vitest";

import { SECRET_VARIABLES_LABEL } from "../../../shared/template/core/secret-variables.js";
import { revealed } from "../../../test/setup/revealed.js";
import { CONTAINER_ID, TaskContainers } from "../../../test/task-containers.js";

const BOTH = ["of-the-spec", "of-the-image"];
const Env = ["A=of-the-spec", "B=of-the-image", "C=of-a-secret"];

let containers: TaskContainers;

beforeAll(async () => {
  containers = await TaskContainers.start();
  const { api, engine, localEngine, nodeId, nodes } = containers;
  await api.create("db", { TaskTemplate: { ContainerSpec: { Image: "a", Env: [Env[0], "C="] } } });
  for (const [slot, { containers: list }] of [engine, localEngine].entries()) {
    const container = { containerId: CONTAINER_ID + String(slot), pid: 1 };
    const status = { state: "running", atMs: 0, message: "", container } as const;
    const id = await api.addTask("db", { nodeId, slot: slot + 1, status });
    const Labels = {
      ...nodes.labelsOf(nodeId, id),
      [SECRET_VARIABLES_LABEL]: "C=D",
      "com.docker.swarm.task.id": id,
    };
    list.push({ Id: container.containerId, Name: `db.${slot + 1}`, Labels, Env });
    // A container of an image that was committed from a task has the task's labels.
    list.push({ Id: "own", Name: "own", Labels, Env });
  }
});
afterAll(() => containers[Symbol.asyncDispose]());

test.each([
  ["viewer", "/containers/own/json", []],
  ["operator", "/containers/own/json?size=1", []],
  ["admin", "/containers/own/json", BOTH],
  ["viewer", "/containers/db.1/json", ["of-the-spec"]],
  ["viewer", "/containers/db.2/json", ["of-the-spec"]],
  ["operator", "/containers/db.1/json", BOTH],
  ["operator", "/containers/db.2/json", BOTH],
  ["admin", "/containers/db.1/json", BOTH],
  ["admin", "/containers/db.2/json", BOTH],
  ["viewer", "/images/own/json", []],
  ["operator", "/images/own/json", BOTH],
] as const)("the %s reads in %s the values %j", async (role, path, values) => {
  const { status, text } = await containers.api.callAs(role, { path });
  expect([status, revealed(text, ...BOTH, "of-a-secret")]).toEqual([200, values]);
});

test("a request to upgrade the connection gets the same answer", async () => {
  const headers = { connection: "Upgrade", upgrade: "tcp" };
  const { json } = await containers.api.callAs("viewer", { path: "/containers/own/json", headers });
  expect(json).toMatchObject({
    Config: { Env: ["A=needs-the-role-admin", "B=needs-the-role-admin", "C=needs-the-role-admin"] },
  });
});

test("a viewer lists processes, but not with their environments", async () => {
  const top = (options: string) =>
    containers.api.callAs("viewer", { path: `/containers/db.1/top?ps_args=${options}` });
  expect((await top("aux")).status).toBe(200);
  expect(await top("axeww")).toMatchObject({
    status: 403,
    text: expect.stringContaining("top with these options of ps needs the role admin"),
  });
});
