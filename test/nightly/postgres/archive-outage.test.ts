// The recipe on small disks, with its archive on an SFTP server that cannot be reached.
import { expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { RESTIC } from "../../backups/restic-image.js";
import { StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SmallDisk } from "../../e2e/small-disk.js";
import {
  backupStatus,
  inCopy,
  MEMBER_HOSTS,
  startWithRepository,
  STORAGE_HOST,
  VOLUME,
} from "../../postgres/archived-database.js";
import { lostRows, silentWriters } from "../../postgres/trial/judge.js";
import { startWriters } from "../../postgres/trial/writers.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

/** A database with any writes closes a segment of 16 MiB every 30 seconds, so an hour has 1,920 MiB. */
const SEGMENTS_OF_AN_HOUR = 120;
const SEGMENTS_PER_CHECKPOINT = 10;
const FREE_BYTES = 1_200 * MIB;
const PATIENCE_MS = patienceMs(300_000);

describeIf("an archive that cannot be reached", condaObstacle(RESTIC), () => {
  describeWithLab("on small disks", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0, data: "ext4", dataSize: 3 });

    test(
      "is a problem, fails no write, and continues after a gap",
      { timeout: 2 * SET_UP_TIMEOUT_MS },
      async () => {
        await using storage = new StorageHost(cluster.lab, STORAGE_HOST);
        const repository = await storage.startSftp();
        const database = await startWithRepository(cluster, repository);
        const archive = repository.with(0, `${repository[0]!}-archive`);
        await database.skep("backup", "archive", VOLUME, ...archive);
        await database.whole();
        await using writers = await startWriters(cluster.lab.dir, database);
        const writersGoOn = (sinceMs = Date.now()) =>
          eventuallyPasses(
            async () => expect(silentWriters(writers.record(), MEMBER_HOSTS, sinceMs)).toEqual([]),
            PATIENCE_MS,
          );
        await writersGoOn();
        const disks = MEMBER_HOSTS.map((host) => new SmallDisk(cluster, host));
        for (const disk of disks) await disk.leave(FREE_BYTES);
        const { task } = await database.primary();
        const problems = () => database.skep("problem", "ls");

        await cluster.lab.cut(STORAGE_HOST);
        await eventuallyPasses(
          async () => expect(await problems()).toContain("do not reach the archive"),
          PATIENCE_MS,
        );
        for (let count = 0; count < SEGMENTS_OF_AN_HOUR; count += SEGMENTS_PER_CHECKPOINT) {
          const segment =
            "select pg_current_xact_id(); select pg_switch_wal(); select pg_sleep(0.2);";
          await database.sql(segment.repeat(SEGMENTS_PER_CHECKPOINT));
          for (const member of await database.members())
            await database.skep("exec", member.task.ID, "--", "psql", "--command=checkpoint");
          for (const disk of disks) expect(await disk.freeBytes()).toBeGreaterThan(FREE_BYTES / 4);
        }
        await writersGoOn();

        await cluster.lab.mend(STORAGE_HOST);
        await eventuallyPasses(async () => {
          const { Archive, History, Running } = await backupStatus(cluster, database);
          expect(Archive!.Spans.map(({ To }) => To === undefined)).toEqual([false, true]);
          expect(History.filter(({ Operation }) => Operation === "verify-archive")).toHaveLength(2);
          expect(Running).toBeUndefined();
          expect(await problems()).not.toContain("archive");
        }, PATIENCE_MS);
        expect((await database.primary()).task.ID).toBe(task.ID);
        expect(await database.skep("service", "logs", "--raw", "pg-writers")).toBe("");
        const record = writers.record();
        await database.skep("backup", "restore", "--beside", VOLUME);
        expect(
          lostRows(record, (await inCopy(database, "select name from trial")).split("\n")),
        ).toEqual([]);
      },
    );
  });
});
