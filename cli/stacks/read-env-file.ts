/** Reads the `--env-file` of a command that has no Compose files. */
import type { EnvLines } from "../../shared/core/env-lines.js";
import { type CommandContext, printLine } from "../context.js";
import { parseEnvFile } from "./core/env-file.js";
import { type Variables, variablesOf } from "./core/interpolate.js";
import { Problems } from "./core/problems.js";

/**
 * Reads the file's variables, and prints warnings about lines that may not mean what the user expects.
 * @throws ComposeFileError, BadValueError
 */
export function readEnvFile(
  context: CommandContext,
  file: string,
  format: EnvLines["format"],
): Variables {
  const source = { file, format, variables: variablesOf(context.env), problems: new Problems() };
  const found = parseEnvFile(context.readText(file), source);
  for (const warning of source.problems.warnings) printLine(context.stderr, warning);
  for (const [name, value] of found) {
    const keepsQuotes = format === "raw" && /^(["']).*\1$/.test(value);
    if (!keepsQuotes) continue;
    const warning = `the value of ${name} keeps its quotes, as with Docker and unlike with Compose`;
    printLine(context.stderr, `${file}: ${warning}`);
  }
  return found;
}
