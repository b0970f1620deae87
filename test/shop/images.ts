/** Gives an engine the images of the shop, under the names that the example's files use. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

import type { CommandLine } from "../setup/command-line.js";
import { provideArchives, RECIPE_ID, SHOP_FOLDER, SINGLE_DATABASE_FOLDER } from "./archives.js";
import { type ImageKind, RECIPES } from "./recipes.js";

const FILES = [join(SINGLE_DATABASE_FOLDER, "compose.yaml"), join(SHOP_FOLDER, "traefik.yaml")];
/** The flags that deploy the shop with a single database, Traefik and published ports. */
export const BEHIND_TRAEFIK = FILES.flatMap((file) => ["-c", file]);

const APP_FOLDER = join(SHOP_FOLDER, "app");
const LABEL = `skep.recipe=${RECIPE_ID}`;

/** Leaves out those that the engine of a kept laboratory has. */
export async function importImages(engine: CommandLine, kinds: readonly ImageKind[]) {
  const archives = await provideArchives();
  for (const kind of kinds) {
    const name = publicName(kind);
    const present = await engine.output(["images", "--quiet", `--filter=label=${LABEL}`, name]);
    if (present !== "") continue;
    const settings = ["ENV PATH=/usr/local/bin:/bin", `LABEL ${LABEL}`, ...RECIPES[kind].settings];
    const changes = settings.flatMap((setting) => ["--change", setting]);
    await engine.output(["import", ...changes, join(archives, `${kind}.tar`), name]);
  }
}

/** Builds `appImage(version)` with the example's Dockerfile, which needs the image `node`. */
export async function buildApp(engine: CommandLine, version: string): Promise<void> {
  const flags = ["--network=none", `--build-arg=VERSION=${version}`, `--tag=${appImage(version)}`];
  await engine.output(["build", "--quiet", ...flags, APP_FOLDER]);
}

export function appImage(version: string): string {
  return `shop/app:${version}`;
}

export function publicName(kind: ImageKind): string {
  if (kind === "node")
    return /^FROM (\S+)/.exec(readFileSync(join(APP_FOLDER, "Dockerfile"), "utf8"))![1]!;
  type ComposeFile = { services: Record<typeof kind, { image: string }> };
  const text = readFileSync(FILES[kind === "proxy" ? 1 : 0]!, "utf8");
  return (parse(text, { logLevel: "error" }) as ComposeFile).services[kind].image;
}
