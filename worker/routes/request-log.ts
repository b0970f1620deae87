/** Follows the file in which Caddy logs requests, also when Caddy replaces it with a new one. */
import { constants } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";

/** The container could put a link or a pipe in the file's place. */
const READ_ONLY = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

interface OpenFile {
  readonly handle: FileHandle;
  readonly ino: number;
  readBytes: number;
}

export class RequestLog {
  readonly #path: string;
  #file: OpenFile | undefined;
  #unfinished = "";

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Returns the lines completed since the last call. If there are none, it costs one system call.
   */
  async read(): Promise<string[]> {
    const current = await stat(this.#path).catch(() => undefined);
    let text = this.#unfinished;
    if (this.#file?.ino !== current?.ino) {
      text += await this.#readRest();
      await this.close();
      const handle = await open(this.#path, READ_ONLY).catch(() => undefined);
      this.#file = handle && { handle, ino: (await handle.stat()).ino, readBytes: 0 };
    }
    if (this.#file?.readBytes !== current?.size) text += await this.#readRest();
    const lines = text.split("\n");
    this.#unfinished = lines.pop() ?? "";
    return lines;
  }

  async close(): Promise<void> {
    await this.#file?.handle.close();
    this.#file = undefined;
  }

  async #readRest(): Promise<string> {
    const file = this.#file;
    if (file === undefined) return "";
    const text = await file.handle.readFile("latin1");
    file.readBytes += text.length;
    return text;
  }
}
