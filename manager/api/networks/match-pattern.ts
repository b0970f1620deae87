/**
 * Docker's filters by a network's name and id are regular expressions that may match anywhere in
 * the text. They come from clients, and JavaScript's matcher can take exponential time: all but the
 * simplest ones run with a time limit.
 */
import { type Context, createContext, Script } from "node:vm";

import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";

/** Matched in linear time. */
const SIMPLE = /^\^?[\w .-]*\$?$/;
/** Flags for the whole expression, which Go writes in front and JavaScript after it. */
const LEADING_FLAGS = /^\(\?(?<flags>[ims]+)\)/;
/**
 * A reasonable expression takes microseconds for a name. The process is blocked meanwhile, so this
 * must be much shorter than its heartbeats.
 */
const TIMEOUT_MS = 250;

const MATCH = new Script("new RegExp(source, flags).test(text)");
/** Made once, because that takes longer than any match. */
let context: Context | undefined;

/**
 * Whether `text` is equal to `pattern` or matches it. An invalid expression matches nothing else, as
 * in Docker.
 * @throws MalformedRequestError the expression takes too much time
 */
export function matchesPattern(pattern: string, text: string): boolean {
  if (pattern === text) return true;
  if (SIMPLE.test(pattern)) return new RegExp(pattern).test(text);
  const flags = LEADING_FLAGS.exec(pattern)?.groups?.["flags"] ?? "";
  const source = pattern.replace(LEADING_FLAGS, "");
  try {
    context ??= createContext({});
    Object.assign(context, { source, flags, text });
    return MATCH.runInContext(context, { timeout: TIMEOUT_MS }) === true;
  } catch (cause) {
    if (!isTimeout(cause)) return false;
    throw new MalformedRequestError(`Invalid filter '${pattern}': matching takes too long`, {
      cause,
    });
  }
}

function isTimeout(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "ERR_SCRIPT_EXECUTION_TIMEOUT";
}
