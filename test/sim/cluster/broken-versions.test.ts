/** Updates of a routed service whose new version answers with server errors, with real agents. */
import { expect, onTestFinished, test } from "vitest";

import {
  planServiceCreate,
  planServiceRollback,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { isReady, type Task } from "../../../shared/model/task.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { DEFAULT_BEHAVIOUR } from "../container-behaviour.js";
import { update } from "../whole/user-requests.js";
import { SimCluster } from "./sim-cluster.js";

const WEB = "web" as ServiceId;
const STOP_FIRST = { UpdateConfig: { Order: "stop-first" } } as const;
const CAUSE = "GET https://shop.test/ answers 500, and the version before answered 200";

/** The name of an image is the status that it answers. */
function specOf(Image: string, more: ServiceSpec = {}, Labels = {}): ServiceSpec {
  return {
    Name: "web",
    Labels: { "skep.route": "shop.test:80" },
    UpdateConfig: { Order: "start-first" },
    TaskTemplate: { ContainerSpec: { Image, Labels } },
    ...more,
  };
}

class Site {
  /** The images of all tasks that have been ready. */
  readonly served = new Set<string>();
  /** What every task answers instead, as while its database is down. */
  statusOfAll: number | undefined;
  readonly cluster = new SimCluster({
    seed: "versions",
    managers: 2,
    workers: 2,
    ownWorkers: 2,
    hasWitnesses: true,
  });

  static async start(spec = specOf("200"), format = STATE_FORMAT): Promise<Site> {
    const site = new Site();
    const { cluster } = site;
    for (const { engine } of cluster.workers) {
      const Engine = { Plugins: [{ Type: "Network", Name: "overlay" }] };
      engine.description = { ...engine.description, Engine, Release: { StateFormat: format } };
      engine.httpStatusOf = (id) =>
        site.statusOfAll ?? Number.parseInt(site.#imageOf(cluster.view.task(id)!));
    }
    await cluster.start();
    onTestFinished(() => expect(cluster.failures).toEqual([]));
    cluster.store.watch(() => {
      for (const image of site.serving) site.served.add(image);
    });
    const accepted = splitSpec(completeServiceSpec(spec));
    await cluster.change(planServiceCreate(cluster.view, WEB, accepted, { atMs: 0 }));
    await site.wait(2);
    return site;
  }

  get service() {
    return this.cluster.view.service(WEB)!;
  }

  get tasks(): Task[] {
    return this.cluster.view.tasksOfService(WEB).filter(({ desired }) => desired === "running");
  }

  get serving(): string[] {
    return this.tasks.filter(isReady).map((task) => this.#imageOf(task));
  }

  async deploy(spec: ServiceSpec): Promise<void> {
    const { clock, view } = this.cluster;
    await this.cluster.change(update(view, this.service, () => spec, clock.wallMs()));
    await this.wait(6);
  }

  /** Waits for the restart too. */
  async crash(image: string): Promise<void> {
    const { id } = this.tasks.find((task) => this.#imageOf(task) === image)!;
    for (const { engine } of this.cluster.workers) engine.end(id, 1);
    await this.wait(10);
  }

  async restartAgents(): Promise<void> {
    for (const worker of this.cluster.workers) {
      worker.kill();
      worker.start();
    }
    await this.wait(2);
  }

  wait(seconds: number): Promise<void> {
    return this.cluster.clock.advance(seconds * 1_000);
  }

  #imageOf({ revision }: Task): string {
    return this.cluster.view.revision(WEB, revision)!.template.ContainerSpec!.Image!;
  }
}

test.each<[string, ServiceSpec]>([
  ["start-first", specOf("500")],
  ["stop-first", specOf("500", STOP_FIRST)],
  ["more replicas", specOf("500", { Mode: { Replicated: { Replicas: 2 } } })],
  ["a canary", specOf("500", { Labels: { "skep.route": "shop.test:80", "skep.canary": "1" } })],
  ["a readiness path", specOf("500", {}, { "skep.ready.path": "/up" })],
])("a version that answers 500 never serves, and fails its update with %s", async (_, spec) => {
  const site = await Site.start();
  await site.deploy(spec);
  await site.wait(30);
  expect([...site.served]).toEqual(["200"]);
  expect(site.service.update?.state).toBe("paused");
  expect(site.service.update?.message).toContain(`not ready after 30s: ${CAUSE}`);
});

test("a version that rejects the route's host name never serves, unless the version before did so too", async () => {
  const site = await Site.start(specOf("400"));
  for (const image of ["400:2", "404", "400:3"]) await site.deploy(specOf(image));
  await site.deploy(specOf("400:4", {}, { "skep.ready.path": "/up" }));
  await site.wait(30);
  expect([...site.served]).toEqual(["400", "400:2", "404"]);
  expect(site.service.update?.message).toContain(
    "answers 400, and the version before answered 404",
  );
});

test("a health check, an election, restarted agents and a crash do not let it through", async () => {
  const site = await Site.start();
  for (const { engine } of site.cluster.workers)
    engine.behaviourOf = () => ({ ...DEFAULT_BEHAVIOUR, healthy: { afterMs: 500 } });
  site.statusOfAll = 500;
  await site.restartAgents();
  await site.deploy(specOf("500"));
  site.cluster.elect(1);
  await site.restartAgents();
  await site.crash("500");
  expect(site.tasks.map(({ status }) => status.error)).toContain(`not ready: ${CAUSE}`);
  expect([...site.served]).toEqual(["200"]);
  expect(site.serving).toEqual(["200"]);
});

test("a second broken version is compared with the last one that answered", async () => {
  const site = await Site.start();
  await site.deploy(specOf("500", STOP_FIRST));
  await site.deploy(specOf("501", STOP_FIRST));
  await site.deploy(specOf("404", STOP_FIRST));
  expect([...site.served]).toEqual(["200", "404"]);
});

test("a version may answer 503 while it warms up, but not for good", async () => {
  const site = await Site.start();
  site.statusOfAll = 503;
  await site.deploy(specOf("200:2"));
  await site.wait(45);
  expect(site.serving).toEqual(["200"]);
  site.statusOfAll = undefined;
  await site.wait(10);
  expect(site.service.update?.state).toBe("completed");
  await site.deploy(specOf("503"));
  await site.wait(60);
  expect(site.service.update?.message).toContain("after 60s: GET https://shop.test/ answers 503");
});

test("a route that has never answered holds up nothing, until it has", async () => {
  const site = await Site.start(specOf("500"));
  await site.deploy(specOf("500:2"));
  site.statusOfAll = 200;
  await site.wait(10);
  site.statusOfAll = undefined;
  await site.deploy(specOf("500:3"));
  expect([...site.served]).toEqual(["500", "500:2"]);
});

test("a restart succeeds while the database is down", async () => {
  const site = await Site.start();
  await site.deploy(specOf("200:2"));
  site.statusOfAll = 500;
  await site.crash("200:2");
  expect(site.serving).toEqual(["200:2"]);
});

test("a rollback succeeds while the database is down", async () => {
  const site = await Site.start();
  await site.deploy(specOf("200:2"));
  site.statusOfAll = 500;
  const { cluster, service } = site;
  const request = { expectedVersion: service.version, atMs: cluster.clock.wallMs() };
  await cluster.change(planServiceRollback(cluster.view, service, request));
  await site.wait(6);
  expect(site.serving).toEqual(["200"]);
});

test("a new host name is compared too, and a removed route is no longer waited for", async () => {
  const site = await Site.start();
  await site.deploy(specOf("500", { Labels: { "skep.route": "new.test:80" } }));
  expect(site.serving).toEqual(["200"]);
  await site.deploy(specOf("500", { Labels: { "skep.route": "new.test/api:80" } }));
  expect(site.serving).toEqual(["500"]);
});

test("compare=off deploys a maintenance page", async () => {
  const site = await Site.start();
  await site.deploy(specOf("503", {}, { "skep.ready.compare": "off" }));
  expect(site.serving).toEqual(["503"]);
});

test("an upgrade of Skep keeps the tasks and their check, and guards the next update", async () => {
  const ready = { "skep.ready.path": "/up" };
  const site = await Site.start(specOf("200", {}, ready), 9);
  const forwarding = () => site.cluster.view.revision(WEB, site.service.revision)?.readyForwarding;
  const [{ id, nodeId, status }] = site.tasks as [Task];
  expect(status.answers).toBeUndefined();
  // The host of the task is upgraded first, so its session goes on when the other one follows.
  const { workers } = site.cluster;
  for (const worker of workers[0]!.nodeId === nodeId ? workers : workers.toReversed()) {
    worker.engine.description = { ...worker.engine.description, Release: { StateFormat: 10 } };
    worker.kill();
    worker.start();
    await site.wait(2);
  }
  await site.deploy(specOf("200", {}, ready));
  const answers = [{ address: "shop.test", status: 200 }];
  expect(site.tasks).toMatchObject([{ id, status: { ...status, answers } }]);
  await site.deploy(specOf("500", {}, ready));
  expect(forwarding()).toEqual({ scheme: "https" });
  await site.deploy(specOf("200", {}, ready));
  expect(forwarding()).toBeUndefined();
  expect(site.tasks).toMatchObject([{ id }]);
});
