/**
 * Generates `test/sim/mutations/README.md`, and judges a run. The page holds nothing that differs
 * between two runs on the same sources, such as messages, or the seeds of property tests.
 */
import type { Detection, Mutant } from "./mutant.js";

/** Undefined: not detected. */
export type Outcomes = ReadonlyMap<Mutant, Detection | undefined>;

/** The gate alone must detect this share of all mutants. */
const GATE_PERCENT_MIN = 85;

const PREFACE = `# Mutation tests

The release tier generates this page with \`npm run mutate -- --write\`. It applies each of these deliberate bugs
(mutants) to a copy of the sources, one at a time, and runs what must detect it: a test file, a transcript, or the
seeds of a simulation. \`npm run sim -- --from SEED --seeds 1\` replays a seed, with \`--cluster\` one of the cluster
simulation. The mutants are defined in this directory, and a unit test checks that they still apply to the sources.

The tier is \`gate\` if \`.ci/run\` detects the mutant, and \`release\` if that takes the further seeds of
\`npm run test:release\`. The run fails if a mutant is not detected, or if the gate detects less than ${GATE_PERCENT_MIN} % of them.

| bug | in | tier | detected by | violated invariant |
| --- | --- | --- | --- | --- |
`;

/** @param page the existing page, whose rows are kept for mutants that were not run */
export function tableOf(mutants: readonly Mutant[], tried: Outcomes, page: string): string {
  const rows = mutants.flatMap((mutant) =>
    tried.has(mutant) ? rowOf(mutant, tried.get(mutant)) : (rowOnPage(page, mutant.name) ?? []),
  );
  return `${PREFACE}${rows.join("\n")}\n`;
}

/** The seed that detected a mutant, according to the page. */
export function seedOnPage(page: string, name: string): number | undefined {
  const [, seed] =
    /\| (?:cluster )?simulation, seed (\d+) /.exec(rowOnPage(page, name) ?? "") ?? [];
  return seed === undefined ? undefined : Number(seed);
}

/** The gate's share has a limit only if all of `mutants` were run. */
export function verdictOf(
  mutants: readonly Mutant[],
  tried: Outcomes,
): { readonly summary: string; readonly failures: readonly string[] } {
  const inGate = [...tried.values()].filter((detection) => detection?.tier === "gate").length;
  const percent = Math.floor((100 * inGate) / tried.size);
  const undetected = [...tried.keys()].filter((mutant) => tried.get(mutant) === undefined);
  const failures = undetected.map(({ name }) => `not detected: ${name}`);
  if (tried.size === mutants.length && percent < GATE_PERCENT_MIN) {
    failures.push(`the gate must detect at least ${GATE_PERCENT_MIN} %: add direct tests`);
  }
  const detected = `${tried.size - undetected.length} of ${tried.size} mutants detected`;
  return { summary: `${detected}, ${inGate} (${percent} %) by the gate alone`, failures };
}

function rowOnPage(page: string, name: string): string | undefined {
  return page.split("\n").find((line) => line.split("|")[1]?.trim() === name);
}

function rowOf({ name, file, caughtBy }: Mutant, detection: Detection | undefined): string {
  if (detection === undefined) return `| ${name} | \`${file}\` | not detected | | |`;
  const { tier, violation } = detection;
  const by = violation === undefined ? `\`${caughtBy}\`` : `${caughtBy}, seed ${violation.seed}`;
  return `| ${name} | \`${file}\` | ${tier} | ${by} | ${violation?.property ?? ""} |`;
}
