/** Writes manifests to the cluster's registry. */
import { Readable } from "node:stream";

import { fromJson } from "../../shared/docker-api/json-text.js";
import { digestOf } from "../../shared/images/digest.js";
import type { Client } from "../daemon/client.js";

/** @param name the image's `repository:tag` @returns the digest of the manifest */
export function putManifest(
  client: Client,
  name: string,
  manifest: { readonly mediaType: string } & Readonly<Record<string, unknown>>,
): Promise<string> {
  const text = JSON.stringify({ schemaVersion: 2, ...manifest });
  return putDocument(client, name, { mediaType: manifest.mediaType, text });
}

/** Writes a manifest or an index that is given as text, and returns its digest. */
export async function putDocument(
  client: Client,
  name: string,
  { mediaType, text }: { readonly mediaType: string; readonly text: string },
): Promise<string> {
  const { repository, tag } = splitName(name);
  await client.repeatAfterLoss(() =>
    client.request("PUT /v2/*name/manifests/*reference", {
      name: repository,
      reference: tag,
      upload: { content: Readable.from([Buffer.from(text)]), type: mediaType },
    }),
  );
  return digestOf(text);
}

/** @param name `repository:tag`, without a registry's host */
export function splitName(name: string): { readonly repository: string; readonly tag: string } {
  const [repository = "", tag = ""] = name.split(":");
  return { repository, tag };
}

/**
 * Joins the images of several platforms under one name.
 * @param digests the digest of each platform's image, by platforms such as `linux/arm/v7`
 * @returns the digest of the index
 */
export async function putIndex(
  client: Client,
  name: string,
  digests: ReadonlyMap<string, string>,
  annotations?: Readonly<Record<string, string>>,
): Promise<string> {
  const { repository } = splitName(name);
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
