/**
 * Records the manager of a project with the recipe of PostgreSQL: two releases, a service that has run once,
 * volumes with kept copies, backups in a repository, a move that has not ended, and a lost host. It needs a laboratory.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { stopOf } from "../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { VolumeStatus } from "../../../shared/docker-api/volume.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { HOSTS, type TestCluster } from "../../e2e/cluster/test-cluster.js";
import { developerOn } from "../../e2e/developer.js";
import { filtered } from "../../setup/api-client.js";
import type { RecordedRollback } from "../releases.js";
import { type Manager, skep } from "../skep-line.js";
import { storedRecords } from "../stored-records.js";
import { buildStandInBase } from "./postgres-stand-in.js";
import { managerOf, nodeIdOf, saveSample, settledState, untilRecord } from "./recording.js";

/** What the repository beside the sample has. Each volume has the file `text`, which is also the dump. */
export const SHOP_BACKUP = {
  archive: "shop-repository.tar.gz",
  password: "correct horse",
  files: { volume: "shop_uploads", text: "a picture of bees" },
  dump: { volume: "shop_db-member", text: "an order of honey" },
};

const COMPOSE_FILE = `name: shop
services:
  web:
    image: skep/busybox:1
    pull_policy: never
    command: [sleep, "1000000"]
    stop_signal: SIGKILL
    environment: { PGHOST: db, PGUSER: app, VERSION: "\${VERSION}" }
    secrets: [db_password]
    configs: [motto]
    volumes: ["uploads:/data"]
    depends_on:
      db: { condition: service_healthy }
    deploy:
      placement: { constraints: [node.hostname != host3] }
      update_config: { monitor: 1s }
  prepare:
    image: skep/busybox:1
    pull_policy: never
    command: ["true"]
configs:
  motto: { file: motto.txt }
volumes:
  uploads:
    x-backup: { keep: 3 }
`;

/** @param cluster of three hosts, with one manager */
export async function recordShop(folder: string, cluster: TestCluster): Promise<void> {
  const manager = managerOf(cluster);
  await skep(manager, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  // Plain processes refuse mounts, and the rejected tasks must not displace the recorded ones.
  await skep(manager, "swarm update --silence-limit 30s --task-history-limit 100");
  await setUpRepository(manager, cluster);
  const rollback = await deployTwice(manager, cluster, folder);
  await addBackups(manager, cluster, folder);
  await skep(
    manager,
    `volume move --stop --to ${await otherHost(manager, "shop_uploads")} shop_uploads`,
  );
  await useDirectory(manager);
  await beginMove(manager);
  await cluster.lab.off("host3");
  await untilRecord(manager, "absent-tasks");

  const nodeId = await nodeIdOf(manager);
  const state = await settledState(manager);
  const records = await storedRecords(manager.socketPath);
  await cluster.lab.kill("host1", "skepd");
  // The blobs contain busybox, which is not ours to distribute.
  const dataDir = cluster.lab.host("host1").skepData;
  rmSync(join(dataDir, "manager", "images"), { recursive: true });
  const images = state["images"]!.map((image) => ({ ...image, Holders: [] }));
  const host = { skepd: { dataDir }, name: "manager", args: [], nodeId };
  await saveSample(join(folder, "shop"), [host], {
    state: { ...state, images },
    records,
    rollback,
    engine: "docker",
  });
}

/** The record of a directory outlasts its service. */
async function useDirectory(manager: Manager): Promise<void> {
  const flags = "--label skep.directories.stay=true --mount type=bind,src=/run,dst=/data";
  await skep(
    manager,
    `service create --detach --no-resolve-image --stop-signal SIGKILL --name notes ${flags} skep/busybox:1 sleep 1000000`,
  );
  await untilRecord(manager, "directories");
  await skep(manager, "service rm notes");
}

/** The backup of the state precedes the deployment, because it would contain the image with busybox. */
async function setUpRepository(manager: Manager, cluster: TestCluster): Promise<void> {
  const repository = join(cluster.dir, "repository");
  mkdirSync(repository);
  for (const host of HOSTS) await importResticImage(cluster.engineOn(host));
  const setup = `backup setup ${repository} --password-file - --schedule @yearly`;
  await skep(manager, setup, SHOP_BACKUP.password);
  await untilRecord(manager, "repository", ({ facts }) => facts.backups.snapshots.length > 0);
}

/** Keeps the project's files. The releases differ in a variable and in a config. */
async function deployTwice(
  manager: Manager,
  cluster: TestCluster,
  folder: string,
): Promise<RecordedRollback> {
  const project = join(cluster.dir, "shop");
  const file = join(project, "compose.yaml");
  const env = { DOCKER_BUILDKIT: "0" };
  const developer = developerOn(cluster.lab, { engine: "host1", env });
  const deploy = async (version: number): Promise<void> => {
    writeFileSync(join(project, ".env"), `VERSION=${version}\n`);
    writeFileSync(join(project, "motto.txt"), `Honey of harvest ${version}\n`);
    await developer.output(["deploy", "-c", file]);
  };
  await buildStandInBase(cluster.engineOn("host1"), cluster.dir);
  mkdirSync(project);
  writeFileSync(file, COMPOSE_FILE);
  await developer.output(["add", "-c", file, "postgres"]);
  await deploy(1);
  const { Spec } = await manager.request<Service>("/services/shop_web");
  await deploy(2);
  execFileSync("tar", ["-czf", join(folder, "shop-project.tar.gz"), "-C", cluster.dir, "shop"]);
  const container = Spec.TaskTemplate!.ContainerSpec!;
  return { stack: "shop", release: 1, service: "shop_web", container };
}

/** The restore of the files keeps a copy, and that of the dump keeps a backup. */
async function addBackups(manager: Manager, cluster: TestCluster, folder: string): Promise<void> {
  const { archive, dump, files } = SHOP_BACKUP;
  const client = new BackupClient(cluster);
  await client.shell("shop_web", `echo ${files.text} > text`);
  const members = await manager.request<{ ID: string }[]>(
    filtered("/tasks", { service: ["shop_db"], "desired-state": ["running"] }),
  );
  for (const { ID } of members) await client.shell(ID, `echo ${dump.text} > text`);
  for (const { volume } of [files, dump]) {
    await skep(manager, `backup run ${volume}`);
    await skep(manager, `backup restore --yes ${volume}`);
  }
  await skep(manager, `backup verify ${dump.volume}`);
  await client.expectNoLeftovers();
  execFileSync("tar", ["-czf", join(folder, archive), "-C", cluster.dir, "repository"]);
}

/** The task ignores its stop signal, so the move waits before its last pass. */
async function beginMove(manager: Manager): Promise<void> {
  const flags = "--stop-grace-period 1h --constraint node.hostname!=host3 --update-monitor 1s";
  const service = `--name archive --mount source=archive,target=/data --no-resolve-image ${flags}`;
  await skep(manager, `service create ${service} skep/busybox:1 sleep 1000000`);
  await skep(manager, `volume move -d --stop --to ${await otherHost(manager, "archive")} archive`);
  await untilRecord(manager, "volume-operation", ({ facts }) => stopOf(facts) !== undefined);
}

/** Of the two hosts that stay, the one without the volume. */
async function otherHost(manager: Manager, volume: string): Promise<string> {
  const { Copies } = await manager.request<VolumeStatus>(`/skep/v1/volumes/${volume}`);
  return Copies.find(({ Role }) => Role === "current")?.Hostname === "host1" ? "host2" : "host1";
}
