/** What acts on a task is checked against that task, and not only against the newest spec. */
import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { BACKUP_HELPER_LABEL, CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import type { LocalBackup } from "../../../shared/records/volume-operation.js";
import { sampleService } from "../../../test/samples/objects.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { reportVolumes } from "../../../test/setup/volume-api.js";
import { putRepository } from "../../features/volumes/records/write-volumes.js";
import { operationOf, repositoryFacts } from "../../scheduling/volumes/core/lookup/read-volumes.js";

const VOLUME = { Type: "volume", Source: "data", Target: "/data" };
const HOST = { Type: "bind", Source: "/", Target: "/host" };
const mounting = (...Mounts: object[]) => ({
  TaskTemplate: { ContainerSpec: { Image: "a", Mounts } },
});
const DUMP = { "skep.backup.data.dump": "dump", "skep.backup.data.load": "load" };
const REFUSED = /^403 .*service db needs the role admin: its tasks.* mount \/ of the host/;

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  await api.store.update((tx) => reportVolumes(tx, api.managerId));
  const settings = { repository: "/backups", image: "restic", schedule: "@hourly", keep: "1" };
  await api.store.update((tx) => putRepository(tx, { ...repositoryFacts(tx.view), settings }));
});
afterEach(() => api[Symbol.asyncDispose]());

/** Sends the spec of `db` with these changes. */
async function post(role: ClientRole, route: string, changes: object = {}): Promise<string> {
  const { Spec, Version } = await api.inspect("/services/db");
  const call = { path: `${route}?version=${Version.Index}`, body: { ...Spec, ...changes } };
  const { status, text } = await api.callAs(role, call);
  return `${status} ${text}`;
}

test.each(["/services/db/update", "/skep/v1/services/db/plan"])(
  "an operator cannot take a service over by removing its mount with %s",
  async (route) => {
    await api.create("db", mounting(VOLUME, HOST));
    expect(await post("operator", route, mounting(VOLUME))).toMatch(REFUSED);
  },
);

test.each([
  ["/services/db/update", {}],
  ["/skep/v1/services/db/plan", {}],
  ["/skep/v1/services/db/rebalance", {}],
  ["/skep/v1/backups/data/run", DUMP],
  ["/skep/v1/backups/data/run", { "skep.backup.data.stop": "true" }],
])("%s with %j is refused while an earlier task has the mount", async (route, Labels) => {
  await api.create("db", { Labels, ...mounting(VOLUME, HOST) });
  const status = { state: "running", atMs: 0, message: "" } as const;
  const taskId = await api.addTask("db", { nodeId: api.managerId, status });
  expect(await post("admin", "/services/db/update", mounting(VOLUME))).toMatch(/^200/);
  expect(await post("operator", route)).toMatch(REFUSED);
  await api.store.update((tx) => tx.apply({ kind: "want-task", taskId, desired: "shutdown" }));
  expect(await post("operator", route)).toMatch(/^200/);
});

test.each([
  ["promote", [HOST], []],
  ["abort", [], [HOST]],
])("an operator cannot %s canaries to end tasks with the mount", async (verb, stable, canary) => {
  await api.create("db", { Labels: { "skep.canary": "1" }, ...mounting(...stable) });
  await post("admin", "/services/db/update", mounting(...canary));
  expect(await post("operator", `/skep/v1/services/db/${verb}`)).toMatch(REFUSED);
});

test.each([
  ["backups/data/verify", DUMP, REFUSED],
  ["backups/data/verify", { "skep.backup.data.check": "check" }, REFUSED],
  ["backups/data/verify", { "skep.backup.data.schedule": "@daily" }, /^200/],
  ["backups/data/run", { "skep.backup.data.check": "check" }, /^200/],
])("%s with %j needs an administrator if it runs a command", async (route, Labels, answer) => {
  await api.create("db", { Labels, ...mounting(VOLUME, HOST) });
  expect(await post("operator", `/skep/v1/${route}`)).toMatch(answer);
});

test.each([
  ["operator", true],
  ["admin", undefined],
] as const)("a backup that an %s begins has isByOperator: %s", async (role, expected) => {
  await api.callAs(role, { path: `/skep/v1/backups/${CLUSTER_BACKUP}/run`, body: {} });
  const backup = operationOf(api.store.committed, CLUSTER_BACKUP) as LocalBackup;
  expect(backup.isByOperator).toBe(expected);
});

test("an operator cannot change, enter or remove the helper of a restore", async () => {
  const { revision, service } = sampleService({ name: "db" });
  const frame = { ...service.frame, Labels: { [BACKUP_HELPER_LABEL]: "data" } };
  await api.store.update((tx) =>
    tx.apply({ kind: "create-service", service: { ...service, frame }, revision }),
  );
  await api.addTask("db");
  const refusal = /needs the role admin: .*tasks belong to an operation on backups/;
  const change = { Labels: {}, ...mounting() };
  expect(await post("operator", "/services/db/update", change)).toMatch(refusal);
  expect(await post("operator", "/containers/db.1/exec")).toMatch(refusal);
  const removal = await api.callAs("operator", { method: "DELETE", path: "/services/db" });
  expect(removal.text).toMatch(refusal);
});
