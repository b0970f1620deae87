/**
 * Reads a URL that is a credential. As an argument, it would be visible to other users and stay in
 * the shell's history.
 */
import { decodeText } from "../shared/text-file.js";
import type { CommandContext } from "./context.js";
import { UsageError } from "./errors.js";
import { toggle } from "./flags/numbers.js";

export const SECRET_URL_FLAGS = { "url-stdin": toggle("Read the URL from standard input") };

export async function readSecretUrl(
  context: CommandContext,
  flags: { readonly "url-stdin"?: boolean | undefined },
): Promise<string> {
  if (flags["url-stdin"] === true)
    return decodeText(await context.readInput(), "the standard input").trim();
  if (!context.input.isTerminal)
    throw new UsageError("without a terminal, pass the URL on standard input, with --url-stdin");
  return (await context.ask("URL (or use --url-stdin)", "hidden")).trim();
}
