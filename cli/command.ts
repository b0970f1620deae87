/** Definition of a command: its flags, its arguments, and the function that runs it. */
import type { CommandContext } from "./context.js";
import { UsageError } from "./errors.js";
import type { CompletionSource } from "./flags/completion-sources.js";
import type { FlagSet, FlagValues } from "./flags/flag.js";
import { type FlagPosition, parseLine } from "./flags/parse-line.js";
import { withFullNames } from "./stacks/short-names.js";

export interface ArgumentCount {
  readonly min: number;
  readonly max: number;
}

export const NO_ARGUMENTS: ArgumentCount = { min: 0, max: 0 };
export const ONE_ARGUMENT: ArgumentCount = { min: 1, max: 1 };
export const AT_MOST_ONE_ARGUMENT: ArgumentCount = { min: 0, max: 1 };
export const AT_LEAST_ONE_ARGUMENT: ArgumentCount = { min: 1, max: Infinity };
export const ANY_ARGUMENTS: ArgumentCount = { min: 0, max: Infinity };

export interface CommandDefinition<F extends FlagSet> {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly summary: string;
  /** Shown by `--help` after the command's path: `[OPTIONS] SERVICE`. */
  readonly synopsis: string;
  readonly arguments: ArgumentCount;
  /** How the arguments are completed. It also says which may be the short names of a project. */
  readonly completion?: CompletionSource;
  /**
   * Set if the command removes objects or replaces their data. A short name must then be confirmed.
   */
  readonly destroys?: true;
  readonly flags: F;
  readonly flagPosition?: FlagPosition;
  run(
    context: CommandContext,
    line: { readonly flags: FlagValues<F>; readonly args: readonly string[] },
  ): Promise<void>;
}

/** A command with the types of its flags erased. */
export interface Command {
  readonly kind: "command";
  readonly name: string;
  readonly aliases: readonly string[];
  readonly summary: string;
  readonly synopsis: string;
  readonly arguments: ArgumentCount;
  readonly completion: CompletionSource;
  readonly flags: FlagSet;
  readonly flagPosition: FlagPosition;
  /** Parses `words` and runs the command; returns "help" for `--help` instead. */
  execute(
    context: CommandContext,
    words: readonly string[],
    commandPath: string,
  ): Promise<"done" | "help">;
}

/** A group of subcommands: `service`, and within it `plan`. */
export interface CommandGroup {
  readonly kind: "group";
  readonly name: string;
  readonly summary: string;
  /** The subcommand that runs if the first word names none, as in `skep client-cert alice`. */
  readonly impliedVerb?: string;
  load(): Promise<readonly Subcommand[]>;
}

export type Subcommand = Command | CommandGroup;

/** An example of `--help`: what it does, and a line for a shell. */
export type Example = readonly [comment: string, line: string];

export function defineCommand<F extends FlagSet>(definition: CommandDefinition<F>): Command {
  const flagPosition = definition.flagPosition ?? "anywhere";
  return {
    kind: "command",
    aliases: [],
    completion: { kind: "none" },
    ...definition,
    flagPosition,
    async execute(context, words, commandPath) {
      const grammar = { flags: definition.flags, flagPosition, commandPath };
      const line = parseLine(words, grammar);
      if (line.help) return "help";
      checkArguments(line.args, definition.arguments, commandPath);
      await definition.run(context, await withFullNames(context, definition, line));
      return "done";
    },
  };
}

function checkArguments(args: readonly string[], count: ArgumentCount, commandPath: string): void {
  if (args.length >= count.min && args.length <= count.max) return;
  throw new UsageError(
    `'${commandPath}' ${requirement(count, args.length)} (see '${commandPath} --help')`,
  );
}

function requirement({ min, max }: ArgumentCount, given: number): string {
  if (max === 0) return "accepts no arguments";
  const [bound, limit] = given < min ? ["at least", min] : ["at most", max];
  const noun = limit === 1 ? "argument" : "arguments";
  return min === max ? `requires ${limit} ${noun}` : `requires ${bound} ${limit} ${noun}`;
}
