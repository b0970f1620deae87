/** Follows the file in which Caddy logs requests, also when Caddy replaces it with a new one. */
import { constants } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";

/** The container could put a link or a pipe in the file's place. */
const READ_ONLY = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

export class RequestLog {
  readonly #path: string;
  #file: FileHandle | undefined;
  #unfinished = "";

  constructor(path: string) {
    this.#path = path;
  }

  /** The lines that were completed since the last call. */
  async read(): Promise<string[]> {
    const current = await stat(this.#path).catch(() => undefined);
    this.#file ??= current && (await open(this.#path, READ_ONLY).catch(() => undefined));
    if (this.#file === undefined) return [];
    const lines = `${this.#unfinished}${await this.#file.readFile("latin1")}`.split("\n");
    this.#unfinished = lines.pop() ?? "";
    if ((await this.#file.stat()).ino !== current?.ino) await this.close();
    return lines;
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }
}
