/** `npm run soak`: a whole site under visitors, amid the faults and the operator's work of one seed. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Command, InvalidArgumentError } from "commander";

import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { slowdown } from "../setup/patience.js";
import { CALM_MS } from "./calm.js";
import { Evidence } from "./evidence.js";
import { readStarts } from "./logs.js";
import { type PlannedStep, planStorm, withStarts } from "./plan.js";
import { runSoak, type Verdict } from "./run-soak.js";
import { STEP_KINDS } from "./steps.js";
import { lineOf, timelineOf } from "./timeline.js";

interface Flags {
  readonly seed: number;
  readonly minutes: number;
  readonly without?: readonly number[];
  readonly only?: readonly number[];
  readonly timesOf?: Evidence["startsMs"];
  readonly plan?: true;
  readonly keepLogs?: true;
}

const CALM_MINUTES = CALM_MS / MINUTE_MS;

const command = new Command("npm run soak --")
  .description("A site under visitors, amid faults and an operator's work. It needs root.")
  .requiredOption("--seed <number>", "chooses the steps", wholeNumber)
  .option("--minutes <number>", `the length, of which ${CALM_MINUTES} are calm`, minutes, 10)
  .option("--without <steps>", "leaves these steps out, such as 3,7", numbers)
  .option("--only <steps>", "leaves all other steps out", numbers)
  .option("--times-of <logs>", "begins each step when it began in that soak", startsIn)
  .option("--plan", "prints the steps, and runs nothing")
  .option("--keep-logs", "keeps the logs also if the soak passes");
await command.action(soak).parseAsync();

async function soak(flags: Flags): Promise<void> {
  const stormMs = flags.minutes * MINUTE_MS - CALM_MS;
  const chosen = chosenSteps(planStorm(flags.seed, stormMs, STEP_KINDS), flags);
  const steps = flags.timesOf === undefined ? chosen : withStarts(chosen, flags.timesOf);
  if (flags.plan === true) {
    for (const step of steps) console.log(describeStep(step));
    return;
  }
  const logs = mkdtempSync(join(tmpdir(), `skep-soak-${flags.seed}-`));
  const evidence = new Evidence((event) => console.log(lineOf(event)));
  evidence.note("soak", `seed ${flags.seed}, with limits for a slowdown of ${slowdown()}`);
  const verdicts = await runSoak({ steps, stormMs, evidence, logs, signal: interruption() }).catch(
    (error: unknown) => [{ check: "the soak runs to its end", findings: [String(error)] }],
  );
  const failed = verdicts.filter(({ findings }) => findings.length > 0);
  if (failed.length > 0) printFailure(failed, evidence, flags, logs);
  if (failed.length > 0 || flags.keepLogs === true) console.log(`The logs are in ${logs}.`);
  else rmSync(logs, { recursive: true });
  console.log(`\ntook ${Math.round(process.uptime())} s`);
  console.log(`${verdicts.length - failed.length} passed, ${failed.length} failed`);
  // After an error or an interruption, steps may still wait for the laboratory that is gone.
  process.stdout.write("", () => process.exit(failed.length > 0 ? 1 : 0));
}

function chosenSteps(steps: readonly PlannedStep[], { only, without = [] }: Flags): PlannedStep[] {
  const unknown = [...(only ?? []), ...without].find((n) => n < 1 || n > steps.length);
  if (unknown !== undefined)
    command.error(`There is no step ${unknown}: this storm has ${steps.length} steps.`);
  return steps.filter(
    ({ number }) => !without.includes(number) && only?.includes(number) !== false,
  );
}

function describeStep({ atMs, lane, number, title }: PlannedStep): string {
  const time = `${Math.round(atMs / SECOND_MS)} s`;
  return `${String(number).padStart(3)}  ${time.padStart(6)}  ${lane.padEnd(10)}${title}`;
}

function printFailure(
  failed: readonly Verdict[],
  evidence: Evidence,
  flags: Flags,
  logs: string,
): void {
  console.log(`\nThe timeline of seed ${flags.seed}, with the failed requests:\n`);
  for (const line of timelineOf(evidence)) console.log(line);
  for (const { check, findings } of failed) {
    console.log(`\nSeed ${flags.seed} has failed the check "${check}":`);
    for (const finding of findings) console.log(`  ${finding.replaceAll("\n", "\n    ")}`);
  }
  const replay = `npm run soak -- --seed ${flags.seed} --minutes ${flags.minutes} --times-of ${logs}`;
  console.log(`\n\`${replay}\` replays it, and \`--without\` or \`--only\` leaves steps out.`);
}

function interruption(): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"])
    process.once(name, () => controller.abort(new Error(`the soak has got ${name}`)));
  return controller.signal;
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("It must be a whole number.");
  return Number(text);
}

function minutes(text: string): number {
  if (wholeNumber(text) < CALM_MINUTES)
    throw new InvalidArgumentError(`The calm alone takes ${CALM_MINUTES} minutes.`);
  return Number(text);
}

function startsIn(logs: string): Evidence["startsMs"] {
  const starts = readStarts(logs);
  if (starts === undefined) throw new InvalidArgumentError("It has no logs of a soak.");
  return starts;
}

function numbers(text: string): number[] {
  return text.split(",").map(wholeNumber);
}
