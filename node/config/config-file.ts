/**
 * The configuration file of `skepd`: its keys are the long names of the flags. A flag on the command
 * line takes precedence.
 */
import { readFile } from "node:fs/promises";

import { type Command, InvalidArgumentError as InvalidOptionError, type Option } from "commander";

import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import type { Field } from "../../shared/yaml-fields.js";

export const DEFAULT_CONFIG_PATH = "/etc/skep/skepd.yaml";

/**
 * Sets the flags that the command line leaves out. A missing file is an error only if the user named
 * it.
 * @throws InvalidArgumentError with the file and line of a mistake
 */
export async function applyConfigFile(program: Command): Promise<void> {
  const path = String(program.getOptionValue("config"));
  const isDefault = program.getOptionValueSource("config") === "default";
  const bytes = await readConfig(path, isDefault ? "optional" : "required");
  if (bytes.length === 0) return;
  // Loaded only if it is needed: most hosts have no such file, and skepd has to start fast.
  const { problem, readFields } = await import("../../shared/yaml-fields.js");
  const options = configurableOptions(program);
  for (const field of readFields(bytes, path, [...options.keys()])) {
    const option = options.get(field.key);
    if (option === undefined) continue;
    const fail = (reason: string): Error => problem(path, field.line, reason);
    const value = valueOf(option, field, fail);
    const name = option.attributeName();
    if (program.getOptionValueSource(name) === "cli") continue;
    program.setOptionValueWithSource(name, value, "config");
  }
}

/** The flags with a value, by long name. `--config` itself cannot be in the file that it names. */
export function configurableOptions(program: Command): ReadonlyMap<string, Option> {
  const options = program.options.filter((option) => option.required && option.name() !== "config");
  return new Map(options.map((option) => [option.name(), option]));
}

export function isRepeatable({ defaultValue }: Option): boolean {
  return Array.isArray(defaultValue);
}

async function readConfig(path: string, need: "optional" | "required"): Promise<Uint8Array> {
  try {
    return await readFile(path);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" && need === "optional") return new Uint8Array();
    throw new InvalidArgumentError(`cannot read the configuration file: ${message}`, { cause });
  }
}

function valueOf(option: Option, { key, value }: Field, fail: (reason: string) => Error): unknown {
  if (typeof value !== "string" && !isRepeatable(option)) {
    throw fail(`${key} takes one value, not a list`);
  }
  const texts = typeof value === "string" ? [value] : value;
  const { parseArg } = option;
  if (parseArg === undefined) return texts[0];
  try {
    // Each value is added as if its flag were repeated on the command line.
    return texts.reduce<unknown>((before, text) => parseArg(text, before), option.defaultValue);
  } catch (error) {
    if (!(error instanceof InvalidOptionError)) throw error;
    // For a choice, the parser's message names only the allowed values.
    const given = option.argChoices === undefined ? "" : `${JSON.stringify(texts[0])}: `;
    throw fail(`${key}: ${given}${error.message}`);
  }
}
