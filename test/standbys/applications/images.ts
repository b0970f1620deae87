/** The images of the applications in `compose.yaml`, which laboratories cannot pull. */
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";

import { writeArchive } from "../../../deploy/demo/shop/archives.js";
import type { Recipe } from "../../../deploy/demo/shop/recipes.js";
import { BUNDLE } from "../../../deploy/lab/built-programs.js";
import { provideCached } from "../../../deploy/provision/cache.mjs";
import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { importDatabaseImage } from "../../databases/images.js";
import { importRouterImage } from "../../routes/router-image.js";
import { commandLine } from "../../setup/command-line.js";
import { nodeOfLine, provideConda } from "../../setup/conda.mjs";

/** The file in the sources, even when this code runs from `dist/`. */
export const APPLICATIONS_FILE = join(BUNDLE, "../../test/standbys/applications/compose.yaml");

/** Node.js has SQLite, and Debian has a driver for MariaDB. */
const NODE: Recipe = {
  busybox: "included",
  programs: ["node"],
  settings: ["ENV PATH=/usr/local/bin:/bin"],
};

/** Gives an engine the images of the applications, of MariaDB and of the router. */
export async function importApplicationImages(socket: string): Promise<void> {
  const engine = commandLine(["docker", "-H", `unix://${socket}`], process.env);
  const changes = NODE.settings.map((setting) => `--change=${setting}`);
  await engine.output(["import", ...changes, await provideNodeArchive(), "skep/node-sql:1"]);
  await importDatabaseImage(engine, "mariadb");
  await importRouterImage(socket);
}

async function provideNodeArchive(): Promise<string> {
  const folder = await provideCached("node-sql-image-2", async (scratch) => {
    const driver = await provideDebianPackages({
      name: "node-mysql-trixie",
      suite: "trixie",
      packages: ["node-mysql"],
      dependencies: "included",
    });
    const root = join(scratch, "root");
    const modules = join(driver, "usr/share/nodejs");
    cpSync(modules, join(root, "node_modules"), { recursive: true, verbatimSymlinks: true });
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    await writeArchive(join(kept, "root.tar"), root, NODE, await provideConda(nodeOfLine("26")));
    return kept;
  });
  return join(folder, "root.tar");
}
