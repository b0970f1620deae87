/** Reads what the cluster has of earlier pushes, so that a push does no work on what has not changed. */
import { json } from "node:stream/consumers";

import type { ImageDescriptor, ImageManifest } from "../../shared/docker-api/engine-bodies.js";
import { fromJson } from "../../shared/docker-api/json-text.js";
import { digestOf } from "../../shared/images/digest.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";
import { putDocument, splitName } from "./manifests.js";
import type { LocalImage } from "./programs.js";

interface Document extends ImageManifest {
  readonly digest: string;
  readonly text: string;
}

/**
 * If the cluster already has the local image under this name, writes its manifest again. As after
 * any push, the managers then check that they have all of its content, and record who has pushed it.
 * @returns the image's digest, or undefined if the image has to be pushed
 */
export async function confirmImage(
  client: Client,
  name: string,
  image: Promise<LocalImage | undefined>,
): Promise<string | undefined> {
  const [documents, local] = await Promise.all([documentsOf(client, name), image]);
  const same = documents.find(
    ({ config, digest }) =>
      digest === local?.id || (config && config.digest === local?.configDigest),
  );
  return same && (await unless("refused", putDocument(client, name, same)));
}

/**
 * Finds the wanted layers in the cluster's images. The manager keeps them for this push.
 * @param diffIds the digests of the wanted layers without compression, by which the result is keyed
 * @param names the images that may have these layers
 */
export async function storedLayers(
  client: Client,
  diffIds: readonly string[],
  names: readonly string[],
): Promise<ReadonlyMap<string, ImageDescriptor>> {
  const found = new Map<string, ImageDescriptor>();
  const search = async (name: string): Promise<void> => {
    const { repository } = splitName(name);
    for (const { config, layers = [] } of await documentsOf(client, name)) {
      const ids = config === undefined ? [] : await diffIdsOf(client, repository, config);
      const checks = layers.map(async (layer, at) => {
        const id = ids[at] ?? "";
        const blob = { name: repository, digest: layer.digest };
        if (!diffIds.includes(id) || found.has(id)) return;
        if (await unless("missing", client.head("GET /v2/*name/blobs/*digest", blob)))
          found.set(id, layer);
      });
      await Promise.all(checks);
    }
  };
  // The first image that has a layer decides, so that the same push gives the same digest.
  for (const name of names) if (diffIds.some((id) => !found.has(id))) await search(name);
  return found;
}

async function diffIdsOf(
  client: Client,
  name: string,
  { digest }: ImageDescriptor,
): Promise<readonly string[]> {
  const blob = await unless(
    "missing",
    client.download("GET /v2/*name/blobs/*digest", { name, digest }),
  );
  // Other tools push artifacts, whose configuration may be anything.
  const parsed = blob && (await json(blob.content).catch(() => undefined));
  const ids = (parsed as { readonly rootfs?: { readonly diff_ids?: unknown } } | undefined)?.rootfs
    ?.diff_ids;
  return Array.isArray(ids) ? ids.map(String) : [];
}

/** The manifest of that name, or the index with its manifests. Empty if the manager lacks any content. */
async function documentsOf(client: Client, name: string): Promise<Document[]> {
  const { repository, tag } = splitName(name);
  const read = async (reference: string): Promise<Document[]> => {
    const path = { name: repository, reference };
    const text = await unless(
      "missing",
      client.requestText("GET /v2/*name/manifests/*reference", path),
    );
    return text === undefined ? [] : [{ ...fromJson(text), text, digest: digestOf(text) }];
  };
  const top = await read(tag);
  const children = top.flatMap(({ manifests = [] }) => manifests.map(({ digest }) => read(digest)));
  return [...top, ...(await Promise.all(children)).flat()];
}
