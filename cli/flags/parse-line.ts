/**
 * Parses the words after a command into flags and arguments by the rules of Go's `pflag`, as Docker
 * does: `--name value`, `--name=value`, `-n value`, `-nvalue`, `-n=value`, `-dq`, `--init=false`;
 * `--` ends the flags. (JavaScript libraries do not accept values for switches, and treat
 * `--no-trunc` as the negation of `--trunc`.)
 */
import { nearest } from "../../shared/model/similar-word.js";
import { BadValueError, FlagError } from "../errors.js";
import type { Flag, FlagSet, FlagValues } from "./flag.js";

/** Whether flags may follow arguments. Words after an image belong to the container's command. */
export type FlagPosition = "anywhere" | "before-arguments";

export interface ParsedLine<F extends FlagSet> {
  readonly flags: FlagValues<F>;
  readonly args: readonly string[];
  /** `--help` or `-h` was given; the words after it were not parsed. */
  readonly help: boolean;
}

export interface LineGrammar<F extends FlagSet> {
  readonly flags: F;
  readonly flagPosition: FlagPosition;
  /** The command as typed by the user (`skep service create`), for messages. */
  readonly commandPath: string;
}

/** @throws FlagError */
export function parseLine<F extends FlagSet>(
  words: readonly string[],
  grammar: LineGrammar<F>,
): ParsedLine<F> {
  const reader = new LineReader(words, grammar);
  reader.readAll();
  // Each value was parsed by the flag of the same name.
  return { flags: reader.values as FlagValues<F>, args: reader.args, help: reader.help };
}

/** Reads what it can of a line that has errors. The value of an unknown flag counts as an argument. */
export function parseLeniently<F extends FlagSet>(
  words: readonly string[],
  grammar: LineGrammar<F>,
): ParsedLine<F> {
  const reader = new LineReader(words, grammar);
  for (;;) {
    try {
      reader.readAll();
      return { flags: reader.values as FlagValues<F>, args: reader.args, help: reader.help };
    } catch (error) {
      // The reader has consumed the wrong word, and goes on after it.
      if (!(error instanceof FlagError)) throw error;
    }
  }
}

class LineReader {
  readonly values: Record<string, unknown> = {};
  readonly args: string[] = [];
  help = false;
  readonly #words: string[];
  readonly #grammar: LineGrammar<FlagSet>;

  constructor(words: readonly string[], grammar: LineGrammar<FlagSet>) {
    this.#words = [...words];
    this.#grammar = grammar;
  }

  readAll(): void {
    for (let word = this.#words.shift(); word !== undefined; word = this.#words.shift()) {
      if (word === "--") {
        this.args.push(...this.#words);
        return;
      }
      if (word.startsWith("--")) this.#readLong(word);
      else if (word.startsWith("-") && word !== "-") this.#readShorts(word);
      else this.args.push(word);
      if (this.help) return;
      if (this.args.length > 0 && this.#grammar.flagPosition === "before-arguments") {
        this.args.push(...this.#words);
        return;
      }
    }
  }

  #readLong(word: string): void {
    const [given, input] = cut(word.slice(2), "=");
    if (given === "help") {
      this.help = true;
      return;
    }
    const [name = given, flag] =
      Object.entries(this.#grammar.flags).find(
        ([own, { aliases = [] }]) => own === given || aliases.includes(given),
      ) ?? [];
    if (flag === undefined) throw this.#unknown(given);
    if (input === undefined) this.#checkNoSeparateValue(name, flag);
    this.#set(name, flag, input ?? this.#valueAfter(flag, `--${given}`));
  }

  #readShorts(word: string): void {
    let letters = word.slice(1);
    while (letters !== "") {
      const letter = letters.slice(0, 1);
      const rest = letters.slice(1);
      const [name, flag] = this.#byLetter(letter);
      if (flag === undefined) {
        if (letter !== "h") throw this.#unknownLetter(letter, word);
        this.help = true;
        return;
      }
      const attached = rest.startsWith("=") && letters.length > 2;
      if (attached || (flag.valueType !== undefined && rest !== "")) {
        this.#set(name, flag, attached ? rest.slice(1) : rest);
        return;
      }
      if (rest === "") this.#checkNoSeparateValue(name, flag);
      this.#set(name, flag, this.#valueAfter(flag, `'${letter}' in ${word}`));
      letters = rest;
    }
  }

  #byLetter(letter: string): [name: string, flag: Flag<unknown> | undefined] {
    const found = Object.entries(this.#grammar.flags).find(([, flag]) => flag.short === letter);
    return found ?? ["", undefined];
  }

  /**
   * A switch without a value means true; any other flag takes the next word, even one with a dash.
   */
  #valueAfter(flag: Flag<unknown>, shown: string): string {
    if (flag.valueType === undefined) return "true";
    const next = this.#words.shift();
    if (next === undefined) throw this.#error(`flag needs an argument: ${shown}`);
    return next;
  }

  /** Docker would turn the switch on, and take `false` for the name of a stack or an image. */
  #checkNoSeparateValue(name: string, flag: Flag<unknown>): void {
    const [next = ""] = this.#words;
    if (flag.valueType !== undefined || !/^(?:true|false)$/i.test(next)) return;
    throw this.#error(
      `--${name} takes no separate value: write --${name}=${next}, or put -- before "${next}" if it is a name`,
    );
  }

  #set(name: string, flag: Flag<unknown>, input: string): void {
    try {
      this.values[name] = flag.parse(input, this.values[name]);
    } catch (cause) {
      if (!(cause instanceof BadValueError)) throw cause;
      throw this.#error(
        `invalid argument "${input}" for "${flagLabel(name, flag)}" flag: ${cause.message}`,
      );
    }
  }

  #unknown(given: string): FlagError {
    const meant = nearest(given === "dry-run" ? "plan" : given, Object.keys(this.#grammar.flags));
    const hint = meant === undefined ? "" : `; did you mean --${meant}?`;
    return this.#error(`unknown flag: --${given}${hint}`);
  }

  #unknownLetter(letter: string, word: string): FlagError {
    const isFileFlagOfCompose = letter === "f" && "compose-file" in this.#grammar.flags;
    const hint = isFileFlagOfCompose ? "; did you mean -c for the Compose file?" : "";
    return this.#error(`unknown shorthand flag: '${letter}' in ${word}${hint}`);
  }

  #error(message: string): FlagError {
    return new FlagError(message, this.#grammar.commandPath);
  }
}

/** `-e, --env`, or `--replicas` for a flag without a letter. */
function flagLabel(name: string, flag: Flag<unknown>): string {
  return flag.short === undefined ? `--${name}` : `-${flag.short}, --${name}`;
}

/** Go's `strings.Cut`: the text before and after the first `separator`. */
export function cut(text: string, separator: string): [before: string, after: string | undefined] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + separator.length)];
}
