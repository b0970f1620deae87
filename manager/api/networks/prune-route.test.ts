/** `docker network prune` of cluster networks; `e2e/one-host/docker-cli.test.ts` has the engine's. */
import { afterAll, beforeAll, expect, test } from "vitest";

import { callApi, filtered } from "../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
});

const names = async (): Promise<readonly string[]> =>
  ((await api.get(filtered("/networks", { type: ["custom"] }))).json as { Name: string }[])
    .map(({ Name }) => Name)
    .toSorted();

const prune = async (filters: unknown = {}): Promise<unknown> =>
  (await callApi(api.socketPath, { method: "POST", path: filtered("/networks/prune", filters) }))
    .json;

test("removes what is unused and selected, but not the ingress network", async () => {
  const make = (Name: string, spec: object = {}): unknown =>
    api.post("/networks/create", { Name, Driver: "overlay", ...spec });
  await make("ingress", { Ingress: true });
  await make("used");
  await make("kept", { Labels: { keep: "yes" } });
  await make("old");
  await make("other", { Labels: { tier: "test" } });
  await api.create("web", { TaskTemplate: { ...TASK_TEMPLATE, Networks: [{ Target: "used" }] } });

  expect(await prune({ until: ["1h"] })).toEqual({ NetworksDeleted: [] });
  expect(await prune({ label: ["tier=test"] })).toEqual({ NetworksDeleted: ["other"] });
  expect(await prune({ "label!": { keep: true } })).toEqual({ NetworksDeleted: ["old"] });
  expect(await names()).toEqual(["ingress", "kept", "used"]);
  expect(await prune()).toEqual({ NetworksDeleted: ["kept"] });
  expect(await prune({ name: ["x"] })).toEqual({ message: "Invalid filter 'name'" });
});

test("removes nothing on a host outside a swarm", async () => {
  await using alone = await ApiFixture.start({ role: "none" });
  const answer = await callApi(alone.socketPath, { method: "POST", path: "/networks/prune" });
  expect([answer.status, answer.json]).toEqual([200, { NetworksDeleted: [] }]);
});
