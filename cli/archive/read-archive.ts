/** Turns what `TarReader` finds in an archive into files whose contents are streams. */
import { assert } from "../../shared/errors/assert.js";
import { kindOf, type TarEntry } from "../../shared/tar/tar-header.js";
import { type ExtendedHeader, TarReader } from "../../shared/tar/tar-reader.js";

export interface ArchivedFile {
  readonly entry: TarEntry;
  /** Content that is not read before the next entry is skipped. */
  readonly content: AsyncIterable<Uint8Array>;
}

/** A header, or some of the content that follows it. */
type Part = ExtendedHeader | Uint8Array;

/** @throws InvalidArgumentError if the archive is damaged or incomplete */
export async function* readArchive(
  archive: AsyncIterable<Buffer>,
  warn: (message: string) => void,
): AsyncIterable<ArchivedFile> {
  const parts = partsOf(archive);
  for await (const part of parts) {
    if (part instanceof Uint8Array) continue;
    const kind = kindOf(part.type);
    if (kind === undefined) warn(`skipped ${part.path}: it is no file, directory or link`);
    else yield { entry: { ...part, kind }, content: takeContent(parts, part.size) };
  }
}

async function* partsOf(archive: AsyncIterable<Buffer>): AsyncGenerator<Part, undefined> {
  const parts: Part[] = [];
  const collect = (part: Part): void => void parts.push(part);
  const reader = new TarReader({ entry: collect, content: collect });
  for await (const chunk of archive) {
    reader.write(chunk);
    yield* parts.splice(0);
  }
  reader.end();
}

async function* takeContent(
  parts: AsyncIterator<Part, undefined>,
  size: number,
): AsyncIterable<Uint8Array> {
  for (let taken = 0; taken < size;) {
    const { value } = await parts.next();
    assert(value instanceof Uint8Array, "an entry has as much content as its header says");
    taken += value.length;
    yield value;
  }
}
