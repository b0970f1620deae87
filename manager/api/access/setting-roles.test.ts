/** An operator can do through a setting only what an operator can do directly. */
import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { putVolume } from "../../features/volumes/records/write-volumes.js";
import { newVolume } from "../../scheduling/volumes/core/lookup/read-volumes.js";

type Texts = Record<string, string>;

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

const MOUNTS = ["data", "logs"].map((Source) => ({ Type: "volume", Source, Target: `/${Source}` }));
const DAILY = { "data.schedule": "@daily" };

function db(policy: Texts, container: object = {}): Record<string, unknown> {
  const labels = Object.entries(policy).map(([key, text]) => [`skep.backup.${key}`, text] as const);
  const ContainerSpec = { Image: "db:1", Mounts: MOUNTS, ...container };
  return { Name: "db", Labels: Object.fromEntries(labels), TaskTemplate: { ContainerSpec } };
}

/** Creates or updates `db`, after its plans, which must agree. @returns the refusal, or `done` */
async function put(role: ClientRole, body: object, rollback = ""): Promise<string> {
  const before = api.store.committed.serviceByName("db");
  const query = `?version=${before?.version ?? 0}&rollback=${rollback}`;
  const stack = { path: "/skep/v1/stacks/plan", body: { Services: [{ Spec: body }] } };
  const plan = { path: `/skep/v1/services/${before ? "db/" : ""}plan${query}`, body };
  const planned: boolean[] = [];
  for (const call of rollback === "" ? [stack, plan] : [plan])
    planned.push((await api.callAs(role, call)).status === 403);
  const path = `/services/${before ? "db/update" : "create"}${query}`;
  const { status, text } = await api.callAs(role, { path, body });
  expect(new Set(planned)).toEqual(new Set([status === 403]));
  return status < 300 ? "done" : text;
}

test.each([
  ["keep", "3", "1"],
  ["keep", "all", ""],
  ["recover_after", "1h", "1s"],
  ["timeout", "24h", "1s"],
])("only an administrator sets, changes or removes %s=%s", async (name, value, other) => {
  const refusal = `needs the role admin: skep.backup.data.${name}`;
  const policy = { ...DAILY, [`data.${name}`]: value };
  expect(await put("operator", db(policy))).toContain(refusal);
  expect(await put("operator", db(DAILY))).toBe("done");
  expect(await put("operator", db(policy))).toContain(refusal);
  expect(await put("admin", db(policy))).toBe("done");
  expect(await put("operator", {}, "previous")).toContain(refusal);
  for (const changed of [{ ...policy, [`data.${name}`]: other }, DAILY, {}])
    expect(await put("operator", db(changed))).toContain(refusal);
  expect(await put("operator", db(policy, { Image: "db:2" }))).toBe("done");
  expect(await put("operator", {}, "previous")).toBe("done");
});

test("the plan of a first policy tells an operator how to go on", async () => {
  const body = { Services: [{ Spec: db({ "data.keep": "3" }) }] };
  const { text } = await api.callAs("operator", { path: "/skep/v1/stacks/plan", body });
  expect(text).toMatch(/data\.keep is a setting for admin.*Once an administrator has deployed/);
});

test("an operator cannot put an administrator's policy to another use", async () => {
  const policy = { ...DAILY, "data.keep": "3" };
  await put("admin", db(policy));
  for (const change of [
    { "data.schedule": "@every 1s" },
    { "data.dump": "echo", "data.load": "cat" },
    { "logs.keep": "3" },
  ])
    expect(await put("operator", db({ ...policy, ...change }))).toContain("needs the role admin");
  expect(await put("operator", db({ ...policy, "logs.schedule": "@daily" }))).toBe("done");
});

test("an operator cannot apply the default retention to the backups of a removed service", async () => {
  await put("admin", db({ "data.keep": "all" }));
  await api.store.update((tx) => {
    const snapshots = [{ id: "a", atMs: 0, content: "files", bytes: 1 } as const];
    const volume = newVolume(tx.view, "data");
    putVolume(tx, { ...volume, backups: { ...volume.backups, snapshots } });
  });
  await api.callAs("operator", { method: "DELETE", path: "/services/db" });
  expect(await put("operator", db(DAILY))).toContain("the volume data has backups");
  expect(await put("admin", db(DAILY))).toBe("done");
  expect(await put("operator", db({ "data.schedule": "@hourly" }))).toBe("done");
  // A typing error would otherwise end the backups, and its correction would be refused.
  expect(await put("operator", db({}))).toContain("would end the backups of the volume data");
});

test("an operator's policy does not stop a service with access to its host", async () => {
  const Mounts = [MOUNTS[0], { Type: "bind", Source: "/etc", Target: "/host" }];
  await api.create("agent", { ...db({}, { Mounts }), Name: "agent" });
  expect(await put("operator", db({ "data.stop": "true" }))).toContain("agent needs the role");
  expect(await put("operator", db({ ...DAILY, "logs.stop": "true" }))).toBe("done");
});

test("an operator cannot mark a volume as restored, or a container as Skep's own", async () => {
  const VolumeOptions = { Labels: { "skep.restored": "2099-01-01T00:00:00Z" } };
  const marked = db({}, { Mounts: [{ ...MOUNTS[0], VolumeOptions }] });
  expect(await put("operator", marked)).toContain("the label skep.restored");
  const withLabel = (label: string): object => db({}, { Labels: { [label]: "a" } });
  expect(await put("operator", withLabel("skep.attachment.id"))).toContain("needs the role admin");
  expect(await put("operator", withLabel("skep.commit"))).toBe("done");
});

test.each(["kept", "scratch"])("only an administrator mounts a %s copy", async (role) => {
  const mounting = (Source: string): object => db({}, { Mounts: [{ ...MOUNTS[0], Source }] });
  expect(await put("operator", mounting(`data.${role}-files`))).toBe("done");
  expect(await put("operator", mounting(`data.${role}-0123abcd`))).toContain("has set aside");
  expect(await put("admin", mounting(`data.${role}-0123abcd`))).toBe("done");
});

test("only an administrator gives a policy to a name with placeholders", async () => {
  const Source = "data-{{.Task.Slot}}";
  const spec = db({ [`${Source}.schedule`]: "@daily" }, { Mounts: [{ ...MOUNTS[0], Source }] });
  expect(await put("operator", spec)).toContain("could name any volume with backups");
  expect(await put("admin", spec)).toBe("done");
});
