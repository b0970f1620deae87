/** Builds an image with the user's own Docker. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import { IGNORE_FILE, packContext, PACKED_DOCKERFILE } from "./build-context.js";
import type { BuildRequest } from "./build-request.js";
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

interface BuildOptions {
  readonly builder: Builder;
  readonly what: string;
  /** Is called for each line of the log. */
  readonly onLine: (line: string) => void;
}

/** Where Docker finds the Dockerfile and the context. `-` is the input. */
interface Sources {
  readonly file: string;
  readonly place: string;
  readonly input?: string | AsyncIterable<Buffer> | undefined;
}

/** @throws ClusterError */
export async function buildLocally(
  context: CommandContext,
  build: BuildRequest,
  options: BuildOptions,
): Promise<void> {
  const { context: place, dockerfile, files, inline } = build;
  const run = (sources: Sources): Promise<void> => runBuild(context, build, sources, options);
  const isClassic = options.builder === "classic";
  // The classic builder does not look beside the Dockerfile, and BuildKit may pass over an empty file there.
  const findsRules =
    files?.ignoreFile === resolve(place, IGNORE_FILE) || (!isClassic && files?.patterns !== "");
  if (files === undefined || (files.isAsOnDisk && findsRules)) {
    const path = files === undefined ? dockerfile : resolve(place, dockerfile);
    await run({ file: inline === undefined ? path : "-", place, input: inline });
  } else if (isClassic) {
    await run({ file: PACKED_DOCKERFILE, place: "-", input: packContext(place, files) });
  } else {
    const folder = await mkdtemp(join(tmpdir(), "skep-build-"));
    try {
      const file = join(folder, "Dockerfile");
      await writeFile(file, files.dockerfile);
      await writeFile(file + IGNORE_FILE, `${files.patterns}\n`);
      await run({ file, place });
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }
}

async function runBuild(
  context: CommandContext,
  build: BuildRequest,
  { file, input, place }: Sources,
  { builder, onLine, what }: BuildOptions,
): Promise<void> {
  const each = (flag: string, values: readonly (string | undefined)[]): string[] =>
    values.filter((value) => value !== undefined).map((value) => `--${flag}=${value}`);
  const pairs = (map: Readonly<Record<string, string>>): string[] =>
    Object.entries(map).map((entry) => entry.join("="));
  // Only the engine's own builder sees the engine's images. That builder is named like Docker's
  // context.
  const instance =
    builder === "buildx" && build.hasBases
      ? await askProgram(context, ["docker", "context", "inspect", "--format", "{{.Name}}"])
      : undefined;
  const args = [
    ...(builder === "buildx" ? ["buildx", "build", "--load"] : ["build", "--force-rm"]),
    ...each("builder", [instance]),
    ...each("file", [file]),
    ...each("platform", [build.platform]),
    ...each("tag", build.tags),
    ...each("build-arg", pairs(build.args)),
    ...each("label", pairs(build.labels)),
    ...each("target", [build.target]),
    ...each("network", [build.network]),
    ...each("add-host", build.extraHosts),
    ...each("shm-size", [build.shmSize]),
    ...each("cache-from", build.cacheFrom),
    ...[build.noCache && "--no-cache", build.pull && "--pull"].filter((flag) => flag !== false),
    ...build.buildKitFlags.map(({ flag }) => flag),
  ];
  const env = {
    ...context.env,
    ...build.secretVariables,
    DOCKER_BUILDKIT: builder === "buildx" ? "1" : await classicSetting(context),
    // An attestation has the time of the build, so the same source would give another digest.
    BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
    // The log goes to a pipe, on which the user's setting "tty" would fail.
    BUILDKIT_PROGRESS: "plain",
  };
  await runProgram({ ...context, env }, ["docker", ...args, "--", place], { what, input, onLine });
}

/**
 * Docker 23 and later use the classic builder by themselves if buildx is missing. With "0", they
 * would advise removing a variable that the user has not set.
 */
async function classicSetting(context: CommandContext): Promise<"0" | undefined> {
  if (context.env["DOCKER_BUILDKIT"] === "0") return "0";
  const version = await askProgram(context, ["docker", "--version"]);
  return Number(/^Docker version (\d+)/.exec(version ?? "")?.[1]) >= 23 ? undefined : "0";
}
