/** What the API accepts of policies, repositories and operations. */
import { createHash } from "node:crypto";

import { afterEach, beforeEach, expect, test } from "vitest";

import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import { seededRandom } from "../../../../shared/ports/random.js";
import { sampleNode } from "../../../../test/samples/objects.js";
import type { ApiAnswer } from "../../../../test/setup/api-client.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../../test/setup/api-fixture.js";
import { revealed } from "../../../../test/setup/revealed.js";
import { reportVolumes } from "../../../../test/setup/volume-api.js";
import { repositoryFacts } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { JobContext } from "../backups/job-context.js";
import { createHelper } from "../backups/operation-helpers.js";
import { putRepository, readRepository } from "../backups/repository.js";
import { cancelOperation, storeOperation } from "../operations/requests.js";
import { putRepository as putFacts } from "../records/write-volumes.js";

const S3 = { Repository: "s3:https://s3.test/bucket", Password: "hunter2", Env: ["KEY=hunter3"] };

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  await api.store.update((tx) => reportVolumes(tx, api.managerId));
});
afterEach(() => api[Symbol.asyncDispose]());

const textOf = async (answer: Promise<ApiAnswer>): Promise<string> => {
  const { json, status, text } = await answer;
  return status < 300 ? `accepted ${text}` : (json as { message: string }).message;
};
const create = (Name: string, Labels: object, Source = "data", spec = {}): Promise<string> => {
  const ContainerSpec = {
    ...TASK_TEMPLATE.ContainerSpec,
    Mounts: [{ Type: "volume", Source, Target: "/d" }],
  };
  return textOf(
    api.post("/services/create", { Name, Labels, TaskTemplate: { ContainerSpec }, ...spec }),
  );
};
const setUp = (body: object): Promise<string> =>
  textOf(api.post("/skep/v1/backup-repository", body));
const operate = (path: string): Promise<string> => textOf(api.post(`/skep/v1/backups/${path}`, {}));
const next = () => readRepository(api.store.committed, "next")!;

/** Does what the leader does when the repository works. */
function finishSetUp(): Promise<void> {
  return api.store.update((tx) => {
    putRepository(tx, seededRandom("secret"), "repository", next());
    putFacts(tx, { ...repositoryFacts(tx.view), settings: next().settings });
    cancelOperation(tx, CLUSTER_BACKUP);
  });
}

test("a policy needs a volume that its service mounts, and is the same on all services", async () => {
  const daily = { "skep.backup.data.schedule": "@daily" };
  expect(await create("a", daily, "other")).toContain("mounts no such volume");
  expect(await create("a", { "skep.backup.schedule": "@daily" })).toContain(
    "skep.backup.VOLUME.SETTING",
  );
  expect(await create("a", { "skep.backup": "true" })).toContain(
    "marks the services that Skep creates",
  );
  expect(await create("a", { "skep.backup.@cluster.keep": "1" }, "@cluster")).toContain(
    "plain name",
  );
  expect(await create("a", { "skep.backup.data.keep": "some" })).toContain(
    'invalid backup of volume "data": keep',
  );
  expect(await create("a", daily)).toMatch(/^accepted .*no backups are taken/);
  const hourly = { "skep.backup.data.schedule": "@hourly" };
  expect(await create("b", hourly)).toContain("service a has its policy already");
  expect(await create("b", daily)).toMatch(/^accepted (?!.*another backup policy)/);
  const { frame, id, revision, version } = api.store.committed.serviceByName("b")!;
  const TaskTemplate = api.store.committed.revision(id, revision)!.template;
  const changed = api.post(`/services/b/update?version=${version}`, {
    ...frame,
    TaskTemplate,
    Labels: hourly,
  });
  expect(await textOf(changed)).toMatch(/^accepted .*service a has another backup policy/);
});

test("a preset is refused while a manager would take it for an invalid policy", async () => {
  const preset = { "skep.backup.data.preset": "postgres" };
  expect(await create("a", preset)).toMatch(/^accepted/);
  const old = sampleNode({ id: "old", release: { Version: "0.4.0", StateFormat: 9 } });
  const node = { ...old, manager: { memberId: "old", address: "10.0.0.2:2377" } };
  await api.store.update((tx) => tx.apply({ kind: "create-node", node }));
  expect(await create("b", preset)).toContain("update old (0.4.0) first");
  expect(await create("c", { "skep.backup.other.keep": "1" }, "other")).toMatch(/^accepted/);
});

test.each([
  ["data", { Replicated: { Replicas: 2 } }, "accepted"],
  ["data-{{.Task.Slot}}", { Replicated: { Replicas: 2 } }, "accepted"],
  ["data-{{.Node.ID}}", { Replicated: {} }, "the same on every node"],
  ["data-{{.Service.Labels.which}}", { Replicated: {} }, "no placeholders but"],
  ["data", { Global: {} }, "needs a replicated service"],
])("recover_after for %s in the mode %j: %s", async (name, Mode, answer) => {
  expect(
    await create("a", { [`skep.backup.${name}.recover_after`]: "1m" }, name, { Mode }),
  ).toContain(answer);
});

