// Policies with real restic, on each kind of storage. host1 is the manager, and host4 has the repositories.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { callApi } from "../../setup/api-client.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: patienceMs(6 * 60_000) };
const ON_WORKERS = ["--constraint=node.role==worker"];

describeIf("policies of backups", condaObstacle(MINIO) ?? chromiumObstacle(), () => {
  describeWithLab("on four hosts", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const client = new BackupClient(cluster);
    let storage: StorageHost;
    let s3: string[];

    const failure = async (...words: string[]): Promise<string> => {
      const { code, stderr } = await client.attempt(...words);
      expect(code, stderr).toBe(1);
      return stderr;
    };
    const nodeOf = async (service: string): Promise<Host> =>
      (await client.skep(
        "service",
        "ps",
        "-f",
        "desired-state=running",
        "--format={{.Node}}",
        service,
      )) as Host;
    const backUp = async (volume: string, text: string): Promise<void> => {
      await client.shell(volume, `echo ${text} > text`);
      await client.skep("backup", "run", volume);
      await client.runs(volume);
    };

    async function restart(service: string): Promise<void> {
      for (const replicas of [0, 1]) {
        await client.skep("service", "scale", "--detach", `${service}=${replicas}`);
        await cluster.converged();
      }
    }

    beforeAll(async () => {
      await client.skep("swarm", "init");
      const token = await client.skep("swarm", "join-token", "--quiet", "worker");
      for (const host of HOSTS) {
        await importResticImage(cluster.engineOn(host));
        if (host !== "host1")
          await cluster.skepOn(host).output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      }
      await client.skep("swarm", "update", "--silence-limit=10s");
      storage = new StorageHost(cluster.lab, "host4");
      s3 = await storage.startS3("http");
      await client.create("files", { keep: "2" }, ON_WORKERS);
    }, 3 * LONG.timeout);

    afterAll(() => storage[Symbol.asyncDispose]());

    test.each([
      ["SFTP", () => storage.startSftp()],
      ["S3 with a private authority", () => storage.startS3("https")],
      ["S3", () => Promise.resolve(s3)],
    ])("%s stores and returns a volume", LONG, async (name, start) => {
      await client.skep("backup", "setup", ...(await start()), "--schedule=@yearly");
      expect((await client.status("files")).Snapshots).toEqual([]);
      await backUp("files", name);
      await client.shell("files", "rm text");
      await client.skep("backup", "restore", "files");
      expect(await client.shell("files", "cat text")).toBe(name);
    });

    test("settings that do not work leave the present ones", LONG, async () => {
      const wrong = join(storage.folder, "wrong");
      writeFileSync(
        wrong,
        "AWS_ACCESS_KEY_ID=skep\nAWS_SECRET_ACCESS_KEY=wrong\nAWS_DEFAULT_REGION=us-east-1",
      );
      expect(await failure("backup", "setup", `--env-file=${wrong}`)).toContain("signature");
      writeFileSync(wrong, "another password");
      expect(await failure("backup", "setup", `--password-file=${wrong}`)).toContain(
        "wrong password",
      );
      expect(await failure("backup", "setup", "--image=skep/busybox:1")).toContain(
        "executable file not found",
      );
      expect(await client.skep("backup", "verify", "@cluster")).toMatch(/ opens/);
    });

    test(
      "old backups are removed, and an earlier one is restored by its time on another node",
      LONG,
      async () => {
        await backUp("files", "second");
        await backUp("files", "third");
        const { Snapshots } = await client.status("files");
        expect(Snapshots).toHaveLength(2);
        expect(await storage.restic(s3[0]!, "restic snapshots --host files | tail -1")).toBe(
          "2 snapshots",
        );
        const other = (await nodeOf("files")) === "host2" ? "host3" : "host2";
        const [time] = (await client.skep("backup", "ls", "--format={{.Time}}", "files"))
          .split("\n")
          .slice(-1);
        expect(await failure("backup", "restore", "--node=host1", "files")).toContain(
          "exclude node host1",
        );
        expect(await failure("backup", "restore", "--at=2001-01-01", "files")).toContain(
          "no backup of files up to that time",
        );
        await client.skep("backup", "restore", `--at=${time}`, `--node=${other}`, "files");
        expect([await nodeOf("files"), await client.shell("files", "cat text")]).toEqual([
          other,
          "second",
        ]);

        await backUp("files", "fourth");
        expect(await storage.restic(s3[0]!, "restic dump --host files latest /volume/text")).toBe(
          "fourth",
        );
      },
    );

    test(
      "backups and verifications follow their schedules, and a failing check shows",
      LONG,
      async () => {
        const policy = {
          schedule: "@every 20s",
          verify: "@every 20s",
          check: "grep good /data/text || { echo bad rows; false; }",
        };
        await client.create("timed", policy, ON_WORKERS);
        await client.shell("timed", "echo bad > text");
        const verified = (Result: string) => async () =>
          (await client.status("timed")).History.find(
            (one) => one.Operation === "verify" && one.Result === Result,
          );
        const metrics = async () =>
          (await callApi(cluster.lab.host("host1").skepSocket, { path: "/metrics" })).text;
        expect(await eventually("a failure", verified("failed"), LONG.timeout)).toMatchObject({
          By: "schedule",
          Message: expect.stringMatching(
            /the check failed with status 1: .*(bad rows|No such file)/,
          ),
        });
        expect(await metrics()).toContain('skep_backup_verify_failed{volume="timed"} 1');
        expect(await metrics()).toMatch(/skep_backup_age_seconds\{volume="timed"\} \d/);
        await client.shell("timed", "echo good > text");
        await eventually("a success", verified("completed"), LONG.timeout);
        await client.skep("service", "rm", "timed");
        await client.expectNoLeftovers();
      },
    );

    test("a failure reaches a webhook and the dashboard", LONG, async () => {
      const [received, url] = [join(cluster.dir, "received"), `http://${ADDRESS_OF.host2}:8099/`];
      const receive = `require("http").createServer((q, r) => q.on("data", (d) => require("fs").appendFileSync("${received}", d)).on("end", () => r.end(() => process.exit()))).listen(8099, "${ADDRESS_OF.host2}")`;
      const receiving = cluster.lab.exec("host2", [process.execPath, "-e", receive]);
      await cluster
        .skepOn("host1")
        .run(["webhook", "create", "--url-stdin", "--event=backup.failed", "ops"], url);
      await client.setPolicy("files", { dump: "echo no such table >&2; false", load: "cat" });
      await failure("backup", "run", "files");
      await receiving;
      const message = "failed: the dump failed with status 1: no such table";
      expect(readFileSync(received, "utf8")).toContain(`The backup of files ${message}`);
      await client.skep("webhook", "rm", "ops");

      const dashboard = cluster.skepOn("host1").start(["dashboard", "--no-open"]);
      onTestFinished(() => dashboard.kill("SIGINT"));
      const [address] = await dashboard.waitForOutput(/http:\S+dashboard/);
      const browser = await launchChromium();
      onTestFinished(() => browser.close());
      const page = await browser.newPage({ viewport: DESKTOP });
      await page.goto(address);
      const row = page.getByRole("group", { name: "backups" }).getByRole("row", { name: /^files/ });
      expect(await row.innerText()).toMatch(new RegExp(`(seconds|minutes) ago[^]*${message}`));
      await row.scrollIntoViewIfNeeded();
      await reviewPage(page, "backups");
    });

    test("an empty dump is no backup, and a stop ends at its limit", LONG, async () => {
      await client.setPolicy("files", { dump: "true", load: "cat" });
      expect(await failure("backup", "run", "files")).toContain("the dump is empty");
      await client.setPolicy("files", { dump: "", load: "" });

      const slow = ["--stop-signal=SIGWINCH", "--stop-grace-period=6s", ...ON_WORKERS];
      await client.create("slow", { stop: "1s" }, slow);
      expect(await failure("backup", "run", "slow")).toContain(
        "copying the volume took longer than 1s",
      );
      await cluster.converged();
      expect((await client.status("slow")).Snapshots).toEqual([]);
      await client.skep("service", "rm", "slow");
    });

    test("the former content stays if the service fails on the restored one", LONG, async () => {
      await client.create("picky", { keep: "all" }, ON_WORKERS);
      await backUp("picky", "old");
      await client.shell("picky", "echo new > text");
      const check = [
        "--health-cmd=grep -q new /data/text",
        "--health-interval=1s",
        "--health-retries=1",
      ];
      await client.skep("service", "update", "--quiet", ...check, "picky");
      const message = await failure("backup", "restore", "picky");
      expect(message).toMatch(/is restored on host\d, but service picky fails/);
      expect(message).toContain("skep volume revert picky");
      await client.skep("volume", "revert", "picky");
      expect(await client.shell("picky", "cat text")).toBe("new");
      await client.skep("service", "rm", "picky");
    });

    test("a service that keeps crashing on its data is restored", LONG, async () => {
      await client.create("crashing", { keep: "1" }, ON_WORKERS);
      await backUp("crashing", "good");
      const check = [
        "--health-cmd=grep -q good /data/text",
        "--health-interval=1s",
        "--health-retries=1",
      ];
      await client.skep(
        "service",
        "update",
        "--quiet",
        "--restart-delay=10m",
        ...check,
        "crashing",
      );
      await client.shell("crashing", "echo corrupt > text");
      await eventuallyPasses(async () => {
        expect(await client.skep("service", "ps", "crashing")).toMatch(/ Ready +Ready /);
      });
      expect(await client.skep("backup", "restore", "crashing")).toMatch(/is restored on host\d$/);
      expect(await client.shell("crashing", "cat text")).toBe("good");
      await client.skep("service", "rm", "crashing");
    });

    test(
      "a service starts from its backup on another host, and the old copy never wins",
      LONG,
      async () => {
        await client.create("db", { stop: "true" }, ON_WORKERS);
        await backUp("db", "saved");
        await client.shell("db", "echo lost > text");
        const lost = await nodeOf("db");
        await cluster.lab.cut(lost);
        await eventuallyPasses(async () => {
          expect(await client.skep("service", "explain", "db")).toMatch(
            /the last backup of volume "db" is \w.* old; .*`skep backup restore db`/,
          );
        });

        await client.setPolicy("db", { recover_after: "3s" });
        await client.runs("db");
        expect(await client.result("db")).toMatchObject({ By: "recovery", Result: "completed" });
        const rescuer = await nodeOf("db");
        expect(await client.shell("db", "cat text; echo later > text")).toBe("saved");

        await cluster.lab.mend(lost);
        await cluster.converged();
        await restart("db");
        expect([await nodeOf("db"), await client.shell("db", "cat text")]).toEqual([
          rescuer,
          "later",
        ]);
        await eventuallyPasses(async () => {
          const [kept = ""] = await client.keptCopies("db");
          expect(await client.skep("volume", "backup", kept, "-")).toContain("lost\n");
        });
        await backUp("db", "latest");
        expect(await storage.restic(s3[0]!, "restic dump --host db latest /volume/text")).toBe(
          "latest",
        );
      },
    );

    test("an archive replaces the copy of a lost host, also after its return", LONG, async () => {
      await client.skep("service", "rm", "db", "files");
      await client.create("archived", {}, ON_WORKERS);
      const archive = join(cluster.dir, "archived.tar");
      await client.shell("archived", "echo saved > text");
      await client.skep("volume", "backup", "archived", archive);
      await client.shell("archived", "echo lost >> text");
      const lost = await nodeOf("archived");
      const other = lost === "host2" ? "host3" : "host2";
      await cluster.lab.off(lost);
      await eventuallyPasses(async () => {
        expect(await client.skep("service", "ps", "archived")).toMatch(/ Running +Lost /);
      });
      const replicas = ["service", "ls", "--filter=name=archived", "--format={{.Replicas}}"];
      expect(await client.skep(...replicas)).toBe("0/1");

      const restore = ["volume", "restore", `--node=${other}`, "archived", "-"];
      const restored = await cluster.skepOn("host1").run(restore, readFileSync(archive));
      expect(restored).toMatchObject({ code: 0 });
      expect(restored.stderr).toContain(`It replaces the copy on ${lost}`);
      await cluster.converged({ without: [lost] });
      await client.shell("archived", "echo later >> text");

      await cluster.lab.on(lost);
      await cluster.converged();
      await restart("archived");
      expect(await client.shell("archived", "cat text")).toBe("saved\nlater");
    });
  });
});
