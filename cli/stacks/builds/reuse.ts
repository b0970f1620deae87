/**
 * Implements `build.x-reuse`, which keeps the cluster's image while its sources are unchanged. A
 * builder without the cache would produce a different image, which would replace the tasks.
 */
import { createHash } from "node:crypto";

import { STORE_HOST } from "../../../shared/model/stored-image.js";
import type { Client } from "../../daemon/client.js";
import { packContext } from "../../images/build-context.js";
import { splitName } from "../../images/manifests.js";
import { ComposeFileError } from "../core/problems.js";
import type { BuildStep } from "./build-steps.js";
import type { PlannedBuild } from "./plan-builds.js";

/** The annotation of an image's index that holds the digest of its sources. */
export const SOURCES = "internal.skep.sources";

/** `pull` and `no_cache` take precedence, because they ask for changes outside the sources. */
export function mayKeepImage({ isReusable, request }: PlannedBuild): boolean {
  return isReusable && !request.pull && !request.noCache;
}

/**
 * Hashes the sources of a build. Every checkout of a project gives the same digest.
 * @param steps the steps of one build and of its base images
 * @throws ClusterError
 */
export async function sourcesDigest(steps: readonly BuildStep[]): Promise<string> {
  const hash = createHash("sha256");
  for (const { build, request } of steps) {
    const { args, buildKitFlags, context, files, labels, platform, target } = request;
    if (files === undefined || buildKitFlags.some(({ key }) => key === "additional_contexts"))
      throw new ComposeFileError(
        `x-reuse cannot tell whether the sources of ${build.service} have changed, because they are not all in one local directory`,
      );
    hash.update(JSON.stringify({ args, labels, platform, target }));
    for await (const chunk of packContext(context, files, { isPortable: true })) hash.update(chunk);
  }
  return hash.digest("hex");
}

/** @returns the digest of the image with this name, if it has these sources and a manager has its content */
export async function reusableImage(
  client: Client,
  name: string,
  sources: string,
): Promise<string | undefined> {
  const stored = await client.request("GET /skep/v1/images");
  const image = stored.find(({ Names }) => Names.includes(`${STORE_HOST}/${name}`));
  if (image === undefined || image.Holders.length === 0) return undefined;
  const { annotations } = await client.request("GET /v2/*name/manifests/*reference", {
    name: splitName(name).repository,
    reference: image.ID,
  });
  return annotations?.[SOURCES] === sources ? image.ID : undefined;
}
