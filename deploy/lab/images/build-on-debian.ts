/**
 * Builds a Dockerfile that installs Debian's packages on hosts, which reach no mirror. This machine
 * builds each text of the Dockerfile once, and the hosts get the result as their build cache.
 */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { provideCached } from "../../provision/cache.mjs";
import type { LabHost } from "../layout.js";
import { runProgram } from "../run-program.js";
import { withBuildEngine } from "./build-engine.js";
import { DEBIAN_BASE, provideDebianBase } from "./debian-base.js";
import { standInLabel } from "./stand-ins.js";

const BASE_CHANGES = [
  '--change=CMD ["bash"]',
  `--change=${standInLabel(DEBIAN_BASE, "Debian's packages")}`,
];

/**
 * Later builds of the same Dockerfile on these hosts need the classic builder, and `tag` in their `cache_from`.
 * @param context a folder whose Dockerfile begins with `DEBIAN_BASE`, and downloads before it copies files
 */
export async function buildOnDebian(
  hosts: readonly Pick<LabHost, "dockerSocket">[],
  context: string,
  tag: string,
  args: Readonly<Record<string, string>> = {},
): Promise<void> {
  const argFlags = Object.entries(args).map((entry) => `--build-arg=${entry.join("=")}`);
  const hash = createHash("sha256").update(readFileSync(join(context, "Dockerfile")));
  const cache = `build-cache-${hash.update(argFlags.join()).digest("hex").slice(0, 12)}`;
  const archive = await provideBuildCache(context, cache, argFlags);
  await Promise.all(
    hosts.map(async ({ dockerSocket: socket }) => {
      if (!(await hasImage(socket, cache))) await docker(socket, ["load", "--input", archive]);
      // An engine takes a loaded image as a cache only if it is named (CVE-2024-24557).
      const flags = ["--quiet", "--network=none", `--cache-from=${cache}`, ...argFlags];
      await docker(socket, ["build", ...flags, "--tag", tag, context]);
    }),
  );
}

/** @param name is the name of both the image and the cached folder. */
async function provideBuildCache(
  context: string,
  name: string,
  argFlags: readonly string[],
): Promise<string> {
  const folder = await provideCached(name, async (scratch) => {
    const base = await provideDebianBase();
    const kept = join(scratch, "kept");
    mkdirSync(kept);
    await withBuildEngine(async (socket) => {
      if (!(await hasImage(socket, DEBIAN_BASE)))
        await docker(socket, ["import", ...BASE_CHANGES, base, DEBIAN_BASE]);
      const flags = ["--quiet", "--force-rm", "--network=host", "--tag", name, ...argFlags];
      await docker(socket, ["build", ...flags, context]);
      // The builder finds a step by its parent, which an archive names only if it contains it.
      const steps = (await docker(socket, ["history", "--quiet", name])).trim().split("\n");
      await docker(socket, ["save", `--output=${kept}/images.tar`, name, DEBIAN_BASE, ...steps]);
    });
    return kept;
  });
  return join(folder, "images.tar");
}

async function hasImage(socket: string, name: string): Promise<boolean> {
  return (await docker(socket, ["images", "--quiet", name])) !== "";
}

function docker(socket: string, args: readonly string[]): Promise<string> {
  const env = { DOCKER_BUILDKIT: "0", DOCKER_CONTEXT: undefined };
  return runProgram(["docker", "--host", `unix://${socket}`, ...args], { env });
}
