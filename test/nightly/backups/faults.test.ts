// Faults at the riskiest steps of a backup and of a restore, with real restic and a real S3 server. host1 is
// the manager, host2 has the volumes, and host3 the repository.
import { afterAll, beforeAll, expect, test } from "vitest";

import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF } from "../../e2e/cluster/test-cluster.js";
import { eventually } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: patienceMs(5 * 60_000) };
/** It ends the operations that wait for the repository. */
const timeout = `${patienceMs(30_000)}ms`;
const POLICIES = {
  stopped: { stop: "true", keep: "2", timeout },
  dumped: {
    dump: "tar -c -C /data text blob sum; sleep 0.5",
    load: "tar -x -C /data; sleep 0.5",
    timeout,
  },
};
/** Large enough that a copy takes a moment. */
const write = (text: string): string =>
  `echo ${text} > text; head -c 16000000 /dev/urandom > blob; md5sum text blob > sum`;
const READ = "md5sum -c sum >/dev/null; cat text";

const CASES = [
  ["the node's skepd is killed", "run", "stopped", "copying the volume"],
  ["the node's skepd is killed", "run", "dumped", "dumping"],
  ["the leader's skepd is killed", "restore", "dumped", "loading the dump"],
  ["both hosts lose power", "restore", "stopped", "replacing the volume"],
  ["the repository is unreachable", "run", "stopped", "uploading"],
] as const;

describeIf("faults during backups and restores", condaObstacle(MINIO), () => {
  describeWithLab("on three hosts", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 0 });
    const client = new BackupClient(cluster);
    let storage: StorageHost;
    let repository = "";
    let writes = 0;

    const restart = async (host: string): Promise<void> => {
      await cluster.lab.kill(host, "skepd");
      await cluster.lab.start(host, "skepd");
    };
    const powerCut = async (...hosts: string[]): Promise<void> => {
      await Promise.all(hosts.map((host) => cluster.lab.off(host)));
      await Promise.all(hosts.map((host) => cluster.lab.on(host)));
    };
    const FAULTS = {
      "the leader's skepd is killed": () => restart("host1"),
      "the node's skepd is killed": () => restart("host2"),
      "both hosts lose power": () => powerCut("host2", "host1"),
      "the repository is unreachable": () => cluster.lab.cut("host3"),
    };

    beforeAll(async () => {
      await client.skep("swarm", "init");
      const token = await client.skep("swarm", "join-token", "--quiet", "worker");
      await cluster.skepOn("host2").output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      await client.skep("swarm", "update", "--silence-limit=10s");
      for (const host of ["host1", "host2"]) await importResticImage(cluster.engineOn(host));
      storage = new StorageHost(cluster.lab, "host3");
      const setUp = await storage.startS3("http");
      repository = setUp[0]!;
      await client.skep("backup", "setup", ...setUp, "--schedule=@yearly");
      for (const [name, policy] of Object.entries(POLICIES)) {
        await client.create(name, policy, ["--constraint=node.hostname==host2"]);
        await client.shell(name, write("first"));
        await client.skep("backup", "run", name);
      }
    }, 3 * LONG.timeout);

    afterAll(() => storage[Symbol.asyncDispose]());

    /** Plain restic reads the newest backup. @returns its text, if it is whole and consistent */
    function newestBackup(volume: string): Promise<string> {
      const restore =
        volume === "dumped"
          ? "restic dump --no-lock --host dumped latest /dump | tar -x"
          : "restic restore --no-lock --quiet --host stopped --target . latest:/volume >/dev/null; test ! -e running";
      return storage.restic(
        repository,
        `cd "$(mktemp -d -p ${storage.folder})"; ${restore}; ${READ}; rm -r "$PWD"`,
      );
    }

    test.each(CASES)("%s in %s %s: %s", LONG, async (fault, verb, volume, step) => {
      const [before, stored] = await Promise.all([client.status(volume), newestBackup(volume)]);
      const present = `write-${++writes}`;
      await client.shell(volume, write(present));
      await client.begin(verb, volume);
      const reached = await eventually(step, async () => {
        const { Running } = await client.status(volume);
        return Running?.Step.startsWith(step) === false ? undefined : (Running?.Step ?? "its end");
      });
      expect(reached).toContain(step);
      await FAULTS[fault]();

      const { Message, Result } = await client.result(volume);
      console.log(`${Result}: ${Message}`);
      await client.runs(volume);
      if ((await cluster.lab.linkStates()).get("host3") === "cut") await cluster.lab.mend("host3");
      const isRestored = verb === "restore" && Message.includes("is restored");
      expect(await client.shell(volume, READ)).toBe(isRestored ? stored : present);

      const [after, newest] = await Promise.all([client.status(volume), newestBackup(volume)]);
      if (verb === "run" && Result === "completed") expect(newest).toBe(present);
      else expect([stored, ...(verb === "run" ? [present] : [])]).toContain(newest);
      // The time of a backup is rounded down to seconds.
      const countsAsGood =
        Date.parse(after.LastGoodAt!) + 1_000 > Date.parse(after.History[0]!.StartedAt);
      if (countsAsGood) expect(newest).toBe(present);
      expect(after.LastGoodAt! >= before.LastGoodAt!).toBe(true);

      const kept = await client.keptCopies(volume);
      expect(kept).toHaveLength(isRestored ? 1 : 0);
      for (const name of kept) await client.skep("volume", "rm", name);
      await client.expectNoLeftovers();
    });

    test("the repository is intact afterwards", LONG, async () => {
      expect(await storage.restic(repository, "restic check --no-lock --read-data")).toContain(
        "no errors were found",
      );
    });
  });
});
