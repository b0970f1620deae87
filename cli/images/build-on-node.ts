/** Builds an image with the classic builder of a node's engine, for a machine without Docker. */
import { Readable } from "node:stream";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import { packContext, PACKED_DOCKERFILE } from "./build-context.js";
import type { BuildRequest } from "./build-request.js";

interface NodeBuildOptions {
  readonly node: string;
  readonly what: string;
  /** Is called for each line of the log. */
  readonly onLine: (line: string) => void;
}

/** @throws ClusterError */
export async function buildOnNode(
  context: CommandContext,
  build: BuildRequest,
  { node, onLine, what }: NodeBuildOptions,
): Promise<void> {
  const { files } = build;
  const isRemote = files === undefined;
  const query = {
    dockerfile: isRemote ? build.dockerfile : PACKED_DOCKERFILE,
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
  const content = Readable.from(isRemote ? [] : packContext(build.context, files), {
    objectMode: false,
  });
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
    for (const text of line.stream?.match(/[^\r\n]+/g) ?? []) onLine(text);
  }
  if (!isBuilt) throw new FailedPreconditionError(`${what} has ended before the image was built`);
}
