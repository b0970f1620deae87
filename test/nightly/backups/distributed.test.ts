// Replicated and shared data with real restic. host1 is the manager, and host4 replaces all hosts at the end.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: patienceMs(6 * 60_000) };
const SOON = { timeout: patienceMs(90_000), interval: 500 };
const BINDFS = { name: "bindfs", packages: ["bindfs", "libfuse2", "libfuse3-3"] };
const KEY = "g_rows@replicated";
const IDLE =
  "image: skep/busybox:1, pull_policy: never, command: sleep 10000, stop_signal: SIGKILL";

/** Its members replicate nothing, so their files show which of them has dumped or loaded. */
const GROUP = `
name: g
services:
  db: { ${IDLE}, volumes: [rows:/data], x-primary: { cmd: test -e /data/primary, timeout: 30s },
    deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } } }
volumes:
  rows:
    x-backup:
      replicated: true
      keep: 1
      dump: touch /data/rows; cat /data/rows; if [ -e /data/slow ]; then touch /data/dumping; sleep 1000; fi
      load: cat >/data/rows
      check: grep host /data/rows && [ $$SKEP_VERIFICATION = 1 ] && ! [ -e /sys/class/net/eth0 -o -e /data/primary ]
`;

const site = (device: string) => `
name: s
services:
  web: { ${IDLE}, volumes: [files:/data], deploy: { replicas: 2 } }
volumes:
  files:
    driver_opts: { type: none, o: bind, device: ${device} }
    x-shared: true
    x-backup: { keep: 1, check: grep first /data/photo && touch /data/checked }
`;

