/** Gives an engine the images of the shop, under the names that the example's files use. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { importImage, SHOP_FOLDER } from "../../deploy/demo/shop/archives.js";
import type { ImageKind } from "../../deploy/demo/shop/recipes.js";
import type { CommandLine } from "../setup/command-line.js";

/** Compose files for the shop's application with one PostgreSQL. */
export const SINGLE_DATABASE_FOLDER = fileURLToPath(new URL("single-database", import.meta.url));
const FILES = [join(SINGLE_DATABASE_FOLDER, "compose.yaml"), join(SHOP_FOLDER, "traefik.yaml")];
/** The flags that deploy the shop with a single database, Traefik and published ports. */
export const BEHIND_TRAEFIK = FILES.flatMap((file) => ["-c", file]);

const APP_FOLDER = join(SHOP_FOLDER, "app");

export async function importImages(engine: CommandLine, kinds: readonly ImageKind[]) {
  for (const kind of kinds) await importImage((args) => engine.output(args), kind);
}

/** Builds `appImage(version)` with the example's Dockerfile, which needs the image `node`. */
export async function buildApp(engine: CommandLine, version: string): Promise<void> {
  const flags = ["--network=none", `--build-arg=VERSION=${version}`, `--tag=${appImage(version)}`];
  await engine.output(["build", "--quiet", ...flags, APP_FOLDER]);
}

export function appImage(version: string): string {
  return `shop/app:${version}`;
}
