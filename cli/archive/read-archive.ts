/** Reads the entries of a tar archive, with their contents as streams. */
import {
  BLOCK_BYTES,
  decodeHeader,
  decodeRecords,
  kindOf,
  padding,
  type RawHeader,
  type TarEntry,
  textAt,
} from "../../shared/tar/tar-header.js";
import { BadValueError } from "../errors.js";

export interface ArchivedFile {
  readonly entry: TarEntry;
  /** Skipped if it is not read before the next entry. */
  readonly content: AsyncIterable<Buffer>;
}

/** Names and records; more would fill the memory. */
const RECORDS_BYTES_MAX = 1024 * 1024;

/** @throws BadValueError the archive is damaged or incomplete */
export async function* readArchive(
  archive: AsyncIterable<Buffer>,
  warn: (message: string) => void,
): AsyncIterable<ArchivedFile> {
  const reader = new BlockReader(archive);
  let records: Readonly<Record<string, string>> = {};
  for (;;) {
    const header = decodeHeader(await reader.take(BLOCK_BYTES));
    if (header === undefined) break;
    const { size, type } = header;
    if (["g", "x", "K", "L"].includes(type)) {
      if (size > RECORDS_BYTES_MAX) throw new BadValueError("the archive is damaged");
      const content = await reader.take(size);
      await reader.take(padding(size).length);
      records = { ...records, ...recordsOf(type, content) };
      continue;
    }
    const entry = entryOf(header, records);
    records = {};
    if (entry === undefined) warn(`skipped ${header.path}: it is no file, folder or link`);
    const rest = { bytes: entry?.size ?? size };
    if (entry !== undefined) yield { entry, content: reader.stream(rest) };
    for await (const _skipped of reader.stream(rest));
    await reader.take(padding(entry?.size ?? size).length);
  }
  await reader.skipAll();
}

function recordsOf(type: string, content: Buffer): Readonly<Record<string, string>> {
  if (type === "x") return decodeRecords(content);
  if (type === "g") return {};
  const text = textAt(content, 0, content.length);
  return type === "L" ? { path: text } : { linkpath: text };
}

function entryOf(
  { type, ...header }: RawHeader,
  records: Readonly<Record<string, string>>,
): TarEntry | undefined {
  const kind = kindOf(type);
  if (kind === undefined) return undefined;
  return {
    ...header,
    kind,
    path: records["path"] ?? header.path,
    target: records["linkpath"] ?? header.target,
    size: kind === "file" ? Number(records["size"] ?? header.size) : 0,
    mtime: Number(records["mtime"] ?? header.mtime),
  };
}

/** Cuts a stream of chunks of any size. */
class BlockReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(archive: AsyncIterable<Buffer>) {
    this.#chunks = archive[Symbol.asyncIterator]();
  }

  async take(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    const wanted = { bytes };
    for await (const part of this.stream(wanted)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** @param rest counted down while the content is read */
  async *stream(rest: { bytes: number }): AsyncIterable<Buffer> {
    while (rest.bytes > 0) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next();
        if (next.done === true) throw new BadValueError("the archive is incomplete");
        this.#rest = next.value;
      }
      const part = this.#rest.subarray(0, rest.bytes);
      this.#rest = this.#rest.subarray(part.length);
      rest.bytes -= part.length;
      yield part;
    }
  }

  async skipAll(): Promise<void> {
    while ((await this.#chunks.next()).done !== true);
  }
}
