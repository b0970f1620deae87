/** Makes the root file systems of the shop's images, once on each machine and for each recipe. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";

import { BUNDLE } from "../../lab/built-programs.js";
import { standInLabel } from "../../lab/images/stand-ins.js";
import { run } from "../../provision/apt.mjs";
import { appletsOf, findStaticBusybox } from "../../provision/busybox.mjs";
import { cachedFolder, provideCached } from "../../provision/cache.mjs";
import {
  IMAGE_CONTENTS,
  IMAGE_NAMES,
  type ImageKind,
  PACKAGES,
  type Recipe,
  RECIPES,
} from "./recipes.js";

/** The example's folder in the sources, even when this code runs from `dist/`. */
export const SHOP_FOLDER = join(BUNDLE, "../../deploy/examples/shop");

/** Increment it when this file makes other archives from the same recipes. */
const FORMAT = 2;
/** Where the packages are in an image. */
const PREFIX = "/usr/local";
const USERS = { root: 0, postgres: 999, node: 1000 };
const WRITABLE_BY_ALL = ["tmp", "var/lib/postgresql"];

/** This id changes whenever anything changes that the archives are made from. */
const RECIPE_ID = createHash("sha256")
  .update(JSON.stringify([FORMAT, PACKAGES, RECIPES, process.version]))
  .update(readFileSync(join(SHOP_FOLDER, "app/package-lock.json")))
  .digest("hex")
  .slice(0, 12);
const CACHE_NAME = `shop-images-${RECIPE_ID}`;

/** Returns why this machine cannot have the archives, or undefined if it can. */
export function whyNoArchives(): string | undefined {
  if (existsSync(cachedFolder(CACHE_NAME)) || isInstalled("micromamba")) return undefined;
  return "micromamba is not installed, which downloads the shop's programs from conda-forge";
}

/**
 * Imports the image into an engine, unless it already has it, as in a laboratory that was kept.
 * @param docker runs the engine's command line, and returns its output
 */
export async function importImage(
  docker: (args: readonly string[]) => Promise<string>,
  kind: ImageKind,
): Promise<void> {
  const name = IMAGE_NAMES[kind];
  const label = `skep.recipe=${RECIPE_ID}`;
  if ((await docker(["images", "--quiet", `--filter=label=${label}`, name])) !== "") return;
  const settings = [
    "ENV PATH=/usr/local/bin:/bin",
    `LABEL ${label}`,
    standInLabel(name, IMAGE_CONTENTS[kind]),
    ...RECIPES[kind].settings,
  ];
  const changes = settings.flatMap((setting) => ["--change", setting]);
  await docker(["import", ...changes, join(await provideArchives(), `${kind}.tar`), name]);
}

/** @returns a folder with `KIND.tar` for each recipe */
export function provideArchives(): Promise<string> {
  return provideCached(CACHE_NAME, async (scratch) => {
    const archives = join(scratch, "archives");
    mkdirSync(archives);
    const packages = await installPrograms(scratch);
    await installNodeModules(join(scratch, "node"));
    for (const [kind, recipe] of Object.entries<Recipe>(RECIPES))
      await writeArchive(join(archives, `${kind}.tar`), join(scratch, kind), recipe, packages);
    return archives;
  });
}

/**
 * @param root is the folder in which the file system is assembled.
 * @param packages is the folder that `installPrograms` returned.
 */
export async function writeArchive(
  file: string,
  root: string,
  recipe: Recipe,
  packages: string,
): Promise<void> {
  writeSystemFiles(root, recipe);
  if (recipe.busybox === "included") await addBusybox(root);
  await addPrograms(root, recipe, packages);
  const pack = ["--create", "--owner=0", "--group=0", "--numeric-owner", "--mode=a+rX"];
  await execute(["tar", ...pack, "--file", file, "-C", root, "."]);
}

