/** Packs and unpacks blobs of images as a streamed tar archive. Each blob has its path of the OCI Image Layout. */
import type { Blob } from "../../../../shared/model/stored-image.js";
import { BLOCK_BYTES, encodeHeader, padding } from "../../../../shared/tar/tar-header.js";
import { TarReader } from "../../../../shared/tar/tar-reader.js";

const FOLDER = "blobs/sha256/";
const END_BYTES = 2 * BLOCK_BYTES;

/** Takes the content of one blob. */
export interface BlobSink extends AsyncDisposable {
  append(content: Iterable<Buffer>): Promise<void>;
  /** @throws InvalidArgumentError the content has another digest */
  commit(digest: string): Promise<unknown>;
}

export function archiveBytes(blobs: readonly Blob[]): number {
  return blobs.reduce(
    (sum, blob) => sum + headerOf(blob).length + blob.size + padding(blob.size).length,
    END_BYTES,
  );
}

export async function* packBlobs(
  blobs: readonly Blob[],
  read: (digest: string) => AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  for (const blob of blobs) {
    yield headerOf(blob);
    yield* read(blob.digest);
    yield padding(blob.size);
  }
  yield Buffer.alloc(END_BYTES);
}

/**
 * @param open returns undefined for a blob that is not wanted
 * @throws InvalidArgumentError the archive is damaged; any error of a sink
 */
export async function unpackBlobs(
  archive: AsyncIterable<Uint8Array>,
  open: (blob: Blob) => Promise<BlobSink> | undefined,
): Promise<void> {
  const parts: (Blob | Buffer)[] = [];
  const reader = new TarReader({
    entry: ({ path, size }) => parts.push({ digest: path.replace(FOLDER, "sha256:"), size }),
    content: (bytes) => parts.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
  });
  let sink: BlobSink | undefined;
  let digest = "";
  const finish = async (): Promise<void> => {
    await using finished = sink;
    sink = undefined;
    await finished?.commit(digest);
  };
  try {
    for await (const chunk of archive) {
      reader.write(chunk);
      for (const part of parts.splice(0)) {
        if (Buffer.isBuffer(part)) {
          await sink?.append([part]);
          continue;
        }
        await finish();
        digest = part.digest;
        sink = await open(part);
      }
    }
    reader.end();
    await finish();
  } finally {
    await sink?.[Symbol.asyncDispose]();
  }
}

function headerOf({ digest, size }: Blob): Buffer {
  const fixed = { kind: "file", mode: 0o600, uid: 0, gid: 0, mtime: 0, target: "" } as const;
  return encodeHeader({ ...fixed, path: digest.replace("sha256:", FOLDER), size });
}
