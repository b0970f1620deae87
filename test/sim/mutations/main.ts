/**
 * `npm run mutate`: applies each mutant to a copy of the project, one at a time, and runs the test
 * that must detect it. Fails if one is not detected, or if the gate detects too few; with `--write`,
 * updates `README.md`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { Command, InvalidArgumentError } from "commander";
import { format } from "oxfmt";

import { detectBySeeds } from "./detect-by-seeds.js";
import { checkTestsPass, detectByTests } from "./detect-by-tests.js";
import { type Detection, isSimulation, type Mutant } from "./mutant.js";
import { MUTANTS } from "./mutants.js";
import { type Outcomes, seedOnPage, tableOf, verdictOf } from "./mutation-table.js";
import { ProjectCopy } from "./project-copy.js";

interface Flags {
  readonly only?: string;
  readonly by?: string;
  readonly workers: number;
  readonly write?: true;
}

/** The compiled file is in `dist/test/sim/mutations/`. */
const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const PAGE = join(ROOT, "test", "sim", "mutations", "README.md");

const DETAIL_LENGTH_MAX = 120;

const program = new Command("npm run mutate --")
  .description("Applies deliberate bugs, one at a time, and checks that a test detects each")
  .option("--only <text>", "only the mutants with this text in their names")
  .option("--by <text>", "only the mutants that this detects, such as cluster or a test file")
  .option("--workers <number>", "how many mutants at a time", wholeNumber, availableParallelism())
  .option("--write", "write the results into README.md");
program.parse();
// Node parses this file at the start of each child process, and none of them needs it.
delete process.env["NODE_EXTRA_CA_CERTS"];
await mutate(program.opts<Flags>());

async function mutate({ only = "", by = "", workers, write }: Flags): Promise<void> {
  const wanted = MUTANTS.filter(
    ({ name, caughtBy }) => name.includes(only) && caughtBy.includes(by),
  );
  if (wanted.length === 0) program.error("no mutant matches");
  const page = readFileSync(PAGE, "utf8");
  const outcomes = await detectAll(wanted, page, Math.max(1, Math.min(workers, wanted.length)));
  if (write === true) {
    const { code } = await format(PAGE, tableOf(MUTANTS, outcomes, page), { printWidth: 100 });
    writeFileSync(PAGE, code);
  }
  const { summary, failures } = verdictOf(MUTANTS, outcomes);
  console.log([...failures, summary].join("\n"));
  if (failures.length > 0) process.exitCode = 1;
}

async function detectAll(
  mutants: readonly Mutant[],
  page: string,
  workers: number,
): Promise<Outcomes> {
  const outcomes = new Map<Mutant, Detection | undefined>();
  const queue = [...mutants];
  const tests = mutants.map(({ caughtBy }) => caughtBy).filter((by) => !isSimulation(by));
  const work = async (worker: number): Promise<void> => {
    using copy = new ProjectCopy(ROOT);
    if (worker === 0) await checkTestsPass(copy.root, tests);
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const startMs = performance.now();
      const detection = await detect(copy, mutant, page);
      outcomes.set(mutant, detection);
      const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
      console.log(`${mutant.name} (${seconds} s)\n  ${describeDetection(detection)}`);
    }
  };
  // After an error, the other workers finish their mutant and remove their copy.
  const ends = await Promise.allSettled(
    Array.from({ length: workers }, (_, worker) => work(worker).finally(() => queue.splice(0))),
  );
  for (const end of ends) if (end.status === "rejected") throw end.reason;
  return outcomes;
}

async function detect(
  copy: ProjectCopy,
  mutant: Mutant,
  page: string,
): Promise<Detection | undefined> {
  using _applied = copy.apply(mutant);
  const { name, caughtBy } = mutant;
  return isSimulation(caughtBy)
    ? await detectBySeeds(copy.root, caughtBy, seedOnPage(page, name))
    : await detectByTests(copy.root, caughtBy);
}

function describeDetection(detection: Detection | undefined): string {
  if (detection === undefined) return "NOT DETECTED";
  const { tier, violation, detail } = detection;
  const seed = violation === undefined ? "" : `seed ${violation.seed}: ${violation.property}: `;
  return `${tier}: ${seed}${detail.slice(0, DETAIL_LENGTH_MAX).replaceAll("\n", " ")}`;
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("a whole number is needed");
  return Number(text);
}
