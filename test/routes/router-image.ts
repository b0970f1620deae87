/** conda-forge's Caddy as an image with the name of the official one, which laboratories cannot pull. */
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";

import { CADDY_VERSION, IMAGE_CONTENTS } from "../../deploy/demo/shop/recipes.js";
import { standInLabel } from "../../deploy/lab/images/stand-ins.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { DEFAULT_ROUTER_IMAGE, FORMER_ROUTER_IMAGE } from "../../shared/model/router.js";
import { provideConda } from "../setup/conda.mjs";

export const CADDY = { name: `caddy-${CADDY_VERSION}`, packages: [`caddy=${CADDY_VERSION}`] };

/** The flag of `docker import` that labels the archive's image. */
export const ROUTER_LABEL = `--change=${standInLabel(DEFAULT_ROUTER_IMAGE, process.env["SKEP_TEST_CADDY"] ?? IMAGE_CONTENTS.router)}`;

/** `SKEP_TEST_CADDY` names another program, which is then tested under the default image's name. */
export async function provideCaddy(): Promise<string> {
  return process.env["SKEP_TEST_CADDY"] ?? join(await provideConda(CADDY), "bin", "caddy");
}

/** For `docker import`. Some builds need the C library, and all are started by the dynamic linker. */
export async function provideRouterArchive(): Promise<string> {
  const program = await provideCaddy();
  const [version] = (await runProgram([program, "version"])).split(/\s/);
  const folder = await provideCached(`router-image-${version}`, async (scratch) => {
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    cpSync(program, join(scratch, "bin", "caddy"), { dereference: true });
    const linked = await runProgram(["ldd", process.execPath]);
    const libraries = linked.match(/(?<=\s\/)\S*\/(?:ld-|libc\.)\S+/g) ?? [];
    const files = ["-C", scratch, "bin/caddy", "-C", "/", ...libraries];
    await runProgram(["tar", "--dereference", "-cf", join(kept, "caddy.tar"), ...files]);
    return kept;
  });
  return join(folder, "caddy.tar");
}

/** It also gets the name that earlier releases use. An engine of a kept laboratory may have it already. */
export async function importRouterImage(socket: string): Promise<void> {
  const docker = ["docker", "-H", `unix://${socket}`] as const;
  if ((await runProgram([...docker, "images", "--quiet", DEFAULT_ROUTER_IMAGE])).trim() === "")
    await runProgram([
      ...docker,
      "import",
      ROUTER_LABEL,
      await provideRouterArchive(),
      DEFAULT_ROUTER_IMAGE,
    ]);
  await runProgram([...docker, "tag", DEFAULT_ROUTER_IMAGE, FORMER_ROUTER_IMAGE]);
}
