/** conda-forge's Caddy as an image with the name of the official one, which laboratories cannot pull. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { runProgram } from "../../deploy/lab/run-program.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { DEFAULT_ROUTER_IMAGE } from "../../shared/model/router.js";
import { provideConda } from "../setup/conda.mjs";

const VERSION = /:([\d.]+)/.exec(DEFAULT_ROUTER_IMAGE)?.[1] ?? "";
export const CADDY = { name: `caddy-${VERSION}`, packages: [`caddy=${VERSION}`] };

export async function provideCaddy(): Promise<string> {
  return join(await provideConda(CADDY), "bin", "caddy");
}

/** For `docker import`. The program has no libraries, but is started by the dynamic linker. */
async function provideRouterArchive(): Promise<string> {
  const packages = await provideConda(CADDY);
  const folder = await provideCached(`${CADDY.name}-image`, async (scratch) => {
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    const [, linker = ""] =
      /^\t\/(\S*\/ld-\S+)/m.exec(await runProgram(["ldd", process.execPath])) ?? [];
    const files = ["-C", packages, "bin/caddy", "-C", "/", linker];
    await runProgram(["tar", "--dereference", "-cf", join(kept, "caddy.tar"), ...files]);
    return kept;
  });
  return join(folder, "caddy.tar");
}

/** Leaves out an engine of a kept laboratory that has it. */
export async function importRouterImage(socket: string): Promise<void> {
  const docker = ["docker", "-H", `unix://${socket}`] as const;
  if ((await runProgram([...docker, "images", "--quiet", DEFAULT_ROUTER_IMAGE])).trim() !== "")
    return;
  await runProgram([...docker, "import", await provideRouterArchive(), DEFAULT_ROUTER_IMAGE]);
}
