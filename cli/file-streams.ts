/** The files that commands stream from and to. `-` is the standard input or output. */
import { createWriteStream } from "node:fs";
import { open, readlink, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

import { syncFolder } from "../shared/durable-file.js";
import { type CommandContext, type OutputStream, printLine } from "./context.js";
import { UsageError } from "./errors.js";
import { humanSize } from "./output/human.js";

export const STANDARD_STREAM = "-";

/** Only the owner may read a backup, because it contains keys and the private data of services. */
const FILE_MODE = 0o600;

export interface OutputFile {
  /** False for the standard output, a device or a pipe: no other file belongs next to it. */
  readonly isRegular: boolean;
  /** The stream for messages, which must not become part of the content. */
  readonly messages: OutputStream;
  /** Writes the content and prints its size. A regular file is replaced only by complete content. */
  write(content: AsyncIterable<Uint8Array>): Promise<void>;
}

interface InputFile extends Disposable {
  readonly content: Readable;
}

/** @throws UsageError */
export async function outputFile(context: CommandContext, path: string): Promise<OutputFile> {
  const { stderr, stdout } = context;
  const isStandard = path === STANDARD_STREAM;
  if (isStandard && stdout.isTerminal)
    throw new UsageError("a backup is not written to a terminal: redirect it, or name a file");
  const found = isStandard ? undefined : await stat(path).catch(unlessMissing(path));
  if (found?.isDirectory() === true) throw new UsageError(`${path} is a directory`);
  // `/dev/stdout` leads to a regular file if the shell has opened one.
  const isRegular = !isStandard && (found?.isFile() ?? true) && !/^\/dev\/(std|fd\/)/.test(path);
  const messages = isRegular ? stdout : stderr;
  const write = async (content: AsyncIterable<Uint8Array>): Promise<void> => {
    let bytes = 0;
    const counted = async function* (): AsyncIterable<Uint8Array> {
      for await (const chunk of content) {
        bytes += chunk.length;
        yield chunk;
      }
    };
    if (isStandard) await writeTo(stdout, counted());
    else if (isRegular) await replace(await linkTarget(path), counted()).catch(explain(path));
    else await pipeline(counted(), createWriteStream(path, { flags: "a" })).catch(explain(path));
    printLine(messages, `${isStandard ? "standard output" : path}: ${humanSize(bytes)} written.`);
  };
  return { isRegular, messages, write };
}

async function writeTo(stream: OutputStream, content: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of content) {
    stream.write(chunk);
    await stream.drained();
  }
}

async function replace(path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const unfinished = `${path}.part`;
  await rm(unfinished, { force: true }); // A leftover file would keep its mode.
  try {
    await pipeline(content, createWriteStream(unfinished, { mode: FILE_MODE, flush: true }));
    await rename(unfinished, path);
  } catch (error) {
    await rm(unfinished, { force: true });
    throw error;
  }
  await syncFolder(dirname(path));
}

/** Follows links, even to a file that does not exist yet. `stat` has refused loops. */
async function linkTarget(path: string): Promise<string> {
  const target = await readlink(path).catch(() => undefined);
  if (target === undefined) return path;
  return await linkTarget(resolve(await realpath(dirname(path)), target));
}

/**
 * Opens a file, a device or a pipe. The caller must dispose of it, because Node 26 ends a process
 * that leaves a file open.
 * @throws UsageError
 */
export async function inputFile(context: CommandContext, path: string): Promise<InputFile> {
  const content = await openInput(context, path);
  return { content, [Symbol.dispose]: () => void content.destroy() };
}

async function openInput({ input }: CommandContext, path: string): Promise<Readable> {
  if (path === STANDARD_STREAM) {
    if (!input.isTerminal) return input.open();
    throw new UsageError("a backup is not read from a terminal: redirect it, or name a file");
  }
  const found = await stat(path).catch(unlessMissing(path));
  if (found === undefined) throw new UsageError(`${path}: no such file`);
  if (found.isDirectory()) throw new UsageError(`${path} is not a file`);
  return (await open(path).catch(explain(path))).createReadStream();
}

function unlessMissing(path: string): (error: NodeJS.ErrnoException) => undefined {
  return (error) => (error.code === "ENOENT" ? undefined : explain(path)(error));
}

/** Turns an error of the file system into a `UsageError`, and throws other errors unchanged. */
function explain(path: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    if (error.errno === undefined) throw error;
    throw new UsageError(`${path}: ${error.message}`, { cause: error });
  };
}
