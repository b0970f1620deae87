/** Builds an image with the classic builder of a node's engine, for a machine without Docker. */
import { existsSync } from "node:fs";
import { posix, resolve } from "node:path";
import { Readable } from "node:stream";

import dockerignore from "@balena/dockerignore";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { encodeHeader, padding } from "../../shared/tar/tar-header.js";
import { packFiles } from "../archive/pack-files.js";
import type { CommandContext } from "../context.js";
import { BadValueError } from "../errors.js";
import { type BuildRequest, isRemoteContext } from "./build-request.js";

/** The Dockerfile travels under this name, because it may be outside the context or inline. */
const DOCKERFILE = ".dockerfile.skep";
const IGNORE_FILE = ".dockerignore";

/** @throws ClusterError */
export async function buildOnNode(
  context: CommandContext,
  build: BuildRequest,
  {
    isQuiet,
    node,
    what,
  }: { readonly node: string; readonly isQuiet: boolean; readonly what: string },
): Promise<void> {
  const isRemote = isRemoteContext(build.context);
  const query = {
    dockerfile: isRemote ? build.dockerfile : DOCKERFILE,
    remote: isRemote ? build.context : undefined,
    t: build.tags,
    platform: build.platform,
    buildargs: JSON.stringify(build.args),
    labels: JSON.stringify(build.labels),
    target: build.target,
    networkmode: build.network,
    extrahosts: build.extraHosts,
    shmsize: build.shmSize,
    cachefrom: JSON.stringify(build.cacheFrom),
    nocache: build.noCache,
    pull: build.pull,
    forcerm: true,
  };
  const content = Readable.from(isRemote ? [] : packContext(context, build), { objectMode: false });
  const upload = { content, type: "application/x-tar" };
  const lines = await context.client.jsonLines("POST /skep/v1/nodes/:id/build", {
    id: node,
    query,
    upload,
  });
  let isBuilt = false;
  for await (const line of lines) {
    const failure = line.errorDetail?.message ?? line.error;
    if (failure !== undefined) throw new FailedPreconditionError(`${what} has failed: ${failure}`);
    isBuilt ||= line.stream?.startsWith("Successfully built") === true;
    if (!isQuiet) context.stderr.write(line.stream ?? "");
  }
  if (!isBuilt) throw new FailedPreconditionError(`${what} has ended before the image was built`);
}

/** As with `docker build`, all files belong to root. @throws BadValueError */
async function* packContext(context: CommandContext, build: BuildRequest): AsyncIterable<Buffer> {
  const dockerfile = build.inline ?? context.readText(resolve(build.context, build.dockerfile));
  const ignoreFile = resolve(build.context, IGNORE_FILE);
  const patterns = existsSync(ignoreFile) ? context.readText(ignoreFile) : "";
  // Its types describe an ES module, but it is a CommonJS one.
  const createRules = dockerignore as unknown as typeof dockerignore.default;
  const rules = createRules({ ignorecase: false }).add(patterns);
  // The engine takes both files out of the context if the second one names them.
  const hidden = [
    DOCKERFILE,
    ...(patterns === "" || rules.ignores(IGNORE_FILE) ? [IGNORE_FILE] : []),
  ];
  yield* fileOf(DOCKERFILE, dockerfile);
  yield* fileOf(IGNORE_FILE, [patterns, ...hidden].join("\n"));
  const hasExceptions = /^\s*!/m.test(patterns);
  const select = (name: string): "pack" | "skip" | "descend" => {
    const path = posix.normalize(name);
    if (path === "." || path === IGNORE_FILE) return "descend";
    if (!rules.ignores(path)) return "pack";
    return hasExceptions ? "descend" : "skip";
  };
  try {
    yield* packFiles(build.context, ".", "follow", { select, owner: { uid: 0, gid: 0 } });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).syscall === undefined) throw cause;
    throw new BadValueError(`cannot read the context: ${(cause as Error).message}`, { cause });
  }
}

function fileOf(path: string, text: string): Buffer[] {
  const bytes = Buffer.from(text);
  const entry = { uid: 0, gid: 0, mode: 0o644, mtime: 0, target: "", size: bytes.length };
  return [encodeHeader({ ...entry, kind: "file", path }), bytes, padding(bytes.length)];
}
