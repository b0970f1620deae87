// The recipe with its archive in S3, under numbered rows. Each test goes on from the one before.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { destroyHosts, isNoData, restoreCluster } from "../../e2e/destroy-hosts.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import {
  backupStatus,
  inCopy,
  MEMBER_HOSTS,
  startWithRepository,
  STORAGE_HOST,
  VOLUME,
} from "../../postgres/archived-database.js";
import type { RunningDatabase } from "../../postgres/running-database.js";
import { lostRows, silentWriters } from "../../postgres/trial/judge.js";
import { startWriters, type Writers } from "../../postgres/trial/writers.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const GUIDE = readFileSync(new URL("../../../docs/guides/restore.md", import.meta.url), "utf8");
const COPY_BACK = /^skep exec shop_db-restored db-rows .*$/m.exec(GUIDE)![0];
const PATIENCE_MS = patienceMs(180_000);

describeIf("the archive of the database", condaObstacle(MINIO), () => {
  describeWithLab("in S3", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    let storage: StorageHost;
    let repository: string[];
    let archive: string[];
    let database: RunningDatabase;
    let writers: Writers;

    const status = () => backupStatus(cluster, database);
    const rowsIn = async (output: Promise<string>) => (await output).split("\n");
    const writersGoOn = (hosts: readonly string[] = MEMBER_HOSTS, sinceMs = Date.now()) =>
      eventuallyPasses(async () => {
        expect(silentWriters(writers.record(), hosts, sinceMs)).toEqual([]);
      }, PATIENCE_MS);
    const isIdle = () =>
      eventuallyPasses(async () => expect((await status()).Running).toBeUndefined(), PATIENCE_MS);

    beforeAll(async () => {
      storage = new StorageHost(cluster.lab, STORAGE_HOST);
      repository = await storage.startS3("https");
      archive = [`${repository[0]!}/archive`, ...repository.slice(1)];
      database = await startWithRepository(cluster, repository);
      writers = await startWriters(cluster.lab.dir, database);
      await writersGoOn();
    }, SET_UP_TIMEOUT_MS);

    afterAll(() => storage[Symbol.asyncDispose]());

    describe("under writes", { timeout: SET_UP_TIMEOUT_MS }, () => {
      test("settings that do not work restart nothing, and one command turns it on", async () => {
        const before = await database.members();
        const missing = archive.with(0, archive[0]!.replace("/backups/", "/no-such-bucket/"));
        const refused = await database.run(["backup", "archive", VOLUME, ...missing]);
        expect(refused.stderr).toContain("The specified bucket does not exist");
        expect((await database.members()).map(({ task }) => task.ID)).toEqual(
          before.map(({ task }) => task.ID),
        );

        expect(await database.skep("backup", "archive", VOLUME, ...archive)).toContain(
          "the archive was restored, and has passed the check",
        );
        expect(await database.skep("backup", "ls")).toMatch(
          /to any time from 2.* to 2.*\. Later times/,
        );
        expect((await database.deploy(["--plan"])).stdout).not.toContain("update service");
      });

      test("a dropped table returns as of the second before, across a failover", async () => {
        const { Spans } = (await status()).Archive!;
        // The primary is lost with WAL that only its standbys can still archive.
        await cluster.lab.cut(STORAGE_HOST);
        for (let segment = 0; segment < 2; segment++) {
          await writersGoOn();
          await database.sql("select pg_switch_wal()");
        }
        const { host } = await database.primary();
        const others = MEMBER_HOSTS.filter((other) => other !== host);
        database.manager = others[0]!;
        await cluster.lab.off(host);
        await cluster.lab.mend(STORAGE_HOST);
        await writersGoOn(others);
        await cluster.lab.on(host);
        await database.whole();

        const secondMs = Math.ceil(Date.now() / 1000) * 1000;
        await sleep(secondMs + 1000 - Date.now());
        await database.sql(
          "begin; drop table trial; set role app; create table trial (name text primary key); commit",
        );
        const droppedMs = Date.now();
        const typed = `${new Date(secondMs + 3_600_000).toISOString().slice(0, 19).replace("T", " ")} +01:00`;
        const restore = await database.run([
          "backup",
          "restore",
          "--beside",
          "--at",
          typed,
          VOLUME,
        ]);
        expect(restore.stderr).toContain(`${new Date(secondMs).toISOString().slice(11, 19)} UTC`);
        expect(restore.stdout + restore.stderr).toContain(
          "service pg_db-restored has the archive up to",
        );

        const record = writers.record();
        const restored = await rowsIn(inCopy(database, "select name from trial"));
        const earlier = record.filter(({ acknowledgedMs }) => acknowledgedMs < secondMs);
        const later = record.filter(({ sentMs }) => sentMs > secondMs);
        expect(lostRows(earlier, restored)).toEqual([]);
        expect(lostRows(later, restored)).toHaveLength(later.length);
        expect(later.filter(({ sentMs }) => sentMs < droppedMs)).not.toEqual([]);
        expect(silentWriters(record, MEMBER_HOSTS, droppedMs)).toEqual([]);
        expect((await status()).Archive!.Spans).toEqual([
          { From: Spans[0]!.From, Reached: expect.any(String) as string },
        ]);

        const copyBack = COPY_BACK.replaceAll("shop_", "pg_").replace("orders", "trial");
        await cluster.run(MEMBER_HOSTS[0]!, ["bash", "-o", "pipefail", "-c", copyBack]);
        const since = record.filter(({ sentMs }) => sentMs > droppedMs);
        const live = await rowsIn(database.sql("select name from trial"));
        expect(lostRows([...earlier, ...since], live)).toEqual([]);
        await database.skep("service", "rm", "pg_db-restored");
      });

      test("the database before a release replaces the live one, which is kept", async () => {
        await database.sql("set role app; create table prices as select 1 as honey");
        const migrate = {
          image: (await database.primary()).task.Spec.ContainerSpec!.Image,
          pull_policy: "never",
          restart: "no",
          secrets: ["db_password"],
          command: [
            "sh",
            "-c",
            "PGPASSWORD=$$(cat /run/secrets/db_password) psql -h db -U app -c 'update prices set honey = 2'",
          ],
        };
        const volumes = { "db-member": { "x-backup": { schedule: "@yearly", verify: "@yearly" } } };
        expect((await database.deploy([], { services: { migrate }, volumes })).code).toBe(0);
        await database.skep("backup", "restore", "--beside", "--before-release=last", VOLUME);
        expect(await inCopy(database, "table prices")).toBe("1");
        expect(await database.sql("table prices")).toBe("2");

        expect(await database.skep("backup", "replace", VOLUME)).toContain(
          "the former content is in backup",
        );
        expect(await database.sql("table prices")).toBe("1");
        await database.skep("service", "rm", "pg_db-restored");
      });

      test("a dump is restored beside it in the same way", async () => {
        const [replaced] = (await status()).Snapshots;
        await database.skep("backup", "restore", "--beside", `--id=${replaced!.ID}`, VOLUME);
        expect(await inCopy(database, "table prices")).toBe("2");
        expect(await database.sql("table prices")).toBe("1");
        await database.skep("service", "rm", "pg_db-restored");
      });

      test("new hosts continue from the repositories, with all but the last minute", async () => {
        await database.skep("backup", "run", VOLUME);
        await isIdle();
        await database.skep("backup", "run", "@cluster");
        const replacedMs = Date.now();
        // Time is the subject: nothing but the archive has the rows of this wait.
        await sleep(75_000);
        const lostMs = Date.now();
        await destroyHosts(cluster.lab, MEMBER_HOSTS, isNoData);
        database.manager = MEMBER_HOSTS[0]!;
        await restoreCluster(cluster.lab, MEMBER_HOSTS, repository);
        await database.whole();
        await writersGoOn();

        const due = writers
          .record()
          .filter(
            ({ acknowledgedMs, sentMs }) => sentMs > replacedMs && acknowledgedMs < lostMs - 60_000,
          );
        expect(due).not.toEqual([]);
        expect(lostRows(due, await rowsIn(database.sql("select name from trial")))).toEqual([]);
        await eventuallyPasses(async () => {
          const { Archive, Problems } = await status();
          expect(Archive!.Spans.map(({ To }) => To === undefined)).toEqual([false, true]);
          expect(Problems).toEqual([]);
        }, PATIENCE_MS);
        await isIdle();
        const before = new Date(replacedMs).toISOString();
        await database.skep("backup", "restore", "--beside", `--at=${before}`, VOLUME);
        expect(await inCopy(database, "table prices")).toBe("1");
      });
    });
  });
});
