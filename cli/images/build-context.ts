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
/** They are large, and their files are not the user's. */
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

/** The files of variables that these sources of `COPY` include without naming them. */
export function copiedEnvFiles(
  context: string,
  { rules }: BuildFiles,
  sources: readonly string[],
): string[] {
  const named = sources.map(cleanPath);
  const patterns = named.flatMap((source) => pathPattern(source || "*") ?? []);
  const below = (folder: string): string[] =>
    entriesOf(resolve(context, folder)).flatMap((entry) => {
      const { name } = entry;
      const path = posix.join(folder, name);
      if (!entry.isDirectory())
        return entry.isFile() && ENV_FILE.test(name) && !EXAMPLE.test(name) ? path : [];
      const isLeftOut = rules.ignores(path) && !rules.hasExceptions;
      return isLeftOut || FOREIGN_FOLDERS.includes(name) ? [] : below(path);
    });
  return (patterns.length === 0 ? [] : below("")).filter(
    (path) =>
      !rules.ignores(path) && !named.includes(path) && patterns.some((one) => one.test(path)),
  );
}

/** What these sources of `COPY` include, without naming it, only because other rules replace those of the context. */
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
    .flatMap((source) => pathPattern(source) ?? []);
  const below = (folder: string): string[] =>
    entriesOf(resolve(context, folder)).flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      if (rules.ignores(path) && !(entry.isDirectory() && rules.hasExceptions)) return [];
      if (!entry.isDirectory())
        return replaced.ignores(path) && patterns.some((one) => one.test(path)) ? path : [];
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

/** For the classic builder. As with `docker build`, all files belong to root. @throws BadValueError */
export async function* packContext(
  context: string,
  { dockerfile, rules }: BuildFiles,
  { isPortable = false } = {},
): AsyncIterable<Buffer> {
  const { text } = readIfPresent(resolve(context, IGNORE_FILE));
  // The engine takes both files out of the context if the second one names them, and applies no other rule.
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

/** `isConverted`: Docker would misread the file, such as one in UTF-16, of which it applies no rule. */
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

/** What this user cannot read gets into no image. */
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
