/** Rotation of secrets and configs: new versions, and the services that get them. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import { type ApiAnswer, callApi } from "../../../test/setup/api-client.js";
import { ApiFixture, type ShownObject, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
});

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

describe.each([
  ["secret", "Secrets", "SecretID", "SecretName"],
  ["config", "Configs", "ConfigID", "ConfigName"],
])("rotating a %s", (kind, list, idField, nameField) => {
  const File = { Name: "/run/key", UID: "7", GID: "8", Mode: 0o400 };
  const prefix = kind;

  async function make(name: string): Promise<string> {
    const spec = { Name: name, Labels: { team: "a" }, Data: base64("one") };
    return ((await api.post(`/${kind}s/create`, spec)).json as { ID: string }).ID;
  }

  function rotate(name: string, text: string): Promise<ApiAnswer> {
    return api.post(`/skep/v1/${kind}s/${name}/rotate`, { Data: base64(text) });
  }

  function using(id: string, name: string): Record<string, unknown> {
    const references = [{ [idField]: id, [nameField]: name, File }];
    const ContainerSpec = { ...TASK_TEMPLATE.ContainerSpec, [list]: references };
    return { TaskTemplate: { ContainerSpec } };
  }

  async function referenceOf(service: string): Promise<unknown> {
    const { Spec } = await api.inspect(`/services/${service}`);
    const { ContainerSpec } = Spec["TaskTemplate"] as { ContainerSpec: Record<string, unknown[]> };
    return ContainerSpec[list]?.[0];
  }

  async function namesOf(name: string): Promise<string[]> {
    const all = (await api.get(`/${kind}s`)).json as ShownObject[];
    const names = all.map(({ Spec }) => String(Spec["Name"]));
    return names.filter((one) => one.startsWith(name)).toSorted();
  }

  test("updates the services that use it, and keeps the version for a rollback", async () => {
    const name = `${prefix}-used`;
    const first = await make(name);
    const [web, worker] = [`${prefix}-web`, `${prefix}-worker`];
    for (const service of [web, worker]) await api.create(service, using(first, name));
    await api.create(`${prefix}-other`);
    const answer = await rotate(name, "two");
    expect([answer.status, answer.json]).toMatchObject([
      200,
      { Services: expect.arrayContaining([{ ID: expect.any(String), Name: web, Updated: true }]) },
    ]);
    const { ID, Services } = answer.json as { ID: string; Services: unknown[] };
    expect(Services).toHaveLength(2);
    for (const service of [web, worker])
      expect(await referenceOf(service)).toEqual({ [idField]: ID, [nameField]: name, File });
    expect(await api.inspect(`/${kind}s/${ID}`)).toMatchObject({
      Spec: { Name: name, Labels: { team: "a" } },
    });
    expect(await api.inspect(`/${kind}s/${first}`)).toMatchObject({
      Spec: { Name: `${name}.v1`, Labels: { team: "a", "skep.version-of": name } },
    });

    const { Version } = await api.inspect(`/services/${web}`);
    const path = `/services/${web}/update?version=${Version.Index}&rollback=previous`;
    expect((await api.post(path, {})).status).toBe(200);
    expect(await referenceOf(web)).toEqual({ [idField]: first, [nameField]: name, File });
    const back = await api.inspect(`/services/${web}`);
    const same = api.post(`/services/${web}/update?version=${back.Version.Index}`, back.Spec);
    expect((await same).status).toBe(200);
  });

  test("a repeated request has the same answer, and a late one undoes nothing", async () => {
    const name = `${prefix}-repeated`;
    const send = async (reference: string, text: string): Promise<unknown> => {
      const path = `/skep/v1/${kind}s/${reference}/rotate`;
      return (await api.post(path, { Data: base64(text) }, { "idempotency-key": text })).json;
    };
    const id = await make(name);
    const first = await send(id, "two");
    expect(await send(id, "two")).toEqual(first);
    await send(name, "three");
    const { ID } = (await send(name, "four")) as { ID: string };
    await send(name, "three");
    expect(await api.inspect(`/${kind}s/${name}`)).toMatchObject({ ID });
  });

  test("completes an interrupted rotation, and does nothing when it is complete", async () => {
    const name = `${prefix}-twice`;
    const first = await make(name);
    await api.create(name, using(first, name));
    const done = (await rotate(name, "two")).json as { ID: string };
    const { Version } = await api.inspect(`/services/${name}`);
    expect((await rotate(name, "two")).json).toMatchObject({
      ID: done.ID,
      Services: [{ Name: name, Updated: false }],
    });
    expect((await api.inspect(`/services/${name}`)).Version).toEqual(Version);

    const path = `/services/${name}/update?version=${Version.Index}&rollback=previous`;
    await api.post(path, {});
    expect((await rotate(name, "two")).json).toMatchObject({
      ID: done.ID,
      Services: [{ Updated: true }],
    });
    expect(await referenceOf(name)).toMatchObject({ [idField]: done.ID });
  });

  test("removes the versions that no service needs", async () => {
    const name = `${prefix}-many`;
    const first = await make(name);
    const serviceId = (await api.create(name, using(first, name))) as ServiceId;
    const copied = { Name: `my-${name}`, Labels: { "skep.version-of": name }, Data: base64("x") };
    await api.post(`/${kind}s/create`, copied);
    await api.addTask(name);
    await rotate(name, "two");
    await rotate(name, "three");
    // The task still has the first version.
    expect(await namesOf(name)).toEqual([name, `${name}.v1`, `${name}.v2`]);
    const [task] = api.store.committed.tasksOfService(serviceId);
    await api.store.update((tx) => tx.apply({ kind: "remove-task", taskId: task!.id }));
    await rotate(name, "four");
    expect(await namesOf(name)).toEqual([name, `${name}.v3`]);
    await callApi(api.socketPath, { method: "DELETE", path: `/services/${name}` });
    await rotate(name, "five");
    expect(await namesOf(name)).toEqual([name]);
    expect(await namesOf("my-")).toContain(`my-${name}`);
  });

  test("does not run jobs again, nor replace an earlier version used by its name", async () => {
    const name = `${prefix}-job`;
    const first = await make(name);
    await api.create(name, { ...using(first, name), Mode: { ReplicatedJob: {} } });
    expect((await rotate(name, "two")).json).toMatchObject({ Services: [], SkippedJobs: [name] });
    await api.create(`${name}-pinned`, using(first, `${name}.v1`));
    expect((await rotate(name, "three")).json).toMatchObject({ Services: [] });
    expect(await referenceOf(`${name}-pinned`)).toMatchObject({ [idField]: first });
    const refused = await rotate(`${name}.v1`, "four");
    expect([refused.status, refused.text]).toEqual([
      400,
      expect.stringContaining(`${name}.v1 is an earlier version of ${name}: rotate ${name}`),
    ]);
  });

  test("needs an existing one, and valid data", async () => {
    expect((await rotate("nothing", "x")).status).toBe(404);
    await make(`${prefix}-kept`);
    expect((await rotate(`${prefix}-kept`, "")).status).toBe(400);
    expect(await namesOf(`${prefix}-kept`)).toEqual([`${prefix}-kept`]);
  });
});
