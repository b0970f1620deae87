// The recipe's database takes 60 % of its disks, and gets writes from each host. A table with one row on each page
// makes it that large, and costs little WAL.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeAll, expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SmallDisk } from "../../e2e/small-disk.js";
import { type Member, RunningDatabase } from "../../postgres/running-database.js";
import { startWriters, type Writers } from "../../postgres/trial/writers.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const KEY = "pg_db-member@replicated";
const LONG = { timeout: SET_UP_TIMEOUT_MS };
const PAGE_BYTES = 8_192;
const FIGURES = /node host\d has [\d.]+MiB free in \S+, and Skep leaves 512MiB to the services/;

describeIf("a database of 60 % of its disk", condaObstacle(RESTIC), () => {
  describeWithLab("under writes", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 1, data: "ext4", dataSize: 4 });
    const client = new BackupClient(cluster);
    const disks = HOSTS.map((host) => new SmallDisk(cluster, host));
    const path = (name: string) => join(cluster.lab.dir, name);
    let database: RunningDatabase;
    let writers: Writers;
    let primary: Member;
    let standbys: Member[];
    let pages = 0;

    const psql = (statements: string) => ["psql", "-qAtc", statements, "app"];
    const inMember = ({ task }: Member, command: string[]) =>
      database.run(["exec", task.ID, "--", ...command]);

    async function failureOf(verb: "restore" | "verify"): Promise<string> {
      const { code, stderr } = await client.attempt("backup", verb, KEY);
      expect([code, stderr]).toEqual([1, expect.stringMatching(FIGURES)]);
      return stderr;
    }

    /** No host has room for a copy, so the first verification fails after each dump. */
    async function dump(): Promise<void> {
      const { code, stderr, stdout } = await client.attempt("backup", "run", KEY);
      expect(stdout).toContain("is stored");
      expect([code, stderr]).toEqual([1, expect.stringMatching(FIGURES)]);
    }

    beforeAll(async () => {
      for (const host of HOSTS) await importResticImage(cluster.engineOn(host));
      database = await RunningDatabase.start(cluster.lab, { isPrebuilt: true });
      primary = await database.primary();
      standbys = (await database.members()).filter(({ name }) => name !== primary.name);
      const totalBytes = await disks[0]!.totalBytes();
      pages = Math.ceil((0.6 * totalBytes) / PAGE_BYTES);
      await database.sql(`create table large with (fillfactor = 10, autovacuum_enabled = off)
        as select repeat('x', 400) from generate_series(1, ${pages})`);
      const size = Number(await database.sql("select pg_database_size('app')"));
      expect(size / totalBytes).toBeGreaterThan(0.6);
      mkdirSync(path("repository"));
      writeFileSync(path("password"), "correct horse battery");
      const setUp = [path("repository"), `--password-file=${path("password")}`];
      await client.skep("backup", "setup", ...setUp, "--schedule=@yearly");
      writers = await startWriters(cluster.lab.dir, database);
    }, 2 * SET_UP_TIMEOUT_MS);

    // A writer prints each failure.
    afterEach(async () => {
      await client.expectNoLeftovers();
      const before = writers.record().length;
      await expect.poll(() => writers.record().length, LONG).toBeGreaterThan(before);
      expect(await database.skep("service", "logs", "pg-writers")).toBe("");
      expect((await database.primary()).task.ID).toBe(primary.task.ID);
      const acknowledged = writers.record().length;
      const rows = Number(await database.sql("select count(*) from trial"));
      expect(rows).toBeGreaterThanOrEqual(acknowledged);
    }, SET_UP_TIMEOUT_MS);

    test("is dumped by a standby", LONG, async () => {
      await dump();
      const read = psql("select seq_tup_read from pg_stat_user_tables where relname = 'large'");
      const counts = await Promise.all([primary, ...standbys].map((one) => inMember(one, read)));
      const [onPrimary, ...onStandbys] = counts.map(({ stdout }) => Number(stdout));
      expect([onPrimary, Math.max(...onStandbys)]).toEqual([0, pages]);
    });

    test("has a verification and a restore stopped, and gets their room back", LONG, async () => {
      const before = await Promise.all(disks.map((disk) => disk.freeBytes()));
      expect(await failureOf("verify")).toContain("was stopped for lack of room");
      expect(await failureOf("restore")).toMatch(/stopped for lack of room.*; no data was changed/);
      await eventuallyPasses(async () => {
        const after = await Promise.all(disks.map((disk) => disk.freeBytes()));
        // The WAL of the load stays until it is used again.
        for (const [at, bytes] of after.entries())
          expect(bytes).toBeGreaterThan(before[at]! - 64 * MIB);
      });
      expect(await database.sql("select count(*) from large")).toBe(String(pages));
    });

    test("is dumped with less room than the dump, which is not loaded then", LONG, async () => {
      for (const disk of disks) await disk.leave(100 * MIB);
      await dump();
      expect((await client.status(KEY)).Snapshots[0]!.Bytes).toBeGreaterThan(100 * MIB);
      expect(await failureOf("verify")).toContain("there is no room for the verification");
      expect(await failureOf("restore")).toContain("there is no room for the restore");
    });

    test("has standbys that know whether they have room to take over", LONG, async () => {
      const diskOf = ({ host }: Member) => disks[HOSTS.findIndex((name) => name === host)]!;
      const hasRoom = async (member: Member) =>
        (await inMember(member, ["db-hand-over", "has-room"])).code === 0;
      await diskOf(standbys[0]!).leave(100 * MIB);
      await diskOf(standbys[1]!).leave(200 * MIB);
      expect(await Promise.all(standbys.map(hasRoom))).toEqual([false, true]);
    });

    test("has a dump wait for the replay, which a dump holds up only briefly", LONG, async () => {
      const standby = standbys[0]!;
      // Patroni would end a pause of the replay within a second.
      const signal = (name: string) => ["pkill", `-${name}`, "--full", "^postgres: db: startup"];
      expect(await inMember(standby, signal("STOP"))).toMatchObject({ code: 0 });
      await database.sql("create table late ()");
      const wait = await inMember(standby, ["timeout", "3", "db-await-replay"]);
      await inMember(standby, signal("CONT"));
      expect(wait.code).toBe(124);
      expect(await inMember(standby, ["db-await-replay"])).toMatchObject({ code: 0 });

      const reading = inMember(
        standby,
        psql("lock late in access share mode; select pg_sleep(25)"),
      );
      const locks = psql("select count(*) from pg_locks where relation = 'late'::regclass");
      await expect.poll(async () => (await inMember(standby, locks)).stdout, LONG).toBe("1\n");
      await database.sql("drop table late");
      expect((await reading).stderr).toContain("conflict with recovery");
    });
  });
});
