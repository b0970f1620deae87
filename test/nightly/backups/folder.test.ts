// Real restic on a folder that all hosts share.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { runProgram } from "../../../deploy/lab/run-program.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, provideRestic, RESTIC } from "../../backups/restic-image.js";
import { useCalmLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const ON_HOST2 = "--constraint=node.hostname==host2";
/** The owner and the user 1234 may read and write, and the group may not. */
const ACL =
  "0x0200000001000600ffffffff02000600d204000004000000ffffffff10000600ffffffff20000000ffffffff";
const FILL = `echo first > text; ln text link; mknod device c 1 3; truncate -s 16M hole
  chown -R 12:13 .; chmod 2750 .
  for name in user.id trusted.id; do setfattr -n $name -v 42 . text; done
  setfattr -n system.posix_acl_access -v ${ACL} text; setfattr -n system.posix_acl_default -v ${ACL} .`;
const DESCRIBE = `cat text; stat -c '%n %u:%g %A %h %t:%T' . *; stat -c '%s %b' hole; getfattr -d -m - . *`;

describeIf("backups", condaObstacle(RESTIC), () => {
  describeWithLab("in a folder", () => {
    const cluster = useCalmLab("bak-");
    const client = new BackupClient(cluster);
    const folder = join(cluster.dir, "repository");
    const engine = () => cluster.engineOn("host2");
    const locks = () => readdirSync(join(folder, "locks")).filter((name) => !name.includes("tmp"));
    const onDisk = async (volume: string, script: string): Promise<string> => {
      const path = await engine().output(["volume", "inspect", "--format={{.Mountpoint}}", volume]);
      return await runProgram(["sh", "-ec", `cd ${path}; ${script}`]);
    };

    const restic = async (...words: string[]): Promise<string> => {
      const access = [`--repo=${folder}`, `--password-file=${folder}.password`, "--no-cache"];
      return await runProgram([join(await provideRestic(), "restic"), ...access, ...words]);
    };

    beforeAll(
      async () => {
        await Promise.all(
          ["host1", "host2"].map((host) => importResticImage(cluster.engineOn(host))),
        );
        mkdirSync(folder);
        writeFileSync(`${folder}.password`, "correct horse\n");
        writeFileSync(`${folder}.other`, "battery staple\n");
        await client.create("bak-files", { stop: "true" }, [
          ON_HOST2,
          "--mount=source=bak-log,target=/log",
          "--label=skep.backup.bak-log.stop=true",
        ]);
        const flags = [`--password-file=${folder}.password`, "--schedule=@yearly"];
        await client.skep("backup", "setup", folder, ...flags);
      },
      patienceMs(10 * 60_000),
    );

    afterAll(async () => {
      await client.skep("backup", "setup", "--remove");
      rmSync(folder, { recursive: true });
    });

    test("a service's volumes are copied under one stop, and return with all attributes", async () => {
      await client.shell("bak-files", "echo first > text");
      const original = await onDisk("bak-log", `${FILL}; ${DESCRIBE}`);
      expect(await client.skep("backup", "run", "bak-files")).toMatch(
        /backup \w{8} is stored\n.* was restored/s,
      );
      const [files, log] = await Promise.all([
        client.status("bak-files"),
        client.status("bak-log"),
      ]);
      expect(log.Snapshots).toMatchObject([{ Time: files.Snapshots[0]!.Time }]);
      await client.runs("bak-files");
      await client.shell("bak-files", "echo second | tee text /log/text /log/later");

      expect(await client.skep("backup", "restore", "--yes", "bak-files")).toContain(
        "is restored on host2",
      );
      expect(await client.shell("bak-files", "cat text")).toBe("first");
      expect(await onDisk("bak-log", DESCRIBE)).toBe(original);
      const [kept = ""] = await client.keptCopies("bak-log");
      expect(await onDisk(kept, "cat later")).toContain("second");
      await client.expectNoLeftovers();
    });

    test("a load and a check see the restored copies of both volumes", async () => {
      await client.setPolicy("bak-files", {
        stop: "false",
        dump: "cat /data/text",
        load: "cat - /log/text > /data/text",
        check: "cat /data/text /log/text; false",
      });
      const failure = "the check failed with status 1: first; first; first\n";
      expect(await client.attempt("backup", "run", "bak-files")).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(failure),
      });
      await onDisk("bak-log", "echo third > text");
      expect((await client.attempt("backup", "verify", "bak-files")).stderr).toContain(failure);
    });

    test("a load waits for a server that starts late, and is not repeated once it has read", async () => {
      const server = "[ -e /data/rows ] || { sleep 5; echo >/data/rows; }; exec httpd -f -h /data";
      const policy = (load: string) => ({ dump: "cat /data/rows", load });
      const flags = [ON_HOST2, "--mount=source=bak-late,target=/data", "--update-monitor=1s"];
      const anonymous = "--mount=type=volume,target=/cache";
      await cluster.serve("bak-late", [...flags, anonymous], ["sh", "-c", server]);
      await eventuallyPasses(() => client.shell("bak-late", "test -e rows; seq 2000000 >rows"));
      const connect = "wget -qO /dev/null http://127.0.0.1/rows";
      await client.setPolicy("bak-late", policy(`${connect} && cat >/data/rows`));
      expect(await client.skep("backup", "run", "bak-late")).toContain("was restored");
      await client.shell("bak-late", "echo >rows");
      await client.skep("backup", "restore", "bak-late");
      expect(await client.shell("bak-late", "wc -l <rows")).toBe("2000000");

      await client.expectNoLeftovers();
      const volumes = () => engine().output(["volume", "ls", "--quiet"]);
      const before = await volumes();
      const once = "read -r line; echo $line >>/data/tries; cat /data/tries; false";
      await client.setPolicy("bak-late", policy(once));
      expect((await client.attempt("backup", "restore", "bak-late")).stderr).toContain(
        "loading the dump failed with status 1: 1; no data was changed\n",
      );
      await client.expectNoLeftovers();
      await eventuallyPasses(async () => expect(await volumes()).toBe(before));
    });

    test("a dump that fails before a pipe is no backup", async () => {
      await client.skep(
        "service",
        "update",
        "--detach",
        "--label-rm=skep.backup.bak-log.stop",
        "bak-files",
      );
      const dump = "(echo half; echo 'no such table' >&2; exit 3) | gzip";
      await client.setPolicy("bak-files", { stop: "false", dump, load: "cat" });
      const before = await client.status("bak-files");
      expect(await client.attempt("backup", "run", "bak-files")).toMatchObject({
        code: 1,
        stderr: "bak-files: the backup failed: the dump failed with status 3: no such table\n",
      });
      const { LastGoodAt, Snapshots } = await client.status("bak-files");
      expect({ LastGoodAt, Snapshots }).toEqual({
        LastGoodAt: before.LastGoodAt,
        Snapshots: before.Snapshots,
      });
      await client.expectNoLeftovers();
    });

    test("a cancelled dump leaves no process in the task", async () => {
      await client.setPolicy("bak-files", { dump: "trap '' TERM; sleep 4242 | gzip" });
      const processes = () => client.shell("bak-files", "ps");
      await client.begin("run", "bak-files");
      await eventuallyPasses(async () => expect(await processes()).toMatch(/sleep 4242$/m));
      await client.skep("backup", "cancel", "bak-files");
      await eventuallyPasses(async () => expect(await processes()).not.toMatch(/4242|gzip/));
      await client.expectNoLeftovers();
    });

    test("an upload leaves no lock, whether it is cancelled, killed or removed", async () => {
      await client.create("bak-large", { keep: "all" }, [ON_HOST2]);
      await client.shell("bak-large", "truncate -s 100G zeros");
      const helper = ["--quiet", "--filter=name=skep-backup-"];
      for (const interrupt of [
        () => client.skep("backup", "cancel", "bak-large"),
        async () => engine().output(["kill", await engine().output(["ps", ...helper])]),
        async () => client.skep("service", "rm", await client.skep("service", "ls", ...helper)),
      ]) {
        await client.begin("run", "bak-large");
        await eventually("a lock", () => Promise.resolve(locks()[0]));
        await interrupt();
        expect(await client.result("bak-large")).toMatchObject({ Result: "failed" });
        await client.expectNoLeftovers();
        expect(locks()).toEqual([]);
      }
    });

    test("the backups of a new, empty copy displace only each other", async () => {
      const backUp = async (): Promise<string[]> => {
        await client.skep("backup", "run", "bak-anew");
        return (await client.status("bak-anew")).Snapshots.map(({ ID }) => ID);
      };
      await client.create("bak-anew", { keep: "1" }, [ON_HOST2]);
      const [old] = await backUp();
      await client.skep("service", "rm", "bak-anew");
      await cluster.converged();
      await client.skep("volume", "rm", "bak-anew");
      await engine().output(["volume", "create", "bak-anew"]);
      await client.create("bak-anew", { keep: "1" }, [ON_HOST2]);
      const [first] = await backUp();
      expect(await backUp()).toEqual([expect.not.stringContaining(first!), old]);
    });

    test("a snapshot without its completion mark is not restored, and displaces nothing", async () => {
      await client.create("bak-cut", { keep: "2" }, [ON_HOST2]);
      const backUp = async (text: string): Promise<string> => {
        await client.shell("bak-cut", `echo ${text} > text`);
        await client.skep("backup", "run", "bak-cut");
        return (await client.status("bak-cut")).Snapshots[0]!.ID.slice(0, 8);
      };
      const good = await backUp("good");
      // This is what a host leaves that dies after restic has stored its snapshot.
      const cut = await backUp("cut");
      await restic("forget", "--unsafe-allow-remove-all", `--path=/complete-${cut}`);
      await client.skep("backup", "restore", "--yes", "bak-cut");
      expect(await client.shell("bak-cut", "cat text")).toBe("good");
      const next = await backUp("next");
      const stored = await restic("snapshots", "--host=bak-cut");
      expect(stored.match(/^[\da-f]{8}/gm)).toEqual([good, next]);
      await backUp("last");
      expect(await restic("snapshots", "--host=@complete")).not.toContain(good);
    });

    test("a rotation replaces only the key of the nodes, and backups go on", async () => {
      const keys = async (): Promise<string[]> =>
        (await restic("key", "list")).match(/[\da-f]{8}(?= +skep +nodes)/g) ?? [];
      const [former] = await keys();
      await restic("key", "add", "--user=me", `--new-password-file=${folder}.other`);
      expect(await client.skep("backup", "rotate-key")).toMatch(/1 more key .*master key/s);
      expect(await keys()).toEqual([expect.not.stringContaining(former!)]);
      expect(await client.skep("backup", "run", "bak-cut")).toContain("is stored");
    });

    test("the volume of a drained node is backed up", async () => {
      await client.skep("node", "update", "--availability=drain", "host2");
      const { stderr, stdout } = await client.attempt("backup", "run", "bak-anew");
      await client.skep("node", "update", "--availability=active", "host2");
      expect(stdout, stderr).toContain("is stored");
    });
  });
});
