// The leader carries out a deployment, whatever becomes of its client and of the leader itself.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import {
  findOperation,
  runningOperations,
} from "../../manager/leader/operations/core/read-operations.js";
import { backupNeedsKey } from "../../manager/store/core/needs-key.js";
import { listRecords } from "../../manager/store/records/core/read-records.js";
import { DEPLOYMENT_LEASE } from "../../shared/model/lease.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const imagesOf = (...names: string[]) =>
  Promise.all(
    names.map(async (name) => (await shop.service(name)).Spec.TaskTemplate?.ContainerSpec?.Image),
  );

const chain = (tag: number, image = `web:${tag}`): string => `
services:
  db: { image: "db:${tag}", secrets: [key] }
  web: { image: "${image}", depends_on: { db: { condition: service_healthy, restart: true } } }
secrets: { key: { content: "key ${tag}" } }`;

test.each([
  ["completes a good release", "web:2", ["db:2", "web:2"], 0],
  ["undoes a bad release", "crash", ["db:1", "web:1"], 1],
])(
  "with a new leader after every step, the cluster %s without its client",
  async (_, image, images, status) => {
    await shop.deployed(chain(1));
    const { api, clock } = shop.swarm;
    const position = () =>
      JSON.stringify(
        runningOperations(shop.state, "deploy", "rollback").map(({ deployment }) => deployment),
      );
    const run = await shop.deployWhile(chain(2, image), "", async () => {
      let former = "";
      for (let turn = 0; turn < 1000 && position() !== "[]"; turn++) {
        if (position() !== former) await api.leader.restart();
        former = position();
        await clock.advance(100);
      }
      expect(await imagesOf("db", "web")).toEqual(images);
      // No leader has repeated a write.
      expect(shop.state.serviceByName("myshop_web")?.revision).toBe(2 + status);
      expect(listRecords(shop.state, "deployment", "deployment-part")).toEqual([]);
    });
    expect(run.status).toBe(status);
  },
);

test("a command attaches to a deployment, and has its status", async () => {
  await shop.deployed(web("web"));
  await shop.deployWhile(web("crash"), "", async () => {
    expect(await shop.swarm.skep("operation attach myshop")).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("exit code 1"),
    });
  });
});

describe("Ctrl-C", () => {
  test("stops before the next service", async () => {
    await shop.deployed(chain(1));
    const { status, stderr } = await shop.deployInterrupted(chain(2));
    expect([status, stderr]).toEqual([
      1,
      expect.stringContaining("before these were deployed: web\n"),
    ]);
    await shop.swarm.clock.advance(60_000);
    expect(await imagesOf("db", "web")).toEqual(["db:2", "web:1"]);
  });

  test("does not leave a service deleted whose mode changes", async () => {
    await shop.deployed(web("web"));
    const removed = new Promise<void>((resolve) => {
      shop.swarm.api.store.watch(() => {
        if (shop.state.serviceByName("myshop_web") === undefined) resolve();
      });
    });
    await shop.deployInterrupted(web("web", "deploy: { mode: global }"), removed);
    await shop.swarm.clock.advance(10_000);
    expect((await shop.service("web")).Spec.Mode).toEqual({ Global: {} });
  });
});

describe("a running migration", () => {
  const file = (db: string, migration: string): string => `
services:
  db: { image: "${db}" }
  migrate: { image: ${migration}, depends_on: [db] }
  web: { image: web, depends_on: { migrate: { condition: service_completed_successfully } } }`;

  test("is named as the cause if it outlasts the timeout", async () => {
    const { stderr } = await shop.deploy(file("db:1", "endless"), "--timeout 10s");
    expect(stderr).toContain(
      "The job migrate is still running. Deploy again when it has ended, or give a longer --timeout.",
    );
  });

  test.each([
    ["replaces it", file("db:1", "once")],
    ["restarts its database", file("db:2", "endless")],
    ["prunes it", "services: { db: { image: db:1 } }"],
  ])("is not cut off by a deployment that %s", async (_, next) => {
    await shop.deploy(file("db:1", "endless"), "--timeout 10s");
    const running = () => shop.state.tasks().filter(({ status }) => status.state === "running");
    const before = running();
    expect(before).toHaveLength(2);
    const { stderr } = await shop.deploy(next, "--prune --timeout 10s");
    expect(stderr).toContain("the job myshop_migrate is still running");
    expect(running()).toEqual(before);
    await runAdvice(stderr, "service rm", (line) => shop.swarm.skep(line));
    await shop.deployed(file("db:2", "once"));
  });
});

