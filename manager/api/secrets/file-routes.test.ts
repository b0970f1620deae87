/** Creating, listing, labelling and removing secrets and configs, and references to them. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { type ApiAnswer, callApi, filtered } from "../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
});

const INVALID = "rpc error: code = InvalidArgument desc = ";

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

async function make(kind: string, spec: Record<string, unknown>): Promise<string> {
  const answer = await api.post(`/${kind}s/create`, { Data: base64("hunter2"), ...spec });
  expect([answer.status, answer.text]).toEqual([201, expect.stringContaining("ID")]);
  return (answer.json as { ID: string }).ID;
}

function remove(path: string): Promise<ApiAnswer> {
  return callApi(api.socketPath, { method: "DELETE", path });
}

async function messageOf(answer: Promise<ApiAnswer>): Promise<readonly [number, string]> {
  const { status, json } = await answer;
  return [status, (json as { message: string }).message];
}

function serviceWith(container: Record<string, unknown>): Record<string, unknown> {
  return { TaskTemplate: { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, ...container } } };
}

describe.each(["secret", "config"])("a %s", (kind) => {
  test("is created, found by id, name and prefix, and removed", async () => {
    const ID = await make(kind, { Name: "db-pass", Labels: { team: "a" } });
    const Spec = {
      Name: "db-pass",
      Labels: { team: "a" },
      ...(kind === "config" && { Data: base64("hunter2") }),
    };
    for (const reference of [ID, "db-pass", "DB-Pass", ID.slice(0, 12)]) {
      const shown = await api.inspect(`/${kind}s/${reference}`);
      expect(shown).toMatchObject({ ID, Spec });
      expect(shown.Spec).toEqual(Spec);
    }
    expect((await remove(`/${kind}s/db-pass`)).status).toBe(204);
    expect(await messageOf(api.get(`/${kind}s/db-pass`))).toEqual([
      404,
      `${kind} db-pass not found`,
    ]);
    expect((await remove(`/${kind}s/db-pass`)).status).toBe(404);
  });

  test("is listed by alternatives of names and ids, and by labels", async () => {
    const first = await make(kind, { Name: "list.a1", Labels: { zone: "east" } });
    await make(kind, { Name: "list.a2", Labels: { zone: "west" } });
    await make(kind, { Name: "list.b", Labels: { zone: "east" } });
    const listed = async (filters: Record<string, string[]>): Promise<string[]> => {
      const answer = await api.get(filtered(`/${kind}s`, filters));
      const found = answer.json as { Spec: { Name: string } }[];
      return found.map(({ Spec: { Name } }) => Name).toSorted();
    };
    expect(await listed({ name: ["list."] })).toEqual(["list.a1", "list.a2", "list.b"]);
    expect(await listed({ name: ["LIST.A"] })).toEqual(["list.a1", "list.a2"]);
    expect(await listed({ names: ["list.a"] })).toEqual([]);
    expect(await listed({ names: ["list.b"], id: [first.slice(0, 12)] })).toEqual([
      "list.a1",
      "list.b",
    ]);
    expect(await listed({ name: ["list.a"], label: ["zone=east"] })).toEqual(["list.a1"]);
    expect(await listed({ label: ["zone=north"] })).toEqual([]);
    expect((await api.get(filtered(`/${kind}s`, { driver: ["x"] }))).status).toBe(400);
  });

  test("accepts other labels, and no other data or name", async () => {
    const ID = await make(kind, { Name: "labelled" });
    const { Version } = await api.inspect(`/${kind}s/${ID}`);
    const update = (spec: Record<string, unknown>): Promise<ApiAnswer> =>
      api.post(`/${kind}s/${ID}/update?version=${Version.Index}`, { Name: "labelled", ...spec });
    const onlyLabels = [400, `${INVALID}only updates to Labels are allowed`];
    expect(await messageOf(update({ Name: "x" }))).toEqual(onlyLabels);
    expect(await messageOf(update({ Data: base64("hunter3") }))).toEqual(onlyLabels);
    const Labels = { team: "b" };
    expect((await update({ Data: base64("hunter2"), Labels })).status).toBe(200);
    expect((await api.inspect(`/${kind}s/${ID}`)).Spec).toMatchObject({ Labels });
    expect((await messageOf(update({})))[1]).toContain("update out of sequence");
    expect((await api.post(`/${kind}s/${ID}/update`, { Name: "labelled" })).status).toBe(400);
  });

  const limit = kind === "secret" ? 512_000 : 1_024_000;
  const wrongSize = `${kind} data must be larger than 0 and less than ${limit} bytes`;
  test.each([
    [{ Name: "" }, 400, `${INVALID}name must be provided`],
    [{ Name: "-a" }, 400, `${INVALID}invalid name, only 64 [a-zA-Z0-9-_.] characters allowed`],
    [{ Name: "a".repeat(65) }, 400, `${INVALID}invalid name, only 64`],
    [{ Name: "a", Data: "" }, 400, INVALID + wrongSize],
    [{ Name: "a", Data: base64("x".repeat(limit)) }, 400, INVALID + wrongSize],
    [{ Name: "a", Data: "a_==" }, 400, "invalid request: Data: illegal base64 data"],
    [{ Name: "a", Templating: { Name: "ruby" } }, 400, `${INVALID}unrecognized template type "ru`],
    [{ Name: "TAKEN" }, 409, `already exists`],
  ])("rejects invalid specs (%#)", async (spec, status, message) => {
    if (status === 409) await make(kind, { Name: "taken" });
    const answer = api.post(`/${kind}s/create`, { Data: base64("x"), ...spec });
    expect(await messageOf(answer)).toEqual([status, expect.stringContaining(message)]);
  });

  test("of the largest size is stored byte for byte", async () => {
    const Data = Buffer.alloc(limit - 1, 0xff).toString("base64");
    await make(kind, { Name: "largest", Data, Templating: { Name: "golang" } });
    const stored =
      kind === "secret"
        ? api.store.committed.secretByName("largest")
        : api.store.committed.configByName("largest");
    expect(stored?.data === Data).toBe(true);
    expect(stored?.spec.Templating).toEqual({ Name: "golang" });
  });

  test("is created once by repeated requests", async () => {
    const spec = { Name: "once", Data: base64("x") };
    const headers = { "idempotency-key": "k1" };
    const [first, second] = [
      await api.post(`/${kind}s/create`, spec, headers),
      await api.post(`/${kind}s/create`, spec, headers),
    ];
    expect([first.status, second.json]).toEqual([201, first.json]);
  });

  test("needs a manager", async () => {
    await using worker = await ApiFixture.start({ role: "worker" });
    for (const answer of [
      worker.get(`/${kind}s`),
      worker.get(`/${kind}s/x`),
      worker.post(`/${kind}s/create`, { Name: "a", Data: base64("x") }),
    ])
      expect((await answer).status).toBe(503);
  });
});

test("a secret driver is refused", async () => {
  expect(await messageOf(api.post("/secrets/create", { Name: "a", Driver: {} }))).toEqual([
    400,
    `${INVALID}secret driver must have a name`,
  ]);
  const answer = await messageOf(api.post("/secrets/create", { Name: "a", Driver: { Name: "x" } }));
  expect(answer).toEqual([501, expect.stringContaining('secret driver "x" is not available')]);
});

describe("a service", () => {
  test("refers to existing secrets and configs by id and name", async () => {
    const secret = await make("secret", { Name: "key" });
    const config = await make("config", { Name: "conf" });
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o444 };
    const spec = (SecretName: string, ConfigID = config): Record<string, unknown> =>
      serviceWith({
        Secrets: [{ SecretID: secret, SecretName, File }],
        Configs: [{ ConfigID, ConfigName: "conf", File }],
      });
    for (const [wrong, message] of [
      [spec("other"), "secret not found: other"],
      [spec("key", "none"), "config not found: conf"],
    ] as const) {
      const created = api.post("/services/create", { Name: "uses", ...wrong });
      expect(await messageOf(created)).toEqual([400, INVALID + message]);
      const planned = api.post("/skep/v1/services/plan", { Name: "uses", ...wrong });
      expect(await messageOf(planned)).toEqual([400, INVALID + message]);
    }
    expect((await api.post("/skep/v1/services/plan", spec("key"))).status).toBe(200);
    await api.create("uses", spec("key"));
    expect(await messageOf(remove("/secrets/key"))).toEqual([
      400,
      `${INVALID}secret 'key' is in use by the following service: uses`,
    ]);
    expect((await remove("/services/uses")).status).toBe(200);
    expect((await remove("/secrets/key")).status).toBe(204);
  });

  test("cannot return to a secret that was removed", async () => {
    const SecretID = await make("secret", { Name: "gone" });
    const File = { Name: "gone", UID: "0", GID: "0", Mode: 0o444 };
    await api.create("back", serviceWith({ Secrets: [{ SecretID, SecretName: "gone", File }] }));
    const { Version } = await api.inspect("/services/back");
    const spec = { Name: "back", ...serviceWith({}) };
    await api.post(`/services/back/update?version=${Version.Index}`, spec);
    expect((await remove("/secrets/gone")).status).toBe(204);
    const version = (await api.inspect("/services/back")).Version.Index;
    const message =
      "rpc error: code = FailedPrecondition desc = service back cannot return to revision 1: secret not found: gone";
    for (const path of [
      `/services/back/update?rollback=previous&version=${version}`,
      `/skep/v1/services/back/rollback?to=1&version=${version}`,
    ])
      expect(await messageOf(api.post(path, {}))).toEqual([400, message]);
  });

  test.each([
    ['{{secret "key"}}', 'no secret with the target "key"'],
    ['{{config "conf"}}', 'function "config"'],
    ['{{env "HOME"}}', 'function "env"'],
  ])("refuses %s in a variable", async (text, cause) => {
    const created = api.post("/services/create", serviceWith({ Env: [`A=${text}`] }));
    expect(await messageOf(created)).toEqual([
      400,
      expect.stringMatching(`failed to expand template .*${cause}`),
    ]);
  });

  test("refers to its credential spec among its configs", async () => {
    const Privileges = { CredentialSpec: { Config: "c1" } };
    expect(await messageOf(api.post("/services/create", serviceWith({ Privileges })))).toEqual([
      400,
      `${INVALID}CredentialSpec references config 'c1', but that config isn't in config references with RuntimeTarget`,
    ]);
  });
});
