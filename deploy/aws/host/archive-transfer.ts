/** The two halves of moving a volume as an archive, which hosts of earlier releases can do too. */
import { createHash } from "node:crypto";
import { Readable } from "node:stream";

import type { Client } from "../../../cli/daemon/client.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Query } from "../../../shared/route-request.js";
import { TarReader } from "../../../shared/tar/tar-reader.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../shared/tar/volume-archive.js";

/** Creates the volume on another node, or nothing if it fails. No container may use the original. */
export async function copyVolume(
  client: Client,
  volume: ClusterVolume,
  targetId: string,
): Promise<void> {
  const original = await read(client, volume, { node: volume.NodeID, unused: true });
  const content = Readable.from(original, { objectMode: false });
  await client.request("POST /skep/v1/volumes/:id/content", {
    id: volume.Name,
    query: { node: targetId, slot: volume.Slot, restoredAt: volume.RestoredAt },
    upload: { type: VOLUME_ARCHIVE_TYPE, content },
  });
}

/**
 * Removes the volume if the other node has an equal copy.
 * @returns the size of its files
 * @throws FailedPreconditionError if the copy differs
 */
export async function removeOriginal(
  client: Client,
  volume: ClusterVolume,
  targetId: string,
): Promise<number> {
  // The original is read again, because it may have changed since it was copied.
  const [original, copy] = await Promise.all([
    read(client, volume, { node: volume.NodeID, unused: true }).then(digestOf),
    read(client, volume, { node: targetId }).then(digestOf),
  ]);
  if (original.hash !== copy.hash)
    throw new FailedPreconditionError(`the copy of volume ${volume.Name} differs: try again`);
  await client.request("DELETE /skep/v1/volumes/:id", {
    id: volume.Name,
    query: { node: volume.NodeID },
  });
  return original.contentBytes;
}

async function read(
  client: Client,
  { Name }: ClusterVolume,
  query: Query,
): Promise<AsyncIterable<Buffer>> {
  return (await client.download("GET /skep/v1/volumes/:id/content", { id: Name, query })).content;
}

interface ArchiveDigest {
  readonly hash: string;
  /** The size of all files. */
  readonly contentBytes: number;
}

/**
 * A digest of a volume's archive, to compare the volumes of two nodes. It covers names, content,
 * types, owners, permissions, links and extended attributes, but not how they are encoded, which
 * differs between releases of the engine.
 * @throws InvalidArgumentError, and what `archive` throws
 */
export async function digestOf(archive: AsyncIterable<Uint8Array>): Promise<ArchiveDigest> {
  const hash = createHash("sha256");
  let contentBytes = 0;
  const reader = new TarReader({
    entry: ({ path, type, mode, uid, gid, size, target, attributes }) => {
      const extended = Object.entries(attributes).filter(([key]) =>
        key.startsWith("SCHILY.xattr."),
      );
      hash.update(JSON.stringify([path, type, mode, uid, gid, size, target, extended.sort()]));
    },
    content: (bytes) => {
      hash.update(bytes);
      contentBytes += bytes.length;
    },
  });
  for await (const chunk of archive) reader.write(chunk);
  reader.end();
  return { hash: hash.digest("hex"), contentBytes };
}
