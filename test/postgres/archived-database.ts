/** The recipe on three managers with a repository for backups. host4 is in no cluster, and has the storage. */
import type { BackupList, BackupStatus } from "../../shared/docker-api/backups.js";
import { importResticImage } from "../backups/restic-image.js";
import type { Host, TestCluster } from "../e2e/cluster/test-cluster.js";
import { joinAsManagers, skepOn } from "../e2e/destroy-hosts.js";
import { requestApi } from "../setup/api-client.js";
import { RunningDatabase } from "./running-database.js";

export const MEMBER_HOSTS = ["host1", "host2", "host3"] as Host[];
export const STORAGE_HOST = "host4";
export const VOLUME = "pg_db-member";

/** What a test shows must not depend on the time of day. */
const UNSCHEDULED = { "db-member": { "x-backup": { schedule: "@yearly", verify: "@yearly" } } };

/** @param repository the arguments of `skep backup setup` */
export async function startWithRepository(
  cluster: TestCluster,
  repository: readonly string[],
): Promise<RunningDatabase> {
  const { lab } = cluster;
  await Promise.all(MEMBER_HOSTS.map((host) => importResticImage(cluster.engineOn(host))));
  await skepOn(lab, "host1", "swarm", "init");
  await skepOn(lab, "host1", "swarm", "update", "--silence-limit=20s", "--election-tick=100");
  await joinAsManagers(lab, "host1", MEMBER_HOSTS.slice(1));
  await skepOn(lab, "host1", "backup", "setup", ...repository, "--schedule=@yearly");
  return await RunningDatabase.start(lab, {
    compose: { volumes: UNSCHEDULED },
    isPrebuilt: true,
    storageHost: STORAGE_HOST,
  });
}

export async function backupStatus(
  cluster: TestCluster,
  { manager }: RunningDatabase,
): Promise<BackupStatus> {
  const { Volumes } = await requestApi<BackupList>(cluster.lab.host(manager).skepSocket, {
    path: "/skep/v1/backups",
  });
  return Volumes.find(({ Name }) => Name === `${VOLUME}@replicated`)!;
}

/** In the database `app` of the restored copy. */
export function inCopy(database: RunningDatabase, sql: string): Promise<string> {
  return database.skep("exec", "pg_db-restored", "--", "psql", "-qAt", "--command", sql, "app");
}
