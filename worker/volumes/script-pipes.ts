/** Connects a script to another host through two named pipes, so that the engine need not pass on each byte. */
import { execFile } from "node:child_process";
import { constants, openSync } from "node:fs";
import { chmod, mkdir, mkdtemp, rm } from "node:fs/promises";
import { Socket } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { promisify } from "node:util";

const { O_NONBLOCK, O_RDONLY, O_RDWR } = constants;

/**
 * The pipes close with `peer`, because the script's last bytes may still be on their way when it has ended.
 * @param use gets a new directory within `parent`, with the pipes `in` and `out`
 */
export async function withPipes<T>(
  parent: string,
  peer: Duplex,
  use: (directory: string) => Promise<T>,
): Promise<T> {
  await mkdir(parent, { recursive: true, mode: 0o700 });
  const directory = await mkdtemp(join(parent, "pipes-"));
  try {
    const [inPath, outPath] = [join(directory, "in"), join(directory, "out")];
    // Root of a container may be another user of the host. The parent keeps all others out.
    await chmod(directory, 0o755);
    await promisify(execFile)("mkfifo", ["-m", "666", inPath, outPath]);
    // A pipe without a reader cannot be opened only for writing.
    const input = new Socket({ fd: openSync(inPath, O_RDWR), readable: false });
    const output = new Socket({ fd: openSync(outPath, O_RDONLY | O_NONBLOCK), writable: false });
    const close = (): void => {
      for (const stream of [input, output, peer]) stream.destroy();
    };
    for (const stream of [input, output, peer]) stream.on("error", close);
    output.pipe(peer).pipe(input, { end: false });
    // A pipe has no half-close: its reader sees the end when it is closed, after the last write.
    const endInput = (): void => void input.write("", () => input.destroy());
    if (peer.readableEnded) endInput();
    peer.once("end", endInput).once("close", close);
    if (peer.destroyed) close();
    return await use(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
