/** Flags for amounts with units: durations, bytes and CPUs. */
import { parseGoDuration } from "../../shared/core/time.js";
import { BadValueError } from "../errors.js";
import { type Flag, type FlagOptions, single } from "./flag.js";

const BYTES = /^(\d+(?:\.\d*)?|\.\d+) ?([a-z]*)$/i;
const BYTES_PER_UNIT: Readonly<Record<string, number>> = {
  "": 1,
  b: 1,
  k: 2 ** 10,
  m: 2 ** 20,
  g: 2 ** 30,
  t: 2 ** 40,
  p: 2 ** 50,
};

const NANO_DIGITS = 9;
/** Docker's amounts are signed 64-bit integers. */
const PAST_INT64 = 2 ** 63;

export function duration(summary: string, options: FlagOptions = {}): Flag<number> {
  return single("duration", summary, parseDuration, options);
}

export function positiveDuration(summary: string, options: FlagOptions = {}): Flag<number> {
  const parse = (input: string): number => {
    const durationNs = parseDuration(input);
    if (durationNs < 0) throw new BadValueError("duration cannot be negative");
    return durationNs;
  };
  return single("duration", summary, parse, options);
}

export function bytes(summary: string, options: FlagOptions = {}): Flag<number> {
  return single("bytes", summary, parseBytes, options);
}

export function cpus(summary: string, options: FlagOptions = {}): Flag<number> {
  return single("decimal", summary, parseNanoCpus, options);
}

/**
 * Nanoseconds in Go's notation: `10s`, `1m30s`, `1.5h`, `-1s`, `0`.
 *
 * @throws BadValueError
 */
export function parseDuration(input: string): number {
  const parsed = parseGoDuration(input);
  if ("problem" in parsed) throw new BadValueError(parsed.problem);
  const rounded = Math.round(Math.abs(parsed.ns));
  if (rounded >= PAST_INT64) throw new BadValueError("is too long (at most 2562047h47m16s)");
  return Math.sign(parsed.ns) * rounded;
}

/**
 * Bytes in Docker's notation: `64m`, `1.5g`, `512 KiB`; all units are powers of 1,024.
 *
 * @throws BadValueError
 */
export function parseBytes(input: string): number {
  const [, amount = "", suffix = ""] = BYTES.exec(input) ?? [];
  if (amount === "") throw new BadValueError("must be a size such as 64m or 1.5g");
  const unit = suffix.toLowerCase();
  const letter = /^([kmgtp]?)(i?b)?$/.exec(unit)?.[1];
  // "ib" alone is not a unit: the i needs a letter before it.
  const perUnit = letter === undefined || unit === "ib" ? undefined : BYTES_PER_UNIT[letter];
  if (perUnit === undefined) {
    throw new BadValueError(`invalid suffix: '${unit}' (use b, k, m, g, t or p)`);
  }
  const size = Math.trunc(Number(amount) * perUnit);
  if (size >= PAST_INT64) throw new BadValueError("is too large");
  return size;
}

/**
 * Nano CPUs from a decimal (`0.5`, `2`, `1e-1`) or a fraction (`1/4`).
 *
 * @throws BadValueError
 */
export function parseNanoCpus(input: string): number {
  const [, whole, numerator, denominator] =
    /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)$|^([+-]?\d+)\/(\d+)$/i.exec(input) ?? [];
  if (whole !== undefined) return exact(scaled(whole));
  if (numerator === undefined || Number(denominator) === 0) {
    throw new BadValueError("must be a number of CPUs such as 0.5 or 2");
  }
  return exact((Number(numerator) * 10 ** NANO_DIGITS) / Number(denominator));
}

/** Shifts the decimal point in the text: `0.1 * 1e9` is exact, `0.29 * 1e9` is not. */
function scaled(decimal: string): number {
  const [mantissa = "", exponent = "0"] = decimal.toLowerCase().split("e");
  return Number(`${mantissa}e${Number(exponent) + NANO_DIGITS}`);
}

function exact(nanoCpus: number): number {
  if (!Number.isInteger(nanoCpus)) throw new BadValueError("value is too precise");
  if (Math.abs(nanoCpus) >= PAST_INT64) throw new BadValueError("is too large");
  return nanoCpus;
}
