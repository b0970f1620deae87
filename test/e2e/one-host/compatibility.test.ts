// This checkout offers all that earlier releases offered, and reads all that they wrote.
import { existsSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { breakingChanges } from "../../compat/interface/breaking-changes.js";
import { currentInterface } from "../../compat/interface/current-interface.js";
import { expectSampleOpens } from "../../compat/open-sample.js";
import {
  readInterface,
  releaseNames,
  RELEASES_FOLDER,
  sampleNames,
} from "../../compat/releases.js";
import { byTier } from "../../setup/tier.js";

/** A plain and an encrypted log that end in a crash, a plain and an encrypted backup, and a migration. */
const GATE_SAMPLES = ["killed", "locked", "backup", "backup-key", "site"];

const SAMPLES = releaseNames().flatMap((release) =>
  sampleNames(join(RELEASES_FOLDER, release)).map((name) => ({ release, name })),
);

test("the interface has all that earlier releases had", async () => {
  const current = await currentInterface();
  // A new format gets its sample before it is in a release.
  const isRelease = (name: string): boolean =>
    existsSync(join(RELEASES_FOLDER, name, "interface.json"));
  for (const release of releaseNames().filter(isRelease)) {
    const released = readInterface(join(RELEASES_FOLDER, release));
    expect.soft(breakingChanges(released, current), release).toEqual([]);
  }
});

test.each(
  byTier({ gate: SAMPLES.filter(({ name }) => GATE_SAMPLES.includes(name)), release: SAMPLES }),
)("the sample $name of release $release is read", ({ release, name }) =>
  expectSampleOpens(join(RELEASES_FOLDER, release, name)),
);
