/**
 * Records a manager with Docker that has served a site: routes with certificates of each source, a
 * webhook, an image, a schedule, and backups in a repository. It needs a laboratory.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { DAY_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { RouteList } from "../../../shared/docker-api/routes.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { ADDRESS_OF, type TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Pebble } from "../../routes/pebble.js";
import { importRouterImage } from "../../routes/router-image.js";
import { selfSigned } from "../../routes/self-signed.js";
import { pushSample, sampleImage } from "../../samples/images.js";
import { requestApi } from "../../setup/api-client.js";
import { type Manager, skep } from "../skep-line.js";
import { nodeIdOf, saveSample, settledState } from "./recording.js";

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
  const manager: Manager = {
    skep: cluster.skepOn("host1"),
    request: (path, body) => requestApi(skepSocket, { path, body }),
  };
  await skep(manager, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  await addRoutes(manager, cluster);
  await pushSample(skepSocket, "shop/app:1", sampleImage());
  await skep(manager, "service create -d --name app --replicas 0 skep.internal/shop/app:1");
  const schedule = "--schedule @daily --schedule-suspended --no-resolve-image";
  await skep(manager, `service create --name report ${schedule} skep/busybox:1 true`);
  await skep(manager, "service run report");
  await addBackups(manager, cluster, folder);
  const webhook = "webhook create --url-stdin --type chat --event job.failed Ops";
  await skep(manager, webhook, "http://127.0.0.1:9/hook");
  expect(await manager.skep.run(["webhook", "test", "Ops"])).toMatchObject({ code: 1 });

  const [nodeId, state] = [await nodeIdOf(manager), await settledState(manager)];
  await cluster.lab.kill("host1", "skepd");
  const host = { skepd: { dataDir: skepData }, name: "manager", args: [], nodeId };
  await saveSample(join(folder, "site"), [host], { state, engine: "docker" });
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
  // No node fits, so a host that opens the sample starts no router, and checks no name.
  await skep(manager, "router update -d --acme-check off --constraint-add node.labels.router!=no");
  await skep(manager, "node update --label-add router=no host1");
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
