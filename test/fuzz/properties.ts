/** What holds for every parser, whatever its input is. */
import * as fc from "fast-check";

import { ClusterError } from "../../shared/errors/cluster-error.js";
import { PARSE_ERRORS, type ParserCase } from "./parsers.js";

export interface ParserProperty {
  readonly name: string;
  readonly of: (
    parser: ParserCase,
  ) => fc.Property<[string]> | fc.Property<[string, string, string]>;
  /** Runs in the unit tests. */
  readonly quickRuns: number;
}

const LENGTH = 100_000;
/** Most parsers need some ms. */
const SHORT_TIME_MS = 500;
/** For a tenth of the length. Quadratic time is a hundredfold. */
const GROWTH_MAX = 30;

export const PROPERTIES: readonly ParserProperty[] = [
  {
    name: "an invalid input is refused with an error for its user",
    of: (parser) => fc.property(texts(parser, 30), (text) => parseOrRefuse(parser, text)),
    quickRuns: 200,
  },
  {
    name: "the time grows no faster than the input",
    of: (parser) =>
      fc.property(texts(parser, 2), texts(parser, 3), texts(parser, 2), (start, repeated, end) => {
        const timeMs = (length: number): number => {
          const count = Math.floor(length / Math.max(1, repeated.length));
          return cpuTimeMs(() => parseOrRefuse(parser, start + repeated.repeat(count) + end));
        };
        const firstMs = timeMs(LENGTH);
        if (firstMs < SHORT_TIME_MS) return;
        // One measurement can include the collection of what other tests have left on the heap.
        const longMs = Math.min(firstMs, timeMs(LENGTH));
        if (longMs < SHORT_TIME_MS) return;
        const shortMs = timeMs(LENGTH / 10);
        if (longMs > GROWTH_MAX * shortMs)
          throw new Error(`${LENGTH} characters take ${longMs} ms, a tenth of them ${shortMs} ms`);
      }),
    quickRuns: 10,
  },
];

/** Counts only this thread, because other programs and the threads of the garbage collector use the processor too. */
function cpuTimeMs(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

function texts({ parts }: ParserCase, count: number): fc.Arbitrary<string> {
  const known = parts.split(" ").map((part) => part.replaceAll("␣", " ").replaceAll("⏎", "\n"));
  const part = fc.oneof(
    { weight: 9, arbitrary: fc.constantFrom(...known) },
    { weight: 1, arbitrary: fc.string({ unit: "binary", maxLength: 3 }) },
  );
  return fc.array(part, { maxLength: count }).map((all) => all.join(""));
}

function parseOrRefuse(parser: ParserCase, text: string): void {
  try {
    parser.parse(text);
  } catch (error) {
    const isExpected =
      error instanceof ClusterError || PARSE_ERRORS.some((known) => error instanceof known);
    if (!isExpected) throw error;
  }
}
