/**
 * The patterns of `.dockerignore`, as Docker 23 and later read them. The libraries for this follow Docker 19.03, for
 * which `(`, `+` and a leading `**` have another meaning.
 */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";

/** The longest path that Linux allows. */
const PATH_LENGTH_MAX = 4_096;

/** Paths are relative to the context, without `./`. */
export interface IgnoreRules {
  /** Whether an ignored folder may contain something that is not ignored. */
  readonly hasExceptions: boolean;
  ignores(path: string): boolean;
}

/** @param file the name of the file in messages @throws InvalidArgumentError */
export function parseIgnoreRules(text: string, file: string): IgnoreRules {
  const rules: { pattern: RegExp; isException: boolean }[] = [];
  for (const [index, line] of text.split("\n").entries()) {
    const rule = line.trim();
    if (line.startsWith("#") || rule === "") continue;
    const pattern = rule === "!" ? undefined : pathPattern(rule.replace(/^!\s*/, ""));
    if (pattern === undefined)
      throw new InvalidArgumentError(`${file}:${index + 1}: ${rule} is no valid pattern`);
    rules.push({ pattern, isException: rule.startsWith("!") });
  }
  return {
    hasExceptions: rules.some(({ isException }) => isException),
    ignores: (path) => rules.findLast(({ pattern }) => pattern.test(path))?.isException === false,
  };
}

/**
 * The result also matches everything within a matching folder.
 * @returns undefined if the pattern is malformed
 */
export function pathPattern(pattern: string): RegExp | undefined {
  if (pattern.length > PATH_LENGTH_MAX) return undefined;
  // Before plain text, a leading `**` also matches a part of a name.
  const whole = cleanPath(pattern).replace(/^\*\*(?!\/)(?=[^*?[\]\\]+$)/, "**/*");
  const source = whole.replaceAll(/\*\*\/?|\[(?:\\.|[^\]\\])+\]?|\\?./gsu, (token, at: number) => {
    if (token.startsWith("**")) return at + token.length === whole.length ? ".*" : "(?:.*/)?";
    if (token === "*") return "[^/]*";
    if (token === "?") return "[^/]";
    // In a pattern with wildcards, Docker passes `|` unescaped to its regular expression.
    if (token === "|" && /[*?[]/.test(whole.replace(/^\*\*|\*\*$/g, ""))) return token;
    if (token.startsWith("[")) return token.replaceAll(/\\./gsu, literal);
    return literal(token);
  });
  try {
    return new RegExp(`^${source}(?:/|$)`, "su");
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** @returns the path without `.`, `..` and surplus slashes; empty for the context itself */
export function cleanPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === ".." && (parts.at(-1) ?? "..") !== "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.join("/");
}

/** @param token one character, which may follow a backslash */
function literal(token: string): string {
  const code = token.replace(/^\\(?=.)/s, "").codePointAt(0) ?? 0;
  return `\\u{${code.toString(16)}}`;
}
