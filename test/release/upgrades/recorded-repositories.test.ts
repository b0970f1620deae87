// A new cluster restores a volume from the repository of backups that a release wrote.
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { SITE_BACKUP } from "../../compat/record/site.js";
import { releaseNames, RELEASES_FOLDER } from "../../compat/releases.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const { archive, password, text, volume } = SITE_BACKUP;

describeIf("the repository", condaObstacle(RESTIC), () => {
  for (const release of releaseNames()) {
    const path = join(RELEASES_FOLDER, release, archive);
    if (!existsSync(path)) continue;
    describeWithLab(`of ${release}`, () => {
      const cluster = useOwnLab({ hosts: 1, managers: 1 });
      const client = new BackupClient(cluster);

      test("restores its volume", async () => {
        const folder = join(cluster.dir, "repository");
        execFileSync("tar", ["-xzf", path, "-C", cluster.dir]);
        writeFileSync(`${folder}.password`, password);
        await importResticImage(cluster.engineOn("host1"));
        await client.create(volume, { keep: "3" });
        await client.skep("backup", "setup", folder, `--password-file=${folder}.password`);
        await client.skep("backup", "restore", volume);
        await client.runs(volume);
        expect(await client.shell(volume, "cat text")).toBe(text);
      });
    });
  }
});
