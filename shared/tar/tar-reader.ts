/**
 * Reads the entries of a tar archive from a stream, without keeping their content: POSIX ustar with
 * pax headers, and GNU's long names. (pax: POSIX.1-2017, `pax`, section "Extended Description")
 */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import {
  BLOCK_BYTES,
  decodeHeader,
  decodeRecords,
  padding,
  type RawHeader,
  textAt,
} from "./tar-header.js";

/** The header of an entry, with the pax records and long names before it applied. */
export interface ExtendedHeader extends RawHeader {
  /** Records of the pax header without a field here, such as extended attributes. */
  readonly attributes: Readonly<Record<string, string>>;
}

export interface TarHandler {
  entry(header: ExtendedHeader): void;
  /** A part of the content of the last entry. */
  content?(bytes: Uint8Array): void;
}

/** The limit for names and extended attributes of one entry; Linux limits the latter to 64 KiB each. */
const EXTENSION_LIMIT_BYTES = 4 * 2 ** 20;

/** Headers that describe the next entry: pax records, and GNU's long name and long link target. */
const EXTENSIONS = ["x", "L", "K"];
const GLOBAL_HEADER = "g";
/** Links, devices, folders and pipes. The engine reads no content after them, whatever size they state. */
const WITHOUT_CONTENT = ["1", "2", "3", "4", "5", "6"];

export class TarReader {
  readonly #handler: TarHandler;
  readonly #header = Buffer.alloc(BLOCK_BYTES);
  #headerBytes = 0;
  /** The unread content of the current entry. */
  #contentBytes = 0;
  #paddingBytes = 0;
  #extension: { readonly type: string; readonly parts: Uint8Array[] } | undefined;
  #fields: Record<string, string> = {};
  /** The size of all headers before the next entry. */
  #extensionBytes = 0;
  #stage: "entries" | "ended" = "entries";

  constructor(handler: TarHandler) {
    this.#handler = handler;
  }

  /**
   * @returns the number of bytes read, which stops at the first block of the archive's end
   * @throws InvalidArgumentError, or what the handler throws
   */
  write(chunk: Uint8Array): number {
    let at = 0;
    while (at < chunk.length && this.#stage === "entries") {
      const rest = chunk.subarray(at);
      if (this.#contentBytes > 0) at += this.#readContent(rest);
      else if (this.#paddingBytes > 0) at += this.#skipPadding(rest);
      else at += this.#readHeader(rest);
    }
    return at;
  }

  /** @throws InvalidArgumentError the end of the archive is missing */
  end(): void {
    if (this.#stage !== "ended") throw new InvalidArgumentError("the tar archive is incomplete");
  }

  #readContent(bytes: Uint8Array): number {
    const part = bytes.subarray(0, this.#contentBytes);
    this.#contentBytes -= part.length;
    if (this.#extension === undefined) this.#handler.content?.(part);
    else this.#extension.parts.push(Uint8Array.from(part));
    if (this.#contentBytes === 0) this.#finishExtension();
    return part.length;
  }

  #skipPadding(bytes: Uint8Array): number {
    const skipped = Math.min(bytes.length, this.#paddingBytes);
    this.#paddingBytes -= skipped;
    return skipped;
  }

  #readHeader(bytes: Uint8Array): number {
    const part = bytes.subarray(0, BLOCK_BYTES - this.#headerBytes);
    this.#header.set(part, this.#headerBytes);
    this.#headerBytes += part.length;
    if (this.#headerBytes < BLOCK_BYTES) return part.length;
    this.#headerBytes = 0;
    const header = decodeHeader(this.#header);
    if (header === undefined) this.#stage = "ended";
    else this.#startEntry(header);
    return part.length;
  }

  #startEntry(header: RawHeader): void {
    const { type } = header;
    const { size: paxSize, ...others } = this.#fields;
    const isExtension = EXTENSIONS.includes(type) || type === GLOBAL_HEADER;
    const statedSize = isExtension || paxSize === undefined ? header.size : Number(paxSize);
    const size = WITHOUT_CONTENT.includes(type) ? 0 : statedSize;
    if (!(Number.isSafeInteger(size) && size >= 0))
      throw new InvalidArgumentError("the tar archive has an entry without a valid size");
    this.#contentBytes = size;
    this.#paddingBytes = padding(size).length;
    if (isExtension) {
      this.#extensionBytes += size;
      if (this.#extensionBytes > EXTENSION_LIMIT_BYTES)
        throw new InvalidArgumentError(
          `the headers of an entry in the tar archive have ${this.#extensionBytes} bytes`,
        );
      this.#extension = size === 0 ? undefined : { type, parts: [] };
      return;
    }
    this.#fields = {};
    this.#extensionBytes = 0;
    const { path, linkpath, uid, gid, mtime, ...attributes } = others;
    this.#handler.entry({
      type,
      size,
      mode: header.mode,
      path: path ?? header.path,
      uid: Number(uid ?? header.uid),
      gid: Number(gid ?? header.gid),
      mtime: Number(mtime ?? header.mtime),
      target: linkpath ?? header.target,
      attributes,
    });
  }

  #finishExtension(): void {
    if (this.#extension === undefined) return;
    const { type, parts } = this.#extension;
    this.#extension = undefined;
    const content = Buffer.concat(parts);
    if (type === "x") this.#fields = { ...this.#fields, ...decodeRecords(content) };
    else if (type === "L") this.#fields["path"] = textAt(content, 0, content.length);
    else if (type === "K") this.#fields["linkpath"] = textAt(content, 0, content.length);
  }
}
