/**
 * `npm run fuzz`: gives random inputs to all parsers, and prints each failure with its input and the
 * command to replay it.
 */
import { Command, InvalidArgumentError } from "commander";
import * as fc from "fast-check";

import { PARSERS } from "./parsers.js";
import { PROPERTIES } from "./properties.js";

interface Flags {
  readonly seed: number;
  readonly runs: number;
  readonly only?: string;
}

/** Ten minutes for all parsers. */
const RUNS = 50;

await new Command("npm run fuzz --")
  .description("Random inputs for all parsers.")
  .option("--seed <number>", "repeats the inputs of an earlier run", wholeNumber, randomSeed())
  .option("--runs <number>", "how many times more inputs than the unit tests", wholeNumber, RUNS)
  .option("--only <name>", "only parsers whose name contains this")
  .action(fuzz)
  .parseAsync();

async function fuzz({ only = "", runs, seed }: Flags): Promise<void> {
  console.log(`seed ${seed}`);
  for (const parser of PARSERS.filter(({ name }) => name.includes(only))) {
    for (const { name, of, quickRuns } of PROPERTIES) {
      try {
        await fc.assert<unknown>(of(parser), { seed, numRuns: runs * quickRuns });
      } catch (error) {
        console.log(`\n${parser.name}: ${name}: failed`);
        console.log(error);
        console.log(
          `replay: npm run fuzz -- --seed ${seed} --runs ${runs} --only "${parser.name}"`,
        );
        process.exitCode = 1;
      }
    }
    console.log(`${parser.name}: done`);
  }
}

function randomSeed(): number {
  return crypto.getRandomValues(new Int32Array(1))[0] ?? 0;
}

function wholeNumber(text: string): number {
  if (!/^-?\d+$/.test(text)) throw new InvalidArgumentError("must be a whole number");
  return Number(text);
}