/** @returns the folder that corresponds to `PREFIX` */
export async function installPrograms(
  scratch: string,
  names: readonly string[] = PACKAGES,
): Promise<string> {
  const folder = join(realpathSync(scratch), "packages");
  await execute([
    "micromamba",
    "create",
    "--quiet",
    "--yes",
    "--root-prefix",
    join(scratch, "mamba"),
    "--prefix",
    folder,
    "--relocate-prefix",
    PREFIX,
    "--override-channels",
    "--channel",
    "conda-forge",
    ...names,
  ]);
  return folder;
}

/** Installs the dependencies of the shop's application into `root`. */
export async function installNodeModules(root: string): Promise<void> {
  for (const file of ["package.json", "package-lock.json"])
    copy(join(SHOP_FOLDER, "app", file), join(root, file));
  const certificates = `NODE_EXTRA_CA_CERTS=${process.env["SKEP_TEST_EXTRA_CA_CERTS"] ?? ""}`;
  await execute(["env", certificates, "npm", "ci", "--ignore-scripts", "--no-audit"], root);
}

function writeSystemFiles(root: string, { scripts = {} }: Recipe): void {
  for (const folder of ["etc", `${PREFIX}/bin`, ...WRITABLE_BY_ALL])
    mkdirSync(join(root, folder), { recursive: true });
  for (const folder of WRITABLE_BY_ALL) chmodSync(join(root, folder), 0o1777);
  const users = Object.entries(USERS);
  const accounts = users.map(([name, id]) => `${name}:x:${id}:${id}::/tmp:/bin/sh\n`);
  writeFileSync(join(root, "etc/passwd"), accounts.join(""));
  writeFileSync(join(root, "etc/group"), users.map(([name, id]) => `${name}:x:${id}:\n`).join(""));
  writeFileSync(join(root, "etc/nsswitch.conf"), "hosts: files dns\n");
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(root, PREFIX, "bin", name), `#!/bin/sh -e\n${script}\n`, { mode: 0o755 });
}

async function addBusybox(root: string): Promise<void> {
  const busybox = await findStaticBusybox();
  copy(busybox, join(root, "bin/busybox"));
  for (const applet of appletsOf(busybox)) symlinkSync("busybox", join(root, "bin", applet));
}

async function addPrograms(root: string, recipe: Recipe, packages: string): Promise<void> {
  const binaries = new Map<string, string>();
  // Traefik has no libraries, so `ldd` lists nothing, but it is started by the dynamic linker.
  const linker = (await librariesOf(process.execPath)).filter((path) => path.includes("/ld-"));
  for (const program of recipe.programs) {
    const path = resolve(packages, "bin", program);
    binaries.set(join(root, PREFIX, "bin", basename(path)), path);
    for (const library of [...linker, ...(await librariesOf(path))])
      binaries.set(join(root, library.replace(packages, PREFIX)), library);
  }
  for (const [target, source] of binaries) copy(source, target);
  for (const file of recipe.files ?? []) copy(join(packages, file), join(root, PREFIX, file));
  // Each run imports the archives, and much of their size is symbols.
  if (recipe.symbols !== "kept" && isInstalled("strip"))
    await execute(["strip", ...binaries.keys()]);
}

/**
 * Lists the libraries of a program. The list is empty for a static program, for which `ldd` fails.
 */
async function librariesOf(program: string): Promise<string[]> {
  const { stdout } = await run(["ldd", program]);
  return [...stdout.matchAll(/(?:^\t|=> )(\/.*) \(0x/gm)].map(([, path = ""]) => resolve(path));
}

function copy(source: string, target: string): void {
  mkdirSync(dirname(target), { recursive: true });
  cpSync(realpathSync(source), target, { recursive: true });
}

function isInstalled(program: string): boolean {
  return spawnSync(program, ["--version"]).status === 0;
}

async function execute(command: readonly [string, ...string[]], cwd = "/"): Promise<void> {
  const { status, tail } = await run(command, { cwd });
  if (status !== 0) throw new Error(`${command.join(" ")} failed: ${tail}`);
}
