/** Pushes an image from the archive of `docker save`, for an engine that does not reach this process. */
import { createHash } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";

import type { EngineProgress, ImageDescriptor } from "../../shared/docker-api/engine-bodies.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Blob } from "../../shared/model/stored-image.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";
import { storedLayers } from "./former-image.js";
import { putManifest, splitName } from "./manifests.js";
import { inspectImage } from "./programs.js";
import { required, saveImage } from "./saved-image.js";

const OCI = "application/vnd.oci.image";
/**
 * The compressions of layers, by their first two bytes. The containerd image store keeps layers
 * compressed as it has received them.
 */
const COMPRESSIONS: Readonly<Record<string, string>> = { "1f8b": "gzip", "28b5": "zstd" };

export interface ArchivePush {
  readonly image: string;
  readonly name: string;
  /** Other images of the cluster that may have some of its layers. */
  readonly relatives?: readonly string[];
}

/** Yields the progress that an engine would report. @throws ClusterError */
export async function* pushArchive(
  context: CommandContext,
  { image, name, relatives = [] }: ArchivePush,
): AsyncIterable<EngineProgress> {
  const { client } = context;
  const { repository } = splitName(name);
  const folder = await mkdtemp(join(tmpdir(), "skep-image-"));
  try {
    const { diffIds = [], id = image } = (await inspectImage(context, image)) ?? {};
    const stored = await storedLayers(client, diffIds, [name, ...relatives]);
    const reused = diffIds.map((diffId) => asOci(stored.get(diffId)));
    const unneeded = new Set<string>();
    for (const [at, layer] of reused.entries())
      if (layer) unneeded.add(layer.digest).add(diffIds[at] ?? "");
    // The image is saved by its id, because a build may give its name to another image meanwhile.
    const { config: path, layers: files } = await saveImage(context, {
      image: id,
      folder,
      unneeded,
    });
    const layers: ImageDescriptor[] = [];
    for (const [at, file] of files.entries()) {
      const known = reused[at];
      if (known) yield { id: shortId(known), status: "Layer already exists" };
      layers.push(known ?? (yield* pushLayer(client, repository, required(file))));
    }
    const config = { mediaType: `${OCI}.config.v1+json`, ...(await blobAt(path)) };
    yield* upload(client, { ...config, id: "configuration", path, repository });
    const manifest = { mediaType: `${OCI}.manifest.v1+json`, config, layers };
    yield { status: `${name}: digest: ${await putManifest(client, name, manifest)}` };
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).syscall === undefined) throw cause;
    const message = `cannot use the archive of docker save: ${(cause as Error).message}`;
    throw new FailedPreconditionError(message, { cause });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Converts Docker's media type, with which an engine pushes layers, to that of OCI.
 * @returns undefined for a compression that is not in `COMPRESSIONS`
 */
function asOci(layer: ImageDescriptor | undefined): ImageDescriptor | undefined {
  const compression = Object.values(COMPRESSIONS).find((suffix) =>
    layer?.mediaType.endsWith(suffix),
  );
  return layer && compression ? layerDescriptor(layer, compression) : undefined;
}

function layerDescriptor({ digest, size }: Blob, compression: string): ImageDescriptor {
  return { mediaType: `${OCI}.layer.v1.tar+${compression}`, digest, size };
}

async function* pushLayer(
  client: Client,
  repository: string,
  file: string,
): AsyncGenerator<EngineProgress, ImageDescriptor> {
  const { compression, path } = await compressed(file);
  const blob = await blobAt(path);
  yield* upload(client, { ...blob, id: shortId(blob), path, repository });
  return layerDescriptor(blob, compression);
}

function shortId({ digest }: Blob): string {
  return digest.slice("sha256:".length).slice(0, 12);
}

/** The same layer always gives the same bytes, so the cluster recognizes it. */
async function compressed(path: string): Promise<{ path: string; compression: string }> {
  const known = COMPRESSIONS[(await buffer(createReadStream(path, { end: 1 }))).toString("hex")];
  if (known !== undefined) return { path, compression: known };
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`));
  return { path: `${path}.gz`, compression: "gzip" };
}

async function blobAt(path: string): Promise<Blob> {
  const hash = createHash("sha256");
  const file = createReadStream(path);
  await pipeline(file, hash);
  return { digest: `sha256:${hash.digest("hex")}`, size: file.bytesRead };
}

async function* upload(
  client: Client,
  { digest, id, path, repository }: Blob & Readonly<Record<"id" | "path" | "repository", string>>,
): AsyncIterable<EngineProgress> {
  const exists = await unless(
    "missing",
    client.head("GET /v2/*name/blobs/*digest", { name: repository, digest }),
  );
  yield { id, status: exists === undefined ? "Pushing" : "Layer already exists" };
  if (exists !== undefined) return;
  const body = { content: createReadStream(path), type: "application/octet-stream" };
  await client.request("POST /v2/*name/blobs/uploads/", {
    name: repository,
    query: { digest },
    upload: body,
  });
  yield { id, status: "Pushed" };
}
