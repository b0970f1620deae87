/** Builds an image with the user's own Docker. */
import { resolve } from "node:path";

import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import { type BuildRequest, isRemoteContext } from "./build-request.js";
import { askProgram, runProgram } from "./programs.js";

export type Builder = "buildx" | "classic";

/** @throws UsageError */
export async function findBuilder(context: CommandContext): Promise<Builder> {
  const [buildx, engine] = await Promise.all([
    askProgram(context, ["docker", "buildx", "version"]),
    askProgram(context, ["docker", "version", "--format", "{{.Server.Version}}"]),
  ]);
  if (engine === undefined)
    throw new UsageError(
      "building needs Docker, and `docker version` fails on this machine: start Docker, or build on a node with --build-on NODE",
    );
  return buildx === undefined || context.env["DOCKER_BUILDKIT"] === "0" ? "classic" : "buildx";
}

/** @throws FailedPreconditionError */
export async function buildLocally(
  context: CommandContext,
  build: BuildRequest,
  {
    builder,
    isQuiet,
    what,
  }: { readonly builder: Builder; readonly isQuiet: boolean; readonly what: string },
): Promise<void> {
  const each = (flag: string, values: readonly (string | undefined)[]): string[] =>
    values.flatMap((value) => (value === undefined ? [] : `--${flag}=${value}`));
  const pairs = (map: Readonly<Record<string, string>>): string[] =>
    Object.entries(map).map((entry) => entry.join("="));
  const file = isRemoteContext(build.context)
    ? build.dockerfile
    : resolve(build.context, build.dockerfile);
  const args = [
    ...(builder === "buildx" ? ["buildx", "build", "--load"] : ["build", "--force-rm"]),
    ...each("file", [build.inline === undefined ? file : "-"]),
    ...each("platform", [build.platform]),
    ...each("tag", build.tags),
    ...each("build-arg", pairs(build.args)),
    ...each("label", pairs(build.labels)),
    ...each("target", [build.target]),
    ...each("network", [build.network]),
    ...each("add-host", build.extraHosts),
    ...each("shm-size", [build.shmSize]),
    ...each("cache-from", build.cacheFrom),
    ...[build.noCache && "--no-cache", build.pull && "--pull", isQuiet && "--quiet"].filter(
      (flag) => flag !== false,
    ),
    ...build.buildKitFlags.map(({ flag }) => flag),
  ];
  const env = {
    ...context.env,
    ...build.secretVariables,
    DOCKER_BUILDKIT: builder === "buildx" ? "1" : "0",
    // An attestation has the time of the build, so the same source would give another digest.
    BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
  };
  const options = { what, isQuiet, input: build.inline };
  await runProgram({ ...context, env }, ["docker", ...args, "--", build.context], options);
}
