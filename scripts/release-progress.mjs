/** Executes the runs of the release tier, and records each that passes, so that it can continue. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

import { runTests } from "./test-runs.mjs";

/** @typedef {import("./test-runs.mjs").Summary} Summary */
/** @typedef {import("./test-runs.mjs").TestRun & { readonly isAlone: boolean }} Run */

/** Runs that need not be alone often wait, and seldom use more than one core. */
const PARALLEL_RUNS = 2;

/**
 * @param {readonly Run[]} runs
 * @param {{ file: string, start: "afresh" | "continue" }} progress `afresh` forgets these runs only
 * @returns {Promise<Summary[]>} also of the runs that have passed before
 */
export async function runRelease(runs, { file, start }) {
  /** @type {Map<string, Summary>} */
  const passed = new Map(existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : []);
  const store = () => {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(`${file}.new`, JSON.stringify([...passed]));
    renameSync(`${file}.new`, file);
  };
  if (start === "afresh") for (const { name } of runs) passed.delete(name);
  store();
  const summaries = runs.flatMap(({ name }) => passed.get(name) ?? []);
  if (summaries.length > 0) console.log(`${summaries.length} runs have passed before`);

  /** @type {(queue: Run[], output: "alone" | "shared") => Promise<void>} */
  const work = async (queue, output) => {
    for (let run = queue.shift(); run !== undefined; run = queue.shift()) {
      console.log(`\nstarting ${run.name} (${summaries.length} of ${runs.length} have ended)`);
      const summary = await runTests(run, output);
      summaries.push(summary);
      if (summary.failures.length === 0) passed.set(run.name, summary);
      store();
    }
  };
  const left = runs.filter(({ name }) => !passed.has(name));
  const parallel = left.filter(({ isAlone }) => !isAlone);
  await work(
    left.filter(({ isAlone }) => isAlone),
    "alone",
  );
  await Promise.all(Array.from({ length: PARALLEL_RUNS }, () => work(parallel, "shared")));
  return summaries;
}
