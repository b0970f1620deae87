/**
 * Flags as data: name, type, parser. The parser, `--help` and shell completion use the same table.
 */
import type { CompletionSource } from "./completion-sources.js";

export interface Flag<T> {
  /** One letter, without its dash. */
  readonly short?: string | undefined;
  /** Other spellings of the name, which are accepted and not shown. */
  readonly aliases?: readonly string[] | undefined;
  /** The alias that existing scripts use. `--help` says what it is called now. */
  readonly formerName?: string | undefined;
  /** The type of the value as shown by `--help` (`string`, `list`, …); undefined for a switch. */
  readonly valueType?: string | undefined;
  readonly summary: string;
  readonly completion?: CompletionSource | undefined;
  /**
   * @param before the value so far, for a repeatable flag
   * @throws BadValueError
   */
  parse(text: string, before: T | undefined): T;
}

export type FlagSet = Readonly<Record<string, Flag<unknown>>>;

/**
 * Only the flags that were given have a value, so that an update can leave other settings
 * unchanged.
 */
export type FlagValues<F extends FlagSet> = {
  readonly [Name in keyof F]?: F[Name] extends Flag<infer T> ? T : never;
};

export interface FlagOptions {
  readonly short?: string;
  readonly aliases?: readonly string[];
  readonly completion?: CompletionSource;
}

/** A flag whose last value wins. */
export function single<T>(
  valueType: string,
  summary: string,
  parse: (text: string) => T,
  options: FlagOptions = {},
): Flag<T> {
  return { ...options, valueType, summary, parse: (text) => parse(text) };
}

/** A repeatable flag that collects a list. */
export function repeatable<T>(
  valueType: string,
  summary: string,
  parse: (text: string) => T,
  options: FlagOptions = {},
): Flag<T[]> {
  return {
    ...options,
    valueType,
    summary,
    parse: (text, before = []) => [...before, parse(text)],
  };
}

export function text(summary: string, options: FlagOptions = {}): Flag<string> {
  return single("string", summary, (input) => input, options);
}

export function list(summary: string, options: FlagOptions = {}): Flag<string[]> {
  return repeatable("list", summary, (input) => input, options);
}
