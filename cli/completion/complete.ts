/** Computes shell completions: commands, flags, values of flags, and names of cluster objects. */
import type { Command, Subcommand } from "../command.js";
import { COMMAND_TREE, findSubcommand } from "../command-tree.js";
import type { Environment } from "../daemon/endpoint.js";
import type { CompletionSource, NamedObject } from "../flags/completion-sources.js";
import type { Flag, FlagSet } from "../flags/flag.js";
import { cut } from "../flags/parse-line.js";

export interface Candidate {
  readonly word: string;
  readonly summary: string;
}

export interface Completion {
  readonly candidates: readonly Candidate[];
  /** With `files`, the shell completes file names. With `no-space`, the same word continues. */
  readonly directive: "space" | "no-space" | "files";
}

export interface CompletionContext {
  readonly env: Environment;
  readonly globalFlags: FlagSet;
  /** Resolves to an empty list if the daemon does not respond: a completion must not fail. */
  namesOf(object: NamedObject): Promise<readonly string[]>;
  /** Resolves to an empty list outside a project. */
  projectServices(): Promise<readonly string[]>;
  readonly readText: (path: string) => string;
}

const NO_COMPLETION: Completion = { candidates: [], directive: "space" };

/** @param words the words after `skep`. The last word is being typed, and may be empty. */
export async function complete(
  words: readonly string[],
  context: CompletionContext,
): Promise<Completion> {
  const current = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const global = readFlags(before, context.globalFlags, "before-arguments");
  if (global.awaiting !== undefined) return valuesOf(global.awaiting, current, "", context);
  const [name, ...rest] = global.args;
  if (name === undefined) {
    return current.startsWith("-")
      ? flagNames(context.globalFlags, current)
      : matchingEntries(COMMAND_TREE, current);
  }
  const entry = COMMAND_TREE.find((candidate) => candidate.name === name);
  if (entry === undefined) return NO_COMPLETION;
  if (entry.kind === "command") return completeCommand(await entry.load(), rest, current, context);
  return completeVerb(await entry.load(), rest, current, context);
}

async function completeVerb(
  verbs: readonly Subcommand[],
  [name, ...rest]: readonly string[],
  current: string,
  context: CompletionContext,
): Promise<Completion> {
  if (name === undefined) return matchingEntries(verbs, current);
  const verb = findSubcommand(verbs, name);
  if (verb === undefined) return NO_COMPLETION;
  if (verb.kind === "command") return completeCommand(verb, rest, current, context);
  return completeVerb(await verb.load(), rest, current, context);
}

async function completeCommand(
  command: Command,
  before: readonly string[],
  current: string,
  context: CompletionContext,
): Promise<Completion> {
  const { args, awaiting } = readFlags(before, command.flags, command.flagPosition);
  if (awaiting !== undefined) return valuesOf(awaiting, current, "", context);
  // Words after the image belong to the container's command.
  if (command.flagPosition === "before-arguments" && args.length > 0) {
    return { candidates: [], directive: "files" };
  }
  if (current.startsWith("--") && current.includes("=")) {
    const [name, value = ""] = cut(current.slice(2), "=");
    const flag = Object.hasOwn(command.flags, name) ? command.flags[name] : undefined;
    return flag === undefined ? NO_COMPLETION : valuesOf(flag, value, `--${name}=`, context);
  }
  if (current.startsWith("-")) return flagNames(command.flags, current);
  if (args.length >= command.arguments.max) return NO_COMPLETION;
  const source = sourceAfter(args, command.completion, context);
  const offered = await fromSource(source, current, "", context);
  return { ...offered, candidates: offered.candidates.filter(({ word }) => !args.includes(word)) };
}

/** The source of the argument that follows `args`. */
function sourceAfter(
  args: readonly string[],
  source: CompletionSource,
  { readText }: CompletionContext,
): CompletionSource {
  if (source.kind === "positions") return source.sources[args.length] ?? { kind: "none" };
  if (source.kind === "computed")
    return { kind: "words", words: source.wordsAfter(args, readText) };
  return source;
}

interface ReadWords {
  readonly args: readonly string[];
  /** The flag whose value is the next word. */
  readonly awaiting: Flag<unknown> | undefined;
}

function readFlags(
  words: readonly string[],
  flags: FlagSet,
  place: Command["flagPosition"],
): ReadWords {
  const args: string[] = [];
  let awaiting: Flag<unknown> | undefined;
  for (const [index, word] of words.entries()) {
    if (awaiting !== undefined) {
      awaiting = undefined;
    } else if (word.startsWith("-") && word !== "-") {
      awaiting = flagAwaitingValue(word, flags);
    } else {
      args.push(word);
      if (place === "before-arguments")
        return { args: [...args, ...words.slice(index + 1)], awaiting };
    }
  }
  return { args, awaiting };
}

function flagAwaitingValue(word: string, flags: FlagSet): Flag<unknown> | undefined {
  if (word.includes("=")) return undefined;
  const letter = word.slice(-1);
  const flag = word.startsWith("--")
    ? flags[word.slice(2)]
    : Object.values(flags).find(({ short }) => short === letter);
  return flag?.valueType === undefined ? undefined : flag;
}

function valuesOf(
  flag: Flag<unknown>,
  current: string,
  prefix: string,
  context: CompletionContext,
): Promise<Completion> {
  return fromSource(flag.completion ?? { kind: "none" }, current, prefix, context);
}

async function fromSource(
  source: CompletionSource,
  current: string,
  prefix: string,
  context: CompletionContext,
): Promise<Completion> {
  const offer = (
    words: readonly string[],
    directive: Completion["directive"] = "space",
  ): Completion => ({
    candidates: words
      .filter((word) => word.startsWith(current))
      .toSorted()
      .map((word) => ({ word: prefix + word, summary: "" })),
    directive,
  });
  switch (source.kind) {
    case "words":
      return offer(source.words);
    case "names": {
      const names = await context.namesOf(source.of);
      const { suffix } = source;
      return suffix === undefined
        ? offer(names)
        : offer(
            names.map((name) => name + suffix),
            "no-space",
          );
    }
    case "project": {
      const { otherwise, suffix = "" } = source;
      const names = (await context.projectServices()).map((name) => name + suffix);
      const offered = offer(names, suffix === "" ? "space" : "no-space");
      if (offered.candidates.length > 0 || otherwise === undefined) return offered;
      return await fromSource(otherwise, current, prefix, context);
    }
    case "environment":
      return offer(Object.keys(context.env));
    case "files":
      return { candidates: [], directive: "files" };
    case "computed":
    case "positions":
    case "none":
      return NO_COMPLETION;
  }
}

function matchingEntries(
  entries: readonly { readonly name: string; readonly summary: string }[],
  current: string,
): Completion {
  const candidates = entries
    .filter(({ name }) => name.startsWith(current))
    .map(({ name, summary }) => ({ word: name, summary }))
    .toSorted((a, b) => (a.word < b.word ? -1 : 1));
  return { candidates, directive: "space" };
}

function flagNames(flags: FlagSet, current: string): Completion {
  const entries = Object.entries(flags).map(([name, { summary }]) => ({
    name: `--${name}`,
    summary,
  }));
  return matchingEntries([...entries, { name: "--help", summary: "Print usage" }], current);
}
