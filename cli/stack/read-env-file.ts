/** Reads the `--env-file` of a command that has no Compose files. */
import { type CommandContext, printLine } from "../context.js";
import { parseEnvFile } from "./core/env-file.js";
import { type Variables, variablesOf } from "./core/interpolate.js";
import { Problems } from "./core/problems.js";

/** @throws ComposeFileError, BadValueError */
export function readEnvFile(
  context: CommandContext,
  file: string,
  format: "compose" | "literal" | "raw",
): Variables {
  const source = { file, format, variables: variablesOf(context.env), problems: new Problems() };
  const found = parseEnvFile(context.readText(file), source);
  for (const warning of source.problems.warnings) printLine(context.stderr, warning);
  for (const [name, value] of found) {
    if (format !== "raw" || !/^(["']).*\1$/.test(value)) continue;
    const warning = `the value of ${name} keeps its quotes, as with Docker and unlike with Compose`;
    printLine(context.stderr, `${file}: ${warning}`);
  }
  return found;
}
