/** `skep cp`: copies files between this host and the container of a task on any host. */
import { lstat, realpath, stat } from "node:fs/promises";
import { posix, resolve } from "node:path";
import { Readable } from "node:stream";

import type { PathStat } from "../../shared/docker-api/engine-bodies.js";
import { TarReader } from "../../shared/tar/tar-reader.js";
import {
  chooseTarget,
  type CopyDestination,
  type CopySource,
  parseSource,
} from "../archive/copy-target.js";
import { packFiles } from "../archive/pack-files.js";
import { unpackFiles } from "../archive/unpack-files.js";
import { defineCommand } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { BadValueError, DaemonResponseError, UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { toggle } from "../flags/numbers.js";
import { containerReference, projectTasks, REPLICA_FLAGS } from "./task-reference.js";

const TAR = "application/x-tar";
/** These bits are in the mode of Go's `os.FileMode`. */
const GO_DIRECTORY = 2 ** 31;
const GO_SYMBOLIC_LINK = 2 ** 27;

/** An argument of the form `TASK:PATH`. */
interface RemotePath {
  readonly task: string;
  /** The name as the user wrote it, for messages. `task` may be replaced by an id. */
  readonly name: string;
  readonly path: string;
}

interface CopyOptions {
  readonly links: "follow" | "keep";
  /** With `keep`, the copies get the user and group ids of the source. */
  readonly owners: "keep" | "default";
}

export const cpCommand = defineCommand({
  name: "cp",
  summary: "Copy files between this host and the container of a task, on any host",
  synopsis: "[OPTIONS] TASK|SERVICE:SRC_PATH DEST_PATH|- | SRC_PATH|- TASK|SERVICE:DEST_PATH",
  arguments: { min: 2, max: 2 },
  completion: { ...PROJECT_SERVICES, suffix: ":", otherwise: { kind: "files" } },
  flags: {
    ...REPLICA_FLAGS,
    archive: toggle("Archive mode (copy all uid/gid information)", { short: "a" }),
    "follow-link": toggle("Always follow symbol link in SRC_PATH", { short: "L" }),
  },
  async run(context, { flags, args: [from = "", to = ""] }) {
    const source = parseRemote(from);
    const destination = parseRemote(to);
    const options: CopyOptions = {
      links: flags["follow-link"] === true ? "follow" : "keep",
      owners: flags.archive === true ? "keep" : "default",
    };
    const remote = source ?? destination;
    if (remote === undefined || (source !== undefined && destination !== undefined))
      throw new UsageError(
        "one of the paths must be in a task, and the other one here: `skep cp web.1:/etc/hosts .`",
      );
    const tasks = (await projectTasks(context, remote.task, flags)) ?? [
      await containerReference(context.client, remote.task),
    ];
    if (from === "-" && tasks.length > 1)
      throw new UsageError("standard input can be copied to one replica: choose it with --index");
    // As with Compose, files come from the first replica, and go to all.
    const [first = ""] = tasks;
    if (source !== undefined) await copyFromTask(context, { ...remote, task: first }, to, options);
    else for (const task of tasks) await copyToTask(context, from, { ...remote, task }, options);
  },
});

/** As in Docker, a path with a colon is local if it begins with `/` or `.`. */
function parseRemote(text: string): RemotePath | undefined {
  const at = text.indexOf(":");
  if (at <= 0 || /^[/.]/.test(text)) return undefined;
  const name = text.slice(0, at);
  // Paths are relative to the root of the container.
  return { name, task: name, path: posix.join("/", text.slice(at + 1)) + suffixOf(text) };
}

/** Keeps a trailing `/.`, which means the contents of a folder, and which `posix.join` drops. */
function suffixOf(text: string): string {
  return /[:/]\.$/.test(text) ? "/." : "";
}

async function copyFromTask(
  { client, stderr, stdout }: CommandContext,
  remote: RemotePath,
  destination: string,
  { links }: CopyOptions,
): Promise<void> {
  const { copied, path: named } = parseSource(remote.path);
  const found = await requireStat(client, remote, named);
  const isLink = (found.mode & GO_SYMBOLIC_LINK) !== 0 && links === "follow";
  const path = isLink ? posix.resolve(posix.dirname(named), found.linkTarget) : named;
  const { content } = await client.download("GET /containers/:id/archive", {
    id: remote.task,
    query: { path },
  });
  if (destination === "-") {
    if (stdout.isTerminal) throw new UsageError("refusing to write an archive to the terminal");
    // An engine that fails to read a file ends its response as usual.
    const reader = new TarReader({ entry: () => undefined });
    for await (const chunk of content) {
      reader.write(chunk);
      stdout.write(chunk);
      await stdout.drained();
    }
    reader.end();
    return;
  }
  const { mode } = isLink ? await requireStat(client, remote, path) : found;
  const kind = isDirectory(mode) ? "directory" : "other";
  const target = chooseTarget({ path: named, copied, kind }, await localDestination(destination));
  await unpackFiles(content, target, (message) => printLine(stderr, message)).catch(explainFile);
}

async function copyToTask(
  { client, input }: CommandContext,
  local: string,
  remote: RemotePath,
  { links, owners }: CopyOptions,
): Promise<void> {
  const destination = await remoteDestination(client, remote);
  const query = { noOverwriteDirNonDir: true, copyUIDGID: owners === "keep" ? true : undefined };
  const upload = async (content: Readable, path: string): Promise<void> => {
    await client.request("PUT /containers/:id/archive", {
      id: remote.task,
      query: { ...query, path },
      upload: { content, type: TAR },
    });
  };
  if (local === "-") {
    if (destination.kind !== "directory")
      throw new BadValueError(`destination "${remote.name}:${remote.path}" must be a directory`);
    await upload(input.open(), destination.path);
    return;
  }
  const source = await localSource(local, links);
  const { folder, name } = chooseTarget(source, destination);
  await upload(Readable.from(packFiles(source.path, name, links), { objectMode: false }), folder);
}

async function localSource(path: string, links: "follow" | "keep"): Promise<CopySource> {
  const { copied } = parseSource(path);
  // A link with a slash at its end means the folder behind it.
  const isFollowed = links === "follow" || /\/\.?$/.test(path);
  const found = await (isFollowed ? stat(path) : lstat(path)).catch(explainFile);
  return { copied, path: resolve(path), kind: found.isDirectory() ? "directory" : "other" };
}

async function localDestination(path: string): Promise<CopyDestination> {
  const found = await stat(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    return explainFile(error);
  });
  if (found === undefined) return { path, kind: "absent" };
  // A link that the user has named is followed; `unpackFiles` follows none.
  return found.isDirectory()
    ? { path: await realpath(path), kind: "directory" }
    : { path, kind: "other" };
}

