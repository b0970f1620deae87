/** Pushes an image from the archive of `docker save`, for an engine that does not reach this process. */
import { createHash } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";

import type { EngineProgress } from "../../shared/docker-api/engine-bodies.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Blob } from "../../shared/model/stored-image.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";
import { type Descriptor, putManifest } from "./manifests.js";
import { runProgram } from "./programs.js";

const OCI = "application/vnd.oci.image";
/** By their first two bytes. The containerd image store keeps layers as it has got them. */
const COMPRESSIONS: Readonly<Record<string, string>> = { "1f8b": "gzip", "28b5": "zstd" };

/** Yields what an engine would. @throws ClusterError */
export async function* pushArchive(
  context: CommandContext,
  { image, name }: { readonly image: string; readonly name: string },
): AsyncIterable<EngineProgress> {
  const { client } = context;
  const [repository = ""] = name.split(":");
  const folder = await mkdtemp(join(tmpdir(), "skep-image-"));
  try {
    const { Config, Layers } = await save(context, image, folder);
    const layers: Descriptor[] = [];
    for (const file of Layers) {
      const { compression, path } = await compressed(join(folder, file));
      const blob = await blobAt(path);
      const id = blob.digest.slice("sha256:".length).slice(0, 12);
      layers.push({ mediaType: `${OCI}.layer.v1.tar+${compression}`, ...blob });
      yield* upload(client, { ...blob, id, path, repository });
    }
    const path = join(folder, Config);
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

interface SavedImage {
  readonly Config: string;
  readonly Layers: readonly string[];
}

async function save(context: CommandContext, image: string, folder: string): Promise<SavedImage> {
  const archive = join(folder, "archive.tar");
  const what = `reading the image ${image}`;
  await runProgram(context, ["docker", "save", "--output", archive, "--", image], { what });
  await runProgram(context, ["tar", "-xf", archive, "-C", folder], { what });
  await rm(archive);
  const [saved] = JSON.parse(await readFile(join(folder, "manifest.json"), "utf8")) as [SavedImage];
  return saved;
}

/** The same layer always gives the same bytes, so the cluster recognizes it. */
async function compressed(path: string): Promise<{ path: string; compression: string }> {
  const known = COMPRESSIONS[(await buffer(createReadStream(path, { end: 1 }))).toString("hex")];
  if (known !== undefined) return { path, compression: known };
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`));
  return { path: `${path}.gz`, compression: "gzip" };
}

async function blobAt(path: string): Promise<Blob> {
  const [hash, file] = [createHash("sha256"), createReadStream(path)];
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
