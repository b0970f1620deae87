/** conda-forge's restic and ssh as an image with the name of the official one, which laboratories cannot pull. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { installPrograms, writeArchive } from "../../deploy/demo/shop/archives.js";
import { standInLabel } from "../../deploy/lab/images/stand-ins.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { DEFAULT_RESTIC_IMAGE } from "../../shared/model/backup.js";
import type { CommandLine } from "../setup/command-line.js";
import { provideConda } from "../setup/conda.mjs";

const VERSION = DEFAULT_RESTIC_IMAGE.split(":")[1]!;
export const RESTIC = { name: `restic-${VERSION}`, packages: [`restic=${VERSION}`, "openssh"] };

/** @returns the folder with restic and the programs of OpenSSH */
export async function provideRestic(): Promise<string> {
  return join(await provideConda(RESTIC), "bin");
}

export async function importResticImage(engine: CommandLine): Promise<void> {
  if ((await engine.output(["images", "--quiet", DEFAULT_RESTIC_IMAGE])) !== "") return;
  const folder = await provideCached(`${RESTIC.name}-image`, async (scratch) => {
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    const recipe = {
      busybox: "included",
      programs: ["restic", "ssh"],
      symbols: "kept",
      settings: [],
    } as const;
    const packages = await installPrograms(scratch, RESTIC.packages);
    await writeArchive(join(kept, "restic.tar"), join(scratch, "root"), recipe, packages);
    return kept;
  });
  const settings = [
    "ENV PATH=/usr/local/bin:/bin",
    'ENTRYPOINT ["restic"]',
    standInLabel(DEFAULT_RESTIC_IMAGE, "conda-forge's restic"),
  ];
  const changes = settings.flatMap((setting) => ["--change", setting]);
  await engine.output(["import", ...changes, join(folder, "restic.tar"), DEFAULT_RESTIC_IMAGE]);
}
