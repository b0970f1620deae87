/** What the API stores and records when a hold at canaries begins and ends. */
import { expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { checkService } from "../access/check-tasks.js";

async function start(StateFormat = STATE_FORMAT, container: object = {}) {
  const api = await ApiFixture.start();
  await api.store.update((tx) => {
    const { description, id: nodeId, status } = tx.view.node(api.managerId)!;
    const Release = { Version: "test", StateFormat };
    tx.apply({ kind: "observe-node", nodeId, status, description: { ...description, Release } });
    tx.apply({ kind: "set-manager", nodeId, manager: { memberId: "1.0", address: "" } });
  });
  const Labels = { "skep.canary": "1" };
  const TaskTemplate = { ContainerSpec: { Image: "web:1", ...container } };
  const id = (await api.create("web", { Labels, TaskTemplate })) as ServiceId;
  const update = async (Image: string, password?: string) => {
    const { Spec, Version } = await api.inspect("/services/web");
    const auth = Buffer.from(JSON.stringify({ username: "me", password })).toString("base64url");
    return await api.post(
      `/services/web/update?version=${Version.Index}`,
      { ...Spec, TaskTemplate: { ContainerSpec: { Image } } },
      password === undefined ? {} : { "x-registry-auth": auth },
    );
  };
  const post = (verb: string) => api.post(`/skep/v1/services/web/${verb}`, {});
  return { api, id, update, post, [Symbol.asyncDispose]: () => api[Symbol.asyncDispose]() };
}

test("a hold needs managers that can read it", async () => {
  await using web = await start(6);
  expect((await web.update("web:2")).text).toContain("needs a newer release of Skep");
  expect(web.api.store.committed.service(web.id)?.revision).toBe(1);
});

test.each(["promote", "abort"])("%s needs the hold that the client has seen", async (verb) => {
  await using web = await start();
  expect((await web.post(verb)).text).toContain("web has no update that holds at canaries");
  await web.update("web:2");
  const { Version } = await web.api.inspect("/services/web");
  await web.update("web:3");
  expect((await web.post(`${verb}?version=${Version.Index}`)).text).toContain("out of sequence");
  expect((await web.post(verb)).status).toBe(200);
  expect(await web.api.inspect("/services/web")).toMatchObject({
    Spec: { TaskTemplate: { ContainerSpec: { Image: verb === "promote" ? "web:3" : "web:1" } } },
  });
  expect((await web.post(verb)).text).toContain(`canaries ${verb.replace(/e?$/, "ed")}`);
});

test("a promotion is in the audit log and in the events", async () => {
  await using web = await start();
  await web.update("web:2");
  await web.post("promote");
  expect((await web.api.get("/skep/v1/audit")).json).toContainEqual(
    expect.objectContaining({ Action: "update", Fields: ["Canaries"] }),
  );
  const { text } = await web.api.get(`/events?since=1&until=${Date.now() / 1_000 + 0.01}`);
  expect(text).toMatch(/"canaries.new":"holding".*"canaries.new":"none".*"canaries promoted"/s);
});

test("an abort restores the registry login of the stable revision", async () => {
  await using web = await start();
  await web.update("web:1", "stable");
  const login = () => web.api.store.committed.registryCredential(web.id)?.auth;
  const stable = login();
  await web.update("web:2", "canary");
  await web.update("web:3");
  expect(login()).not.toBe(stable);
  await web.post("abort");
  expect(login()).toBe(stable);
});

test("an operator cannot scale stable tasks that have access to their host", async () => {
  await using web = await start(STATE_FORMAT, {
    Mounts: [{ Type: "bind", Source: "/", Target: "/h" }],
  });
  const view = () => web.api.store.committed;
  const check = () => checkService(view(), view().service(web.id)!, { role: "operator" });
  await web.update("web:2");
  expect(check).toThrow("needs the role admin");
  await web.post("promote");
  expect(check).not.toThrow();
});
