/**
 * A program that reads and writes join documents elsewhere, such as in a cloud's parameter store:
 *
 * ```
 *   PROGRAM read ROLE     prints the document; nothing while there is none
 *   PROGRAM claim ID      stores ID unless one is stored, in one atomic step; prints the stored one
 *   PROGRAM write ROLE    stores the document that it reads from its input
 * ```
 */
import { execFile } from "node:child_process";

import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeRole } from "../../../shared/model/node.js";
import type { JoinSource } from "./join-source.js";

/** Command lines of clouds take some seconds, and repeat failed requests. */
const TIMEOUT_MS = 60_000;

export class ProgramSource implements JoinSource {
  readonly name: string;
  readonly #program: string;
  readonly #args: readonly string[];

  constructor([program = "", ...args]: readonly string[]) {
    this.name = program;
    this.#program = program;
    this.#args = args;
  }

  async read(role: NodeRole, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const output = await this.#run(["read", role], signal);
    return output.trim() === "" ? undefined : Buffer.from(output);
  }

  isWritable(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async claim(id: string, signal: AbortSignal): Promise<string | undefined> {
    return (await this.#run(["claim", id], signal)).trim() || undefined;
  }

  async write(role: NodeRole, document: string, signal: AbortSignal): Promise<void> {
    await this.#run(["write", role], signal, document);
  }

  /** @returns the output. @throws UnavailableError with the last line of the program's errors. */
  #run(request: readonly string[], signal: AbortSignal, input = ""): Promise<string> {
    return new Promise((resolve, reject) => {
      const args = [...this.#args, ...request];
      const options = { signal, timeout: TIMEOUT_MS };
      const child = execFile(this.#program, args, options, (cause, stdout, stderr) => {
        if (cause === null) {
          resolve(stdout);
          return;
        }
        const reason = stderr.trim().split("\n").at(-1) || cause.message.trim();
        const message = `"${this.name} ${request.join(" ")}" failed: ${reason}`;
        reject(new UnavailableError(message, { cause }));
      });
      child.stdin?.on("error", () => undefined); // it may end without reading its input
      child.stdin?.end(input);
    });
  }
}
