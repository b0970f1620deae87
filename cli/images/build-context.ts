/** Reads the Dockerfile and the ignore rules of a build once, so that every builder gets the same files. */
import { type Dirent, existsSync, readdirSync, readFileSync } from "node:fs";
import { posix, resolve } from "node:path";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { encodeHeader, padding } from "../../shared/tar/tar-header.js";
import { decodeText } from "../../shared/text-file.js";
import { packFiles } from "../archive/pack-files.js";
import { BadValueError } from "../errors.js";
import type { BuildFiles, BuildSettings } from "./build-request.js";
import {
  cleanPath,
  type IgnoreRules,
  parseIgnoreRules,
  pathPattern,
} from "./core/path-patterns.js";

/** The Dockerfile travels under this name, because it may be outside the context or inline. */
export const PACKED_DOCKERFILE = ".dockerfile.skep";
export const IGNORE_FILE = ".dockerignore";
const ENV_FILE = /^\.env\.|\.env$/;
const EXAMPLE = /\b(?:example|sample|template|dist)\b/;
/** These folders are not searched, because they are large and their files are not the user's. */
const FOREIGN_FOLDERS = [".git", "node_modules", "vendor"];

/** As for BuildKit, the rules beside the Dockerfile take precedence over those of the context. @throws ClusterError */
export function readBuildFiles({ context, dockerfile, inline }: BuildSettings): BuildFiles {
  const path = resolve(context, dockerfile);
  const hasOwnRules = inline === undefined && existsSync(path + IGNORE_FILE);
  const ignoreFile = hasOwnRules ? path + IGNORE_FILE : resolve(context, IGNORE_FILE);
  const steps = inline === undefined ? readIfPresent(path) : { text: inline, isConverted: false };
  const patterns = readIfPresent(ignoreFile);
  return {
    dockerfile: steps.text,
    ignoreFile,
    patterns: patterns.text,
    rules: parseIgnoreRules(patterns.text, ignoreFile),
    isAsOnDisk: !steps.isConverted && !patterns.isConverted,
  };
}

/** Finds the env files that these sources of `COPY` include without naming them. */
export function copiedEnvFiles(
  context: string,
  { rules }: BuildFiles,
  sources: readonly string[],
): string[] {
  const named = sources.map(cleanPath);
  const patterns = named
    .map((source) => pathPattern(source || "*"))
    .filter((pattern) => pattern !== undefined);
  const below = (folder: string): string[] =>
    entriesOf(resolve(context, folder)).flatMap((entry) => {
      const { name } = entry;
      const path = posix.join(folder, name);
      if (!entry.isDirectory()) {
        const isEnvFile = entry.isFile() && ENV_FILE.test(name) && !EXAMPLE.test(name);
        return isEnvFile ? [path] : [];
      }
      const isLeftOut = rules.ignores(path) && !rules.hasExceptions;
      return isLeftOut || FOREIGN_FOLDERS.includes(name) ? [] : below(path);
    });
  return (patterns.length === 0 ? [] : below("")).filter(
    (path) =>
      !rules.ignores(path) &&
      !named.includes(path) &&
      patterns.some((pattern) => pattern.test(path)),
  );
}

/**
 * Finds the files that the context's `.dockerignore` excludes, but that these sources of `COPY`
 * include without naming them. That happens if the Dockerfile has an ignore file of its own, which
 * replaces the context's.
 */
export function copiedDespiteIgnoreFile(
  context: string,
  { ignoreFile, rules }: BuildFiles,
  sources: readonly string[],
): string[] {
  const unused = resolve(context, IGNORE_FILE);
  const replaced = ignoreFile === unused ? undefined : rulesIfValid(unused);
  if (replaced === undefined) return [];
  const patterns = sources
    .map((source) => cleanPath(source) || "*")
    .filter((source) => /[*?[]/.test(source) || !replaced.ignores(source))
    .map((source) => pathPattern(source))
    .filter((pattern) => pattern !== undefined);
  const below = (folder: string): string[] =>
    entriesOf(resolve(context, folder)).flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      if (rules.ignores(path) && !(entry.isDirectory() && rules.hasExceptions)) return [];
      if (!entry.isDirectory())
        return replaced.ignores(path) && patterns.some((pattern) => pattern.test(path)) ? path : [];
      const found = below(path);
      return found.length > 1 && replaced.ignores(path) ? path : found;
    });
  return below("");
}

/** A file that no builder reads must not fail the build. */
function rulesIfValid(path: string): IgnoreRules | undefined {
  try {
    return existsSync(path) ? parseIgnoreRules(readIfPresent(path).text, path) : undefined;
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}

/**
 * Packs the context for the classic builder. As with `docker build`, all files belong to root.
 * @throws BadValueError
 */
export async function* packContext(
  context: string,
  { dockerfile, rules }: BuildFiles,
  { isPortable = false } = {},
): AsyncIterable<Buffer> {
  const { text } = readIfPresent(resolve(context, IGNORE_FILE));
  // The engine removes the packed Dockerfile and `.dockerignore` from the context if
  // `.dockerignore` names them. It applies no other rule.
  const hidden = [
    PACKED_DOCKERFILE,
    ...(text === "" || rules.ignores(IGNORE_FILE) ? [IGNORE_FILE] : []),
  ];
  yield* fileOf(PACKED_DOCKERFILE, dockerfile);
  yield* fileOf(IGNORE_FILE, [text, ...hidden].join("\n"));
  const select = (name: string): "pack" | "skip" | "descend" => {
    const path = posix.normalize(name);
    if (path === "." || path === IGNORE_FILE) return "descend";
    if (!rules.ignores(path)) return "pack";
    return rules.hasExceptions ? "descend" : "skip";
  };
  try {
    yield* packFiles(context, ".", "follow", { select, isPortable, owner: { uid: 0, gid: 0 } });
  } catch (error) {
    throw explained(error, "the context");
  }
}

/**
 * Reads a file, or an empty text if it is missing. `isConverted` is true if Docker would misread
 * the file, as it does one in UTF-16.
 */
function readIfPresent(path: string): { text: string; isConverted: boolean } {
  try {
    const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
    const forDocker = new TextDecoder().decode(bytes).replaceAll("\r\n", "\n");
    // The encoding of comments does not matter.
    const isConverted = /[\0\r]|^[^#\n]*\ufffd/m.test(forDocker);
    return { text: isConverted ? decodeText(bytes, path) : forDocker, isConverted };
  } catch (error) {
    throw explained(error, path);
  }
}

/** A folder that this user cannot read counts as empty, because it cannot get into an image. */
function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return [];
  }
}

function explained(cause: unknown, what: string): unknown {
  if ((cause as NodeJS.ErrnoException).syscall === undefined) return cause;
  return new BadValueError(`cannot read ${what}: ${(cause as Error).message}`, { cause });
}

function fileOf(path: string, text: string): Buffer[] {
  const bytes = Buffer.from(text);
  const entry = { uid: 0, gid: 0, mode: 0o644, mtime: 0, target: "", size: bytes.length };
  return [encodeHeader({ ...entry, kind: "file", path }), bytes, padding(bytes.length)];
}
