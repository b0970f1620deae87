// Records the interface and the data of this checkout, and opens them as a later release will. The
// recording is kept if SKEP_RECORD_RELEASE names the release (docs/data-format.md).
import { cpSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import { RESTIC } from "../../backups/restic-image.js";
import { breakingChanges } from "../../compat/interface/breaking-changes.js";
import { currentInterface } from "../../compat/interface/current-interface.js";
import { expectSampleOpens, temporaryFolder } from "../../compat/open-sample.js";
import { recordCanaries } from "../../compat/record/canaries.js";
import {
  recordAutolock,
  recordSecrets,
  recordUnseenKey,
} from "../../compat/record/encrypted-manager.js";
import { recordImages } from "../../compat/record/images.js";
import { recordSchedules } from "../../compat/record/schedules.js";
import { recordShop } from "../../compat/record/shop.js";
import { recordSingleManager } from "../../compat/record/single-manager.js";
import { recordSite } from "../../compat/record/site.js";
import { recordStandbys } from "../../compat/record/standbys.js";
import { recordThreeManagers } from "../../compat/record/three-managers.js";
import { recordUnfinished } from "../../compat/record/unfinished.js";
import {
  readDescription,
  readInterface,
  RELEASES_FOLDER,
  sampleNames,
  writeInterface,
} from "../../compat/releases.js";
import { PART_WITH_KIND } from "../../compat/stored-records.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { CADDY } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const RELEASE = process.env["SKEP_RECORD_RELEASE"];

describe("recording", { timeout: patienceMs(600_000) }, () => {
  test("interface", async () => {
    const folder = temporaryFolder();
    writeInterface(folder, await currentInterface());
    // It must not contain ids, times or other values of one run.
    expect(breakingChanges(readInterface(folder), await currentInterface())).toEqual([]);
    keep(folder);
  });

  test.each([
    ["single", recordSingleManager],
    ["three", recordThreeManagers],
    ["secrets", recordSecrets],
    ["locked", recordAutolock],
    ["unseen-key", recordUnseenKey],
    ["images", recordImages],
    ["canaries", recordCanaries],
    ["schedules", recordSchedules],
    ["unfinished", recordUnfinished],
  ])("%s", (_part, record) => recordAndOpen(record));

  describeIf("site", condaObstacle(CADDY) ?? condaObstacle(RESTIC), () => {
    describeWithLab("in a laboratory", () => {
      const cluster = useOwnLab({ hosts: 1, managers: 1 });
      test("of one host", () => recordAndOpen((folder) => recordSite(folder, cluster)));
    });
  });

  describeIf("shop", condaObstacle(RESTIC), () => {
    describeWithLab("in a laboratory", () => {
      const cluster = useOwnLab({ hosts: 3, managers: 1 });
      test("of three hosts", () => recordAndOpen((folder) => recordShop(folder, cluster)));
    });
  });

  describe("standbys", () => {
    describeWithLab("in a laboratory", () => {
      const cluster = useOwnLab({ hosts: 2, managers: 1 });
      test("of two hosts", () => recordAndOpen((folder) => recordStandbys(folder, cluster)));
    });
  });
});

async function recordAndOpen(record: (folder: string) => Promise<void>): Promise<void> {
  const folder = temporaryFolder();
  await record(folder);
  const names = sampleNames(folder);
  expect(names).not.toEqual([]);
  for (const name of names) {
    const { records = [] } = readDescription(join(folder, name));
    const kinds = records.map(({ kind }) => kind);
    for (const [kind, part] of Object.entries(PART_WITH_KIND))
      if (part === name) expect(kinds).toContain(kind);
    await expectSampleOpens(join(folder, name));
  }
  keep(folder);
}

/** The files of a release are never replaced. */
function keep(folder: string): void {
  if (RELEASE === undefined) return;
  const options = { recursive: true, force: false, errorOnExist: true };
  cpSync(folder, join(RELEASES_FOLDER, RELEASE), options);
}
