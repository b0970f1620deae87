/** The keys of encrypted backups: from a key file (`shared/encryption/encryption-key.ts`) or a passphrase. */
import { open, readFile, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";

import { syncFolder } from "../../../shared/durable-file.js";
import {
  createKey,
  decodeKeyFile,
  encodeKeyFile,
  type EncryptionKey,
} from "../../../shared/encryption/encryption-key.js";
import type { Random } from "../../../shared/ports/random.js";
import type { CommandContext } from "../../context.js";
import { UsageError } from "../../errors.js";
import { STANDARD_STREAM } from "../../file-streams.js";

const FILE_MODE = 0o600;

type KeySource = Pick<CommandContext, "readText">;

export function defaultKeyFile(backup: string): string {
  return `${backup}.key`;
}

/**
 * The key for a new backup, created if the file does not exist, and durable before it is used. An
 * existing file is never replaced: it may be the only key of other backups.
 * @throws UsageError
 */
export async function keyForBackup(
  context: KeySource,
  path: string,
  random: Random,
): Promise<EncryptionKey> {
  try {
    if (path !== STANDARD_STREAM) return await createKeyFile(path, random);
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw unusable(path, error);
  }
  const newest = (await readKeys(context, path)).at(-1);
  if (newest === undefined) throw new UsageError(`${path} contains no key`);
  return newest;
}

/** @throws UsageError */
export async function keyOfBackup(
  context: KeySource,
  backup: string,
  id: string,
  path: string,
): Promise<EncryptionKey> {
  const needed = `${backup} is encrypted with key ${id}`;
  const keys = await readKeys(context, path).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${needed}, but ${error.message}: name its key file with --key-file`);
  });
  const key = keys.find((known) => known.id === id);
  if (key !== undefined) return key;
  throw new UsageError(`${needed}, which is not in ${path}: name its key file with --key-file`);
}

/**
 * The passphrase in a file, without the end of the line that editors add.
 * @param path `-` for the standard input.
 * @throws UsageError, BadValueError
 */
export function readPassphrase(
  { readText }: Pick<CommandContext, "readText">,
  path: string,
): string {
  const [passphrase = "", ...rest] = readText(path)
    .replace(/(?<!\n)\n+$/, "")
    .split("\n");
  const name = path === "-" ? "the standard input" : path;
  if (rest.length > 0)
    throw new UsageError(`${name} has more than one line: it must be a passphrase`);
  if (passphrase.trim() === "") throw new UsageError(`the passphrase in ${name} is empty`);
  return passphrase;
}

async function readKeys(context: KeySource, path: string): Promise<readonly EncryptionKey[]> {
  if (path === STANDARD_STREAM) return decodeKeyFile("the standard input", context.readText(path));
  const text = await readFile(path, "utf8").catch((error: unknown) => {
    throw unusable(path, error);
  });
  return decodeKeyFile(path, text);
}

async function createKeyFile(path: string, random: Random): Promise<EncryptionKey> {
  const file = await open(path, "wx", FILE_MODE);
  const key = createKey(random);
  try {
    await file.writeFile(encodeKeyFile([key]));
    await file.sync();
    await syncFolder(dirname(resolve(path)));
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  } finally {
    await file.close();
  }
  return key;
}

function unusable(path: string, error: unknown): unknown {
  const code = codeOf(error);
  if (code === undefined) return error;
  const reason = code === "ENOENT" ? "no such file or directory" : (error as Error).message;
  return new UsageError(`${path}: ${reason}`, { cause: error });
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}