/** If the destination is a symbolic link, its target is the destination. */
async function remoteDestination(client: Client, remote: RemotePath): Promise<CopyDestination> {
  const { path } = remote;
  const found = await statRemote(client, remote, path);
  if (found === undefined) return { path, kind: "absent" };
  if ((found.mode & GO_SYMBOLIC_LINK) === 0)
    return { path, kind: isDirectory(found.mode) ? "directory" : "other" };
  const target = posix.resolve(posix.dirname(path), found.linkTarget);
  const behind = await statRemote(client, remote, target);
  if (behind === undefined) return { path: target, kind: "absent" };
  return { path: target, kind: isDirectory(behind.mode) ? "directory" : "other" };
}

function isDirectory(mode: number): boolean {
  // Bitwise operators would make the highest bit a sign.
  return mode >= GO_DIRECTORY;
}

/** @throws BadValueError */
async function requireStat(client: Client, remote: RemotePath, path: string): Promise<PathStat> {
  const found = await statRemote(client, remote, path);
  if (found !== undefined) return found;
  throw new BadValueError(`no file ${path} in ${remote.name}`);
}

/** @returns undefined if there is no such file */
async function statRemote(
  client: Client,
  remote: RemotePath,
  path: string,
): Promise<PathStat | undefined> {
  const options = { id: remote.task, query: { path } };
  const headers = await client
    .head("GET /containers/:id/archive", options)
    .catch(async (error: unknown) => {
      if (!(error instanceof DaemonResponseError)) throw error;
      // Responses to HEAD have no message. The container itself may be what is missing.
      await client.request("GET /containers/:id/json", { id: remote.task });
      if (error.code === "not-found") return undefined;
      await client.download("GET /containers/:id/archive", options);
      throw error;
    });
  const encoded = headers?.["x-docker-container-path-stat"];
  if (encoded === undefined) return undefined;
  return JSON.parse(Buffer.from(String(encoded), "base64").toString("utf8")) as PathStat;
}

/** @throws BadValueError for a problem with a file of this host */
function explainFile(error: unknown): never {
  const { code, message, path } = error as NodeJS.ErrnoException;
  if (code === undefined || path === undefined) throw error;
  const text = code === "ENOENT" ? `${path}: no such file or directory` : message;
  throw new BadValueError(text, { cause: error });
}