test.each([
  [{ Repository: "backups" }, "absolute path of a directory"],
  [{ Repository: "rest:https://me:hunter2@host/" }, "must not contain a password"],
  [{ Repository: "sftp:me@host:/backups" }, "SFTP needs a private key"],
  [{ Password: "" }, "needs a password"],
  [{ Password: "hunter2 " }, "without spaces at its ends"],
  [{ Env: ["hunter2"] }, "NAME=VALUE"],
  [{ Env: ["RESTIC_PASSWORD=hunter2"] }, "Skep sets RESTIC_PASSWORD itself"],
  [{ Schedule: "often" }, "invalid schedule"],
  [{ Image: "NO IMAGE" }, "not the name of an image"],
])("the repository %j is refused", async (change, message) => {
  const answer = await setUp({ ...S3, ...change });
  expect(answer).toContain(message);
  expect(revealed(answer, "hunter")).toEqual([]);
});

test("credentials are shown nowhere, and stay only for the same repository", async () => {
  expect(await setUp(S3)).toContain("accepted");
  await finishSetUp();
  const credentials = [
    "hunter2",
    "hunter3",
    readRepository(api.store.committed, "repository")!.nodeKey,
  ];
  expect(revealed(api.store.committed.secrets(), ...credentials)).toEqual(credentials);
  expect(revealed([await api.readEverything(), api.events.past()], ...credentials)).toEqual([]);
  expect(await setUp({ Repository: "s3:https://other.test/bucket" })).toContain("needs a password");
  expect(await setUp({ Keep: "3" })).toContain("accepted");
  expect(next()).toMatchObject({ password: "hunter2", env: S3.Env, settings: { keep: "3" } });
});

test("no answer says whether a guess of the credentials is right", async () => {
  await setUp(S3);
  await finishSetUp();
  const { data, id, spec, version } = api.store.committed.secretByName("skep-backup.repository")!;
  for (const Data of [data, btoa("wrong")]) {
    const Sha256 = createHash("sha256").update(Data, "base64").digest("hex");
    for (const [path, body] of [
      ["/skep/v1/stacks/plan", { Secrets: [{ Spec: spec, Sha256, Bytes: 1 }] }],
      [`/skep/v1/secrets/${id}/rotate`, { Data }],
      [`/secrets/${id}/update?version=${version}`, { ...spec, Data }],
    ] as const)
      expect.soft(await textOf(api.post(path, body)), path).toContain("the backups");
  }
});

test("a volume has one operation at a time, which can be cancelled", async () => {
  await create("db", { "skep.backup.data.keep": "1" });
  expect(await operate("data/run")).toContain("no repository for backups is set up");
  await setUp(S3);
  await finishSetUp();
  expect(await operate("other/run")).toContain("volume other not found");
  await create("files", {}, "other");
  expect(await operate("other/run")).toContain("has no backup policy");
  expect(await operate("@cluster/restore")).toContain("skep swarm restore");
  expect(await operate("data/restore?snapshot=--help")).toContain("invalid id");
  expect(await operate("data/restore?until=noon")).toContain("invalid time");
  expect(await operate("data/run")).toContain("accepted");
  expect(await operate("data/restore")).toContain("skep backup cancel data");
  expect(await operate("data/cancel")).toContain("accepted");
  expect(await operate("data/cancel")).toContain("no operation");
  expect(await operate("data/restore")).toContain("accepted");
  expect((await api.get("/skep/v1/audit")).text).toMatch(/"backup".*"restore"/);
});

test.each([
  [true, 204],
  [false, 400],
])(
  "the secret of a verification (automatic: %s) is removed with status %i",
  async (isAutomatic, status) => {
    const { json } = await api.post("/secrets/create", { Name: "password", Data: btoa("x") });
    const SecretID = (json as { ID: string }).ID;
    const context = {
      store: api.store,
      random: seededRandom("helper"),
      operationId: "verification",
      signal: new AbortController().signal,
    };
    const template = {
      ContainerSpec: { Image: "db", Secrets: [{ SecretID, SecretName: "password" }] },
    };
    await api.store.update((tx) =>
      storeOperation(tx, {
        id: context.operationId,
        operation: "verify",
        by: "schedule",
        startedAtMs: 0,
        epoch: 0,
        step: "checking",
        named: ["data"],
        volumes: ["data"],
        isAutomatic,
      }),
    );
    await createHelper(context as unknown as JobContext, {
      key: "data",
      purpose: "service",
      template,
    });
    const rotation = await api.post("/skep/v1/secrets/password/rotate", { Data: btoa("y") });
    expect(rotation.status).toBe(200);
    const removal = await api.callAs("operator", {
      method: "DELETE",
      path: `/secrets/${SecretID}`,
    });
    expect(removal.status).toBe(status);
    expect(api.store.committed.services()).toHaveLength(isAutomatic ? 0 : 1);
  },
);
