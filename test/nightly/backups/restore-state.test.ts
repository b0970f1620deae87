// `skep swarm restore` on host2 reads the backups of host1, which also has the S3 server. Each test goes on from
// the one before.
import { readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { digestOf } from "../../../shared/images/digest.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { askRegistry, pushSample, sampleImage } from "../../samples/images.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const [removed, kept] = [sampleImage(), sampleImage(5_000_000)];

describeIf("a restore of the state", condaObstacle(MINIO), () => {
  describeWithLab("from a repository", () => {
    const cluster = useOwnLab({ hosts: 2, managers: 0 });
    const client = new BackupClient(cluster);
    let storage: StorageHost;
    let repository: string;
    let files: string[];
    const restore = (...words: string[]) =>
      cluster.skepOn("host2").run(["swarm", "restore", ...files, ...words]);
    const restic = (script: string) => storage.restic(repository, script);
    const fileWith = (text: string): string => {
      writeFileSync(join(storage.folder, "other"), text);
      return join(storage.folder, "other");
    };

    beforeAll(async () => {
      storage = new StorageHost(cluster.lab, "host1");
      [repository = "", ...files] = await storage.startS3("http");
      for (const host of ["host1", "host2"] as const)
        await importResticImage(cluster.engineOn(host));
      await client.skep("swarm", "init");
      await cluster.relaxFailureDetection();
      return () => storage[Symbol.asyncDispose]();
    });

    test("the repository has the images of the backups that it keeps", async () => {
      const { skepSocket } = cluster.lab.host("host1");
      await pushSample(skepSocket, "kept:1", kept);
      await client.skep("backup", "setup", repository, ...files, "--schedule=@yearly", "--keep=1");
      await pushSample(skepSocket, "removed:1", removed);
      await client.skep("backup", "run", "@cluster");
      const archives = async () =>
        (await restic("restic snapshots --json --host @images")).match(
          /\w{64}(?=\.tar"\],"hostname)/g,
        );
      expect(await archives()).toEqual([kept, removed].map(({ digest }) => digest.slice(7)));
      await client.skep("image", "rm", "removed:1");
      await client.create("data", { keep: "1" });
      await client.skep("backup", "run", "@cluster");
      expect(await archives()).toEqual([kept.digest.slice(7)]);
      await client.skep("backup", "verify", "@cluster");
      // The state knows no backup of the volume.
      await client.shell("data", "echo newer >file");
      await client.skep("backup", "run", "data");
      // Nor does it know the present key of the nodes.
      await client.skep("backup", "rotate-key");
      await cluster.lab.stop("host1", "skepd");
    });

    test("a restore that fails says why, and leaves the host unchanged", async () => {
      const dataDir = join(dirname(cluster.lab.host("host2").skepSocket), "skep");
      const before = readdirSync(dataDir);
      const partial = join(storage.folder, "partial");
      const copy = `restic --repo ${partial} copy --from-repo ${repository} --from-password-file $RESTIC_PASSWORD_FILE`;
      await restic(`restic --repo ${partial} init; ${copy} --tag skep; ${copy} --path /index`);
      for (const [cause, ...words] of [
        ["wrong password", repository, `--password-file=${fileWith("wrong")}`],
        ["the password of that time", repository, `--passphrase-file=${fileWith("wrong")}`],
        ["finds no repository", `${repository}/other`],
        ["no backup of the state up to that time", repository, "--at=24h"],
        ["has lost the archive", partial],
      ])
        expect(await restore(...words)).toMatchObject({
          code: 1,
          stderr: expect.stringContaining(cause!),
        });
      expect(readdirSync(dataDir)).toEqual(before);
      expect(await cluster.engineOn("host2").output(["ps", "--all", "--quiet"])).toBe("");
      await restic(copy);
    });

    test("a cluster that comes from a copy has its images, and goes on with that copy", async () => {
      const copy = join(storage.folder, "partial");
      const [id = ""] = /^\w{8}/m.exec((await restore(copy, "--list")).stdout) ?? [];
      const password = `--password-file=${fileWith("\uFEFFcorrect horse battery \r\n")}`;
      const { stderr, stdout } = await restore(copy, password, `--id=${id}`);
      expect(stdout + stderr).toContain(`Restored the backup ${id} of`);
      expect(stdout).not.toContain("No manager has");
      const [, layer] = kept.blobs;
      const { skepSocket } = cluster.lab.host("host2");
      const { body } = await askRegistry(skepSocket, `GET /v2/x/blobs/${digestOf(layer)}`);
      expect(body.equals(layer)).toBe(true);

      cluster.manager = "host2";
      await client.skep("node", "rm", "--force", "host1");
      await eventuallyPasses(async () => {
        expect((await client.status("data")).Snapshots).toHaveLength(1);
      });
      expect(await cluster.get("/skep/v1/backups")).toMatchObject({ Repository: copy });
      expect(await cluster.engineOn("host2").output(["volume", "ls", "--quiet"])).toBe("");
      await client.skep("backup", "restore", "data");
      expect(await client.shell("data", "cat file")).toBe("newer");
    });
  });
});