test.each([
  ["once", expect.stringContaining("is still running")],
  ["server", ""],
])(
  "a service without restarts is awaited only if it has completed before (%s)",
  async (first, stderr) => {
    for (const image of [first, "endless"]) await shop.deployed(web(image, "restart: 'no'"));
    expect((await shop.deploy(web("next", "restart: 'no'"), "--timeout 10s")).stderr).toEqual(
      stderr,
    );
  },
);

describe("through the API", () => {
  const PATH = "/skep/v1/stacks/myshop/deployments/one";
  const Labels = { [STACK_LABEL]: "myshop" };
  const service = (container = {}, DependsOn: object[] = []) => ({
    Spec: {
      Name: "myshop_web",
      Labels,
      TaskTemplate: { ContainerSpec: { Image: "web", ...container } },
    },
    DependsOn,
  });
  const post = (verb: string, body: object) =>
    shop.swarm.api.callAs("operator", { path: `${PATH}/${verb}`, body });
  const begin = () =>
    post("begin", {
      OnlyPrepares: true,
      Source: { Dialect: "compose", Files: [], Profiles: [], Services: [] },
    });
  const HOST_MOUNT = { Mounts: [{ Type: "bind", Source: "/", Target: "/host" }] };

  test("a client that vanishes before the start leaves nothing", async () => {
    await begin();
    const Data = btoa("an uploaded secret");
    expect((await post("files", { Kind: "secret", Name: "key", Data })).status).toBe(200);
    expect(backupNeedsKey(shop.state, STATE_FORMAT)).toBe(true);
    await shop.swarm.clock.advance(DEPLOYMENT_LEASE.durationMs);
    expect(shop.state.records()).toEqual([]);
    expect((await post("start", { Wanted: { Services: [service()] } })).text).toContain(
      "lost its lease",
    );
  });

  test.each([
    [{ Services: [service(HOST_MOUNT)] }, "needs the role admin"],
    [{ Services: [service(), service()] }, "a name of its own"],
    [{ Services: [{ Spec: { Name: "other" }, DependsOn: [] }] }, "needs the label"],
    [
      {
        Services: [
          service({}, [
            { Name: "db", Condition: "service_started", Restarts: false, IsRequired: true },
          ]),
        ],
      },
      "must be listed before it",
    ],
    [
      {
        Services: [service()],
        Secrets: [{ Spec: { Name: "key", Labels }, Sha256: "0", Bytes: 1 }],
      },
      "was not uploaded",
    ],
  ])("the leader refuses a release that no plan has checked (%#)", async (Wanted, message) => {
    await begin();
    await post("start", { Wanted });
    await shop.swarm.clock.advance(1000);
    expect(findOperation(shop.state, "one")?.operation).toMatchObject({
      State: "failed",
      Message: expect.stringContaining(message),
    });
    expect([shop.state.services(), shop.state.records().length]).toEqual([[], 1]);
  });

  test("each write has the role and the audit entry of the user who began the deployment", async () => {
    await shop.deployed(web("web:1"));
    await begin();
    const db = { ...service(), Spec: { ...service().Spec, Name: "myshop_db" } };
    const needsDb = {
      Name: "myshop_db",
      Condition: "service_healthy",
      Restarts: false,
      IsRequired: true,
    };
    await post("start", { Undo: "never", Wanted: { Services: [db, service({}, [needsDb])] } });
    await shop.swarm.clock.advance(0);
    await shop.output("service update -d --mount-add type=bind,src=/,dst=/host myshop_web");
    await shop.swarm.clock.advance(10_000);
    expect(findOperation(shop.state, "one")?.operation.Message).toContain("needs the role admin");
    expect(shop.swarm.api.store.audit()).toContainEqual(
      expect.objectContaining({ user: "a-operator", objectName: "myshop_db" }),
    );
  });
});
