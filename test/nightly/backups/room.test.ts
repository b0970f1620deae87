// Skep's own work on small disks, with real restic and rsync. host1 is the manager. The services run on host2,
// where one of them writes all the time.
import { mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeAll, expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SmallDisk } from "../../e2e/small-disk.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: patienceMs(4 * 60_000) };
const ON_HOST2 = "--constraint=node.hostname==host2";
const WRITER = `while sleep 0.05; do head -c 4096 /dev/zero >>/tmp/log || echo "a write failed"; done`;
const FLOOD = "dd if=/dev/zero of=/data/flood bs=1M";
const SHORT = /node host2 has [\d.]+MiB free in \S+, and Skep leaves [\d.]+MiB to the services/;

describeIf("room for backups", condaObstacle(RESTIC), () => {
  describeWithLab("on small disks", () => {
    const cluster = useOwnLab({ hosts: 2, managers: 1, data: "ext4", dataSize: 2 });
    const client = new BackupClient(cluster);
    const path = (name: string) => join(cluster.lab.dir, name);
    const disk = new SmallDisk(cluster, "host2");

    async function failureOf(...words: string[]): Promise<string> {
      const { code, stderr } = await client.attempt(...words);
      expect(code).toBe(1);
      return stderr;
    }

    beforeAll(async () => {
      for (const host of ["host1", "host2"]) await importResticImage(cluster.engineOn(host));
      mkdirSync(path("repository"));
      writeFileSync(path("password"), "correct horse battery");
      const setUp = [path("repository"), `--password-file=${path("password")}`];
      await client.skep("backup", "setup", ...setUp, "--schedule=@yearly");
      // The file system keeps some blocks for root, whose writes would fail later.
      const flags = [ON_HOST2, "--user=65534", "--mount=source=writer,target=/tmp"];
      await cluster.serve("writer", flags, ["sh", "-c", WRITER]);
      await client.create("db", { dump: "echo rows", load: "cat >/data/rows" }, [ON_HOST2]);
    }, 2 * LONG.timeout);

    afterEach(async () => {
      await client.expectNoLeftovers();
      const size = () => client.skep("exec", "writer", "--", "wc", "-c", "/tmp/log");
      const before = await size();
      await eventuallyPasses(async () => expect(await size()).not.toBe(before));
      expect(await client.skep("service", "logs", "writer")).toBe("");
    });

    test("a dump that is larger than the free space is stored, and is loaded", LONG, async () => {
      const dump = `dd if=/dev/zero bs=1M count=200 2>/dev/null`;
      await client.setPolicy("db", { dump, load: "wc -c >/data/rows" });
      await disk.leave(100 * MIB);
      expect(await failureOf("backup", "run", "db")).toContain("no room for the verification");
      expect((await client.status("db")).Snapshots[0]).toMatchObject({ Bytes: 200 * MIB });
      expect(await failureOf("backup", "restore", "db")).toMatch(SHORT);
      await disk.leave(600 * MIB);
      await client.skep("backup", "restore", "db");
      expect(await client.shell("db", "cat rows")).toBe(String(200 * MIB));
    });

    test("a fast load is stopped, and its backup is not blamed", LONG, async () => {
      await client.setPolicy("db", { dump: "echo rows", load: FLOOD });
      await disk.leave(900 * MIB);
      const failure = await failureOf("backup", "run", "db");
      expect(failure).toContain("was stopped for lack of room");
      expect(failure).toMatch(SHORT);
      expect(JSON.stringify((await client.status("db")).Snapshots)).not.toContain("failed");
      await eventuallyPasses(async () => expect(await disk.freeBytes()).toBeGreaterThan(850 * MIB));
    });

    test("a load in a running task is ended after its input", LONG, async () => {
      const load = `cat >/dev/null; trap 'rm /data/flood; exit 86' EXIT; ${FLOOD}`;
      const policy = { replicated: "true", dump: "cat /data/rows", load: "cat >/dev/null" };
      await client.create("group", policy, [ON_HOST2]);
      await client.shell("group", "head -c 3000000 /dev/urandom >rows");
      await client.skep("backup", "run", "group");
      await client.setPolicy("group", { load });
      const failure = await failureOf("backup", "restore", "--discard-current", "group");
      expect(failure).toMatch(/the load was stopped for lack of room.*; no data was changed/);
      await eventuallyPasses(async () => expect(await disk.freeBytes()).toBeGreaterThan(850 * MIB));
    });

    test("a damaged dump loads nothing", LONG, async () => {
      await client.setPolicy("group", { load: "cat >/data/loaded" });
      const files = readdirSync(path("repository/data"), { recursive: true, encoding: "utf8" });
      const packs = files.map((name) => path(`repository/data/${name}`));
      const large = packs.filter((pack) => statSync(pack).size > MIB);
      expect(large).not.toEqual([]);
      for (const pack of large) writeFileSync(pack, "damaged", { flag: "r+" });
      const failure = await failureOf("backup", "restore", "--discard-current", "group");
      expect(failure).toMatch(/restic dump failed.*; no data was changed/);
      expect(await client.shell("group", "ls")).not.toContain("loaded");
    });

    test("a copy that would not fit is refused", LONG, async () => {
      await client.create("files", { stop: "true" }, [ON_HOST2]);
      await client.shell("files", "dd if=/dev/zero of=blob bs=1M count=250 2>/dev/null");
      const failure = await failureOf("backup", "run", "files");
      expect(failure).toContain("there is no room for the backup, which needs 250MiB");
      expect(failure).toMatch(SHORT);
    });
  });
});
