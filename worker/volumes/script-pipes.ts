/** Connects a script to another host through two named pipes, so that the engine need not pass on each byte. */
import { execFile } from "node:child_process";
import { constants, openSync } from "node:fs";
import { chmod, mkdir, mkdtemp, rm } from "node:fs/promises";
import { Socket } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { promisify } from "node:util";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";

const { O_NONBLOCK, O_RDONLY, O_RDWR } = constants;

export interface Pipes {
  /** It has the pipes `in` and `out`. */
  readonly directory: string;
  readonly input: Socket;
  readonly output: Socket;
  /** Removes the directory. The pipes stay open. */
  remove(): Promise<void>;
}

/**
 * Creates the pipes in a new directory within `parent`.
 * @throws FailedPreconditionError the host refuses, for example because its disk is full
 */
export async function createPipes(parent: string): Promise<Pipes> {
  try {
    return await openNewPipes(parent);
  } catch (cause) {
    const reason = `cannot create the pipes of a transfer: ${(cause as Error).message}`;
    throw new FailedPreconditionError(reason, { cause });
  }
}

async function openNewPipes(parent: string): Promise<Pipes> {
  await mkdir(parent, { recursive: true, mode: 0o700 });
  const directory = await mkdtemp(join(parent, "pipes-"));
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  try {
    const [inPath, outPath] = [join(directory, "in"), join(directory, "out")];
    // Root of a container may be another user of the host. The parent keeps all others out.
    await chmod(directory, 0o755);
    await promisify(execFile)("mkfifo", ["-m", "666", inPath, outPath]);
    // A pipe without a reader cannot be opened only for writing.
    const input = new Socket({ fd: openSync(inPath, O_RDWR), readable: false });
    const output = new Socket({ fd: openSync(outPath, O_RDONLY | O_NONBLOCK), writable: false });
    return { directory, input, output, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** A pipe has no half-close: its reader sees the end when it is closed, after the last write. */
export function endInput({ input }: Pipes): void {
  input.write("", () => input.destroy());
}

/**
 * The pipes close with `peer`, because the script's last bytes may still be on their way when it has ended.
 * @param use gets the directory of the pipes
 */
export async function withPipes<T>(
  parent: string,
  peer: Duplex,
  use: (directory: string) => Promise<T>,
): Promise<T> {
  const pipes = await createPipes(parent);
  try {
    const { input, output } = pipes;
    const close = (): void => {
      for (const stream of [input, output, peer]) stream.destroy();
    };
    for (const stream of [input, output, peer]) stream.on("error", close);
    output.pipe(peer).pipe(input, { end: false });
    if (peer.readableEnded) endInput(pipes);
    peer.once("end", () => endInput(pipes)).once("close", close);
    if (peer.destroyed) close();
    return await use(pipes.directory);
  } finally {
    await pipes.remove();
  }
}
