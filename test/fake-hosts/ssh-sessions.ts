/** An `ssh` that connects to no host, and hands each of its sessions to the test. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";

import { onTestFinished } from "vitest";

export interface SshSession {
  readonly host: string;
  readonly command: string;
  /** The input and output of the command. */
  readonly stream: Socket;
}

/** The connection carries only the output, so the message of a failure is a file. */
const PROGRAM = `#!${process.execPath}
const { existsSync, readFileSync } = require("node:fs");
const failure = __dirname + "/failure-" + process.pid;
const [host, ...words] = process.argv.slice(process.argv.indexOf("--") + 1);
const socket = require("node:net").connect(__dirname + "/ssh.sock");
socket.write(JSON.stringify({ host, command: words.join(" "), failure }) + "\\n");
process.stdin.pipe(socket).pipe(process.stdout);
socket.on("end", () => {
  if (existsSync(failure)) process.stderr.write(readFileSync(failure));
  process.exit(existsSync(failure) ? 1 : 0);
});
`;

/**
 * Puts `ssh` into the folder, for the current test.
 * @param run resolves to the last output of the command, or rejects with its message
 */
export async function serveSsh(
  folder: string,
  run: (session: SshSession) => Promise<string>,
): Promise<void> {
  writeFileSync(join(folder, "ssh"), PROGRAM, { mode: 0o755 });
  const serve = async (stream: Socket): Promise<void> => {
    const { failure, ...session } = JSON.parse(await readLine(stream)) as SshSession & {
      failure: string;
    };
    const output = await run({ ...session, stream }).catch((error: unknown) => {
      writeFileSync(failure, (error as Error).message);
      return "";
    });
    stream.resume().end(output);
  };
  const server = createServer({ allowHalfOpen: true }, (stream) => {
    // `skep` kills the sessions that it no longer needs.
    stream.on("error", () => undefined);
    serve(stream).catch(() => stream.destroy());
  });
  await once(server.listen(join(folder, "ssh.sock")), "listening");
  onTestFinished(() => void server.close());
}

/** Leaves the rest in the stream. @returns an empty text at its end */
export async function readLine(stream: Socket): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    const end = bytes.indexOf("\n");
    if (end < 0) continue;
    stream.unshift(bytes.subarray(end + 1));
    return bytes.toString("utf8", 0, end);
  }
  return "";
}
