/** Writes manifests to the cluster's registry. */
import { createHash } from "node:crypto";
import { Readable } from "node:stream";

import { fromJson } from "../../shared/docker-api/json-text.js";
import type { Blob } from "../../shared/model/stored-image.js";
import type { Client } from "../daemon/client.js";

export interface Descriptor extends Blob {
  readonly mediaType: string;
}

/** @param name `repository:tag` @returns its digest */
export async function putManifest(
  client: Client,
  name: string,
  manifest: { readonly mediaType: string } & Readonly<Record<string, unknown>>,
): Promise<string> {
  const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, ...manifest }));
  const [repository = "", reference = ""] = name.split(":");
  await client.repeatAfterLoss(() =>
    client.request("PUT /v2/*name/manifests/*reference", {
      name: repository,
      reference,
      upload: { content: Readable.from([bytes]), type: manifest.mediaType },
    }),
  );
  return `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
}

/**
 * Joins the images of several platforms under one name.
 * @param digests by platform, such as `linux/arm/v7`
 * @returns the digest of the index
 */
export async function putIndex(
  client: Client,
  name: string,
  digests: ReadonlyMap<string, string>,
  annotations?: Readonly<Record<string, string>>,
): Promise<string> {
  const [repository = ""] = name.split(":");
  const manifests = [];
  for (const [platform, digest] of digests) {
    const text = await client.requestText("GET /v2/*name/manifests/*reference", {
      name: repository,
      reference: digest,
    });
    const pushed = fromJson(text);
    const [os, architecture, variant] = platform.split("/");
    const { mediaType } = pushed;
    const own = {
      mediaType,
      digest,
      size: Buffer.byteLength(text),
      platform: { os, architecture, variant },
    };
    // The containerd image store may push an index for one platform.
    manifests.push(...(pushed.manifests ?? [own]));
  }
  const mediaType = "application/vnd.oci.image.index.v1+json";
  return await putManifest(client, name, { mediaType, manifests, annotations });
}