describeIf("backups of distributed data", condaObstacle(RESTIC), () => {
  describeWithLab("on four hosts", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const client = new BackupClient(cluster);
    const path = (name: string) => join(cluster.lab.dir, name);
    const repository = () => [path("repository"), `--password-file=${path("password")}`];
    const files = () =>
      readdirSync(path("export")).map(
        (name) => `${name}=${readFileSync(path(`export/${name}`), "utf8")}`,
      );

    async function deploy(text: string): Promise<void> {
      using folder = new ProjectFolder({ "compose.yaml": text });
      await client.skep("deploy", "-c", folder.composeFile);
    }

    async function inMember(host: string, script: string): Promise<string> {
      const engine = cluster.engineOn(host);
      const id = await engine.output(["ps", "--quiet", "--filter=name=g_db"]);
      return await engine.output(["exec", id, "sh", "-ec", `cd /data; ${script}`]);
    }

    async function mount(host: Host): Promise<void> {
      const root = await provideDebianPackages(BINDFS);
      const libraries = `$(echo ${root}/lib/*-gnu):$(echo ${root}/usr/lib/*-gnu)`;
      const uncached = "attr_timeout=0,entry_timeout=0";
      await cluster.run(host, [
        "sh",
        "-c",
        `LD_LIBRARY_PATH=${libraries} ${root}/usr/bin/bindfs -o ${uncached} ${path("export")} ${path("share")}`,
      ]);
    }

    beforeAll(async () => {
      await client.skep("swarm", "init");
      await client.skep("swarm", "update", "--silence-limit=20s");
      const token = await client.skep("swarm", "join-token", "--quiet", "worker");
      for (const host of [...HOSTS, "host4"]) await importResticImage(cluster.engineOn(host));
      for (const host of ["host2", "host3"])
        await cluster.skepOn(host).output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      for (const name of ["repository", "export", "share"]) mkdirSync(path(name));
      writeFileSync(path("password"), "correct horse battery");
      await client.skep("backup", "setup", ...repository(), "--schedule=@yearly");
    }, 2 * LONG.timeout);

    test("a bare directory is no backup, and a node with the share takes one", LONG, async () => {
      writeFileSync(path("share/stray"), "");
      writeFileSync(path("export/photo"), "first");
      await deploy(site(path("share")));
      await expect(client.skep("backup", "run", "s_files")).rejects.toThrow("is not mounted");
      await client.skep("service", "scale", "s_web=0");
      await client.expectNoLeftovers();
      rmSync(path("share/stray"));
      await mount("host3");
      await client.skep("backup", "run", "s_files");
      expect((await client.status("s_files")).Snapshots).toMatchObject([{ Bytes: 5 }]);
    });

    test("a share is verified on a copy, restored in place, and reverted", LONG, async () => {
      await client.expectNoLeftovers();
      for (const host of ["host1", "host2"] as const) await mount(host);
      await client.skep("service", "scale", "s_web=2");
      await client.shell("s_web.1", "printf later >photo; printf new >added");
      expect(await client.skep("backup", "verify", "s_files")).toContain("has passed the check");
      await client.expectNoLeftovers();
      expect(files()).toEqual(["added=new", "photo=later"]);
      await client.skep("backup", "restore", "s_files");
      expect(files()).toEqual(["photo=first"]);
      await client.skep("backup", "run", "s_files");
      await client.skep("volume", "revert", "s_files");
      expect(files()).toEqual(["added=new", "photo=later"]);
    });

    test("a schedule does not back up a share that has lost its files", LONG, async () => {
      for (const name of ["added", "photo"]) rmSync(path(`export/${name}`));
      await client.skep(
        "service",
        "update",
        "--detach",
        "--label-add=skep.backup.s_files.schedule=@every 10s",
        "s_web",
      );
      await expect
        .poll(async () => (await client.status("s_files")).Problems.join(), SOON)
        .toContain("the share has no files");
      await client.skep("stack", "rm", "s");
    });

    test("a group is dumped and loaded in its primary, and verified apart", LONG, async () => {
      // The deployment waits for a primary.
      await Promise.all([
        deploy(GROUP),
        eventuallyPasses(() => inMember("host3", "touch primary")),
      ]);
      for (const host of HOSTS) await inMember(host, `echo ${host} >rows`);
      await client.skep("backup", "run", "g_rows");
      const rows = () => Promise.all(HOSTS.map((host) => inMember(host, "cat rows")));
      for (const host of HOSTS) await inMember(host, "echo later >rows");
      expect(await client.skep("backup", "verify", "g_rows")).toContain("has passed the check");
      expect(await rows()).toEqual(["later", "later", "later"]);
      await client.skep("backup", "restore", "g_rows");
      expect(await rows()).toEqual(["later", "later", "host3"]);
      expect(await client.skep("backup", "ls", "--format={{.Content}}", "g_rows")).toBe(
        "dump (kept)\ndump",
      );
      await client.skep("volume", "revert", "g_rows");
      expect(await rows()).toEqual(["later", "later", "later"]);
      await eventuallyPasses(async () => {
        expect(await cluster.engineOn("host3").output(["volume", "ls", "--quiet"])).not.toMatch(
          /\w{64}/,
        );
      });
    });

    test("a cancelled load can say that it has changed nothing", LONG, async () => {
      const setLoad = (load: string) =>
        client.skep(
          "service",
          "update",
          "-d",
          `--label-add=skep.backup.g_rows.load=${load}`,
          "g_db",
        );
      await setLoad("touch /data/loading; sleep 1000 || exit 86");
      await client.begin("restore", "g_rows");
      await eventuallyPasses(() => inMember("host3", "test -e loading"), SOON.timeout);
      await client.skep("backup", "cancel", "g_rows");
      const { History, Running } = await client.status(KEY);
      expect(Running).toBeUndefined();
      expect(History[0]?.Message).toBe("it was cancelled; no data was changed");
      await setLoad("cat >/data/rows");
    });

    test("another member takes over from one that is lost during its dump", LONG, async () => {
      await client.skep("backup", "run", "@cluster");
      for (const host of ["host1", "host2"]) await inMember(host, "echo standby >rows");
      await inMember("host3", "touch slow");
      await client.begin("run", "g_rows");
      await eventuallyPasses(() => inMember("host3", "test -e dumping"));
      await cluster.lab.off("host3");
      const { Message, Result } = await client.result(KEY);
      expect(`${Result}: ${Message}`).toMatch(/^completed: .*host3/);
      const list = await client.skep("backup", "ls", "--format={{.Name}} {{.State}}");
      expect(list.match(/^g_.*/gm)).toEqual([`${KEY} ok`]);
    });

    test("after the loss of all hosts, a new group gets the newest dump", LONG, async () => {
      for (const host of ["host1", "host2"]) await cluster.lab.off(host);
      cluster.manager = "host4" as Host;
      await client.skep("swarm", "restore", ...repository());
      for (const host of HOSTS)
        await eventuallyPasses(() => client.skep("node", "rm", "--force", host));
      await eventuallyPasses(() => inMember("host4", "touch primary"));
      await expect
        .poll(async () => (await client.status(KEY)).Problems.join(), SOON)
        .toContain("may have started empty");
      await client.skep("backup", "restore", "g_rows");
      expect(await inMember("host4", "cat rows")).toBe("standby");
      expect((await client.status(KEY)).Problems).toEqual([]);
    });
  });
});
