/**
 * Records a manager with Docker that has served a site: routes with certificates of each source, open
 * orders, an address job, a webhook, an image, a schedule, and backups in a repository. It needs a laboratory.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { DAY_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { RouteList } from "../../../shared/docker-api/routes.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { ADDRESS_OF, type TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Pebble } from "../../routes/pebble.js";
import { importRouterImage } from "../../routes/router-image.js";
import { selfSigned } from "../../routes/self-signed.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import { type Manager, skep } from "../skep-line.js";
import { storedRecords } from "../stored-records.js";
import { managerOf, nodeIdOf, saveSample, settledState, untilRecord } from "./recording.js";

/** What the repository beside the sample has. */
export const SITE_BACKUP = {
  archive: "site-repository.tar.gz",
  password: "correct horse",
  volume: "uploads",
  text: "a picture of bees",
};

/** So that no certificate is due when the sample is opened. */
const LIFE_MS = 30 * 365 * DAY_MS;

/** @param cluster of one host */
export async function recordSite(folder: string, cluster: TestCluster): Promise<void> {
  const { skepData, skepSocket } = cluster.lab.host("host1");
  const manager = managerOf(cluster);
  await skep(manager, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  await skep(manager, "swarm update --silence-limit 30s");
  await addRoutes(manager, cluster);
  await addBaseline(manager, cluster);
  // A route in maintenance never fails, so `untilRoutesFail` needs it to be one without tasks.
  await skep(manager, "route maintenance on closed.test");
  await addAutoscaling(manager, cluster);
  await skep(manager, "problem silence scaled --for 30d");
  await addAddressJob(manager);
  await beginHttpOrder(manager, cluster);
  // No node fits, so a host that opens the sample starts no router, and checks no name.
  await skep(manager, "router update -d --acme-check off --constraint-add node.labels.router!=no");
  await skep(manager, "node update --label-add router=no host1");
  await pushSample(skepSocket, "shop/app:1", sampleImage());
  await skep(manager, "service create -d --name app --replicas 0 skep.internal/shop/app:1");
  const schedule = "--schedule @daily --schedule-suspended --no-resolve-image";
  await skep(manager, `service create --name report ${schedule} skep/busybox:1 true`);
  await skep(manager, "service run report");
  await addBackups(manager, cluster, folder);
  const webhook = "webhook create --url-stdin --type chat --event job.failed Ops";
  await skep(manager, webhook, "http://127.0.0.1:9/hook");
  expect(await manager.skep.run(["webhook", "test", "Ops"])).toMatchObject({ code: 1 });
  await manager.skep.run(["monitor", "set", "--url-stdin"], "http://127.0.0.1:9/ping");
  await untilRecord(manager, "monitor");
  await untilRoutesFail(manager);
  await untilRecord(manager, "problem");
  await beginDnsOrder(manager, cluster);

  const nodeId = await nodeIdOf(manager);
  const state = await settledState(manager);
  const records = await storedRecords(skepSocket);
  await cluster.lab.kill("host1", "skepd");
  const host = { skepd: { dataDir: skepData }, name: "manager", args: [], nodeId };
  await saveSample(join(folder, "site"), [host], { state, records, engine: "docker" });
}

async function addRoutes(manager: Manager, cluster: TestCluster): Promise<void> {
  const { lab } = cluster;
  await importRouterImage(lab.host("host1").dockerSocket);
  await using pebble = await Pebble.start({
    prefix: ["nsenter", `--target=${lab.daemonsOf("host1").pidOf("dockerd")}`, "--net", "--"],
    validationPort: 80,
    dns: { all: ADDRESS_OF.host1 },
    lifetimeSeconds: LIFE_MS / SECOND_MS,
  });
  const roots = join(cluster.dir, "pebble.pem");
  writeFileSync(roots, pebble.rootsPem);
  await skep(manager, `router update --acme-directory ${pebble.directory} --acme-roots ${roots}`);
  const name = `echo ${ADDRESS_OF.host1} shop.example.com >>/etc/hosts`;
  await cluster.run("host1", ["sh", "-c", name]);
  const own = await selfSigned(["own.example.com"], { lifeMs: LIFE_MS });
  await skep(manager, "secret create own-tls -", own.certificatePem + own.keyPem);
  const routes = {
    acme: "shop.example.com:80",
    local: "shop.test:80",
    own: "own.example.com:80,cert=own-tls",
  };
  for (const [service, route] of Object.entries(routes))
    await cluster.serve(service, [`--label=skep.route=${route}`]);
  await eventuallyPasses(async () => {
    const { Routes } = await manager.request<RouteList>("/skep/v1/routes");
    expect(Routes).toMatchObject(Array(3).fill({ State: "ready", Problems: [] }));
  });
  await untilRecord(manager, "route-health");
}

/** The service is stopped in the end, so that its number does not change while the sample is compared. */
async function addAutoscaling(manager: Manager, cluster: TestCluster): Promise<void> {
  const settings = ["max=2", "cmd=echo 2", "per-task=1", "interval=1s"];
  const labels = settings.map((setting) => `--label=skep.autoscale.${setting}`);
  await cluster.serve("scaled", labels);
  await eventuallyPasses(async () =>
    expect(await manager.request("/skep/v1/autoscaling")).toMatchObject([{ Replicas: 2 }]),
  );
  await skep(manager, "service scale scaled=0");
}

/** A route without tasks answers with a server error. */
async function addBaseline(manager: Manager, cluster: TestCluster): Promise<void> {
  const labels = ["--label=skep.route=closed.test:80,tls=off", `--label=${STACK_LABEL}=closed`];
  await cluster.serve("closed", ["--replicas=0", ...labels]);
  const request = [
    "curl",
    "-si",
    "--noproxy",
    "*",
    "-H",
    "Host: closed.test",
    ADDRESS_OF.host1,
  ] as const;
  await eventuallyPasses(async () =>
    expect(await cluster.run("host1", request)).toMatch(/^HTTP\S+ 50/),
  );
  await untilRecord(manager, "release-baseline");
}

async function addAddressJob(manager: Manager): Promise<void> {
  await skep(manager, "node update --label-add skep.public-address=203.0.113.1 host1");
  const job = "--name dns --schedule @routers --no-resolve-image";
  await skep(manager, `service create ${job} skep/busybox:1 true`);
  await untilRecord(manager, "address-job", ({ facts }) => facts.applied !== undefined);
}

/** The authority has ended by now, so the order stays open. */
async function beginHttpOrder(manager: Manager, cluster: TestCluster): Promise<void> {
  const name = `echo ${ADDRESS_OF.host1} late.example.com >>/etc/hosts`;
  await cluster.run("host1", ["sh", "-c", name]);
  await cluster.serve("late", ["--replicas=0", "--label=skep.route=late.example.com:80"]);
  await untilRecord(manager, "certificate-status", ({ facts }) => facts.failure !== undefined);
}

/** No node takes the task with lego, so the order stays open. */
async function beginDnsOrder(manager: Manager, cluster: TestCluster): Promise<void> {
  await skep(manager, "node update --availability pause host1");
  await skep(manager, "router update -d --acme-dns rfc2136");
  await cluster.serve("wildcard", ["--replicas=0", "--label=skep.route=*.example.org:80"]);
  await untilRecord(manager, "dns-order");
}

/** Otherwise they would begin to fail while the sample is compared. */
async function untilRoutesFail(manager: Manager): Promise<void> {
  await eventuallyPasses(async () => {
    for (const { facts, kind } of await storedRecords(manager.socketPath))
      if (kind === "route-health") expect(facts.failures).not.toEqual([]);
  });
}

async function addBackups(manager: Manager, cluster: TestCluster, folder: string): Promise<void> {
  const { archive, password, text, volume } = SITE_BACKUP;
  const repository = join(cluster.dir, "repository");
  mkdirSync(repository);
  await importResticImage(cluster.engineOn("host1"));
  const client = new BackupClient(cluster);
  await client.create(volume, { keep: "3", stop: "true" });
  await client.shell(volume, `echo ${text} > text`);
  await skep(manager, `backup setup ${repository} --password-file - --schedule @yearly`, password);
  for (const name of ["@cluster", volume]) await skep(manager, `backup run ${name}`);
  // Plain processes refuse mounts, and the rejected tasks would displace the recorded ones.
  await skep(manager, `service scale ${volume}=0`);
  await client.expectNoLeftovers();
  execFileSync("tar", ["-czf", join(folder, archive), "-C", cluster.dir, "repository"]);
}
