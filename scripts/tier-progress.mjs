/** Executes the runs of the release tier or the nightly tier, and records each that passes, so that it can continue. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { runTests } from "./test-runs.mjs";

/** @typedef {import("./test-runs.mjs").Summary} Summary */
/**
 * @typedef {object} Neighbours which runs may share the machine with a run
 * @property {boolean} [isAlone] None may.
 * @property {boolean} [hasDatabase] No other run with a database may.
 */
/** @typedef {import("./test-runs.mjs").TestRun & Readonly<Neighbours>} Run */
/** @typedef {Map<string, Summary>} PassedRuns by their names */

/** Most runs wait for timers and hosts, so three of them keep two cores busy. */
const PARALLEL_RUNS = 3;

export class UsageError extends Error {}

/**
 * @param {readonly Run[]} runs
 * @param {{ tier: string, checkout: string, start: "afresh" | "continue" }} progress `afresh` forgets these runs only
 * @returns {Promise<Summary[]>} also of the runs that have passed before
 * @throws UsageError if the progress to continue belongs to other sources
 */
export async function runTier(runs, { tier, checkout, start }) {
  const file = join(checkout, "node_modules", ".cache", "skep", `${tier}-progress.json`);
  const commit = unchangedCommit(checkout);
  const passed = start === "continue" ? progressToContinue(file, commit) : progressOf(file, commit);
  if (start === "afresh") for (const { name } of runs) passed.delete(name);
  if (commit !== undefined) store(file, commit, passed);
  const summaries = runs.map(({ name }) => passed.get(name)).filter((run) => run !== undefined);
  if (summaries.length > 0) console.log(`${summaries.length} runs have passed before`);

  /** @type {(queue: Run[], output: "alone" | "shared") => Promise<void>} */
  const work = async (queue, output) => {
    for (let run = queue.shift(); run !== undefined; run = queue.shift()) {
      console.log(`\nstarting ${run.name} (${summaries.length} of ${runs.length} have ended)`);
      const startedMs = performance.now();
      const summary = await runTests(run, output);
      const seconds = Math.round((performance.now() - startedMs) / 1_000);
      const hasPassed = summary.failures.length === 0;
      console.log(`\n${run.name} has ${hasPassed ? "passed" : "failed"} after ${seconds} s`);
      summaries.push(summary);
      // A run during which the sources were changed says nothing about the commit.
      if (hasPassed && commit !== undefined && unchangedCommit(checkout) === commit)
        store(file, commit, passed.set(run.name, summary));
    }
  };
  const left = runs.filter(({ name }) => !passed.has(name));
  const alone = left.filter(({ isAlone }) => isAlone === true);
  const parallel = left.filter(({ isAlone }) => isAlone !== true);
  const withDatabase = parallel.filter(({ hasDatabase }) => hasDatabase === true);
  const others = parallel.filter(({ hasDatabase }) => hasDatabase !== true);
  await work(alone, "alone");
  const lanes = Array.from({ length: PARALLEL_RUNS }, async (_, lane) => {
    if (lane === 0) await work(withDatabase, "shared");
    await work(others, "shared");
  });
  await Promise.all(lanes);
  return summaries;
}

/**
 * Deals the runs out in turns, so that each shard gets some of the long ones.
 * @template T
 * @param {readonly T[]} runs
 * @param {string} shard such as `2/6`
 * @throws UsageError
 */
export function shardOf(runs, shard) {
  const [, number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (number < 1 || number > count)
    throw new UsageError(`"${shard}" is no shard: write 2/6 for the second of six`);
  return runs.filter((_run, index) => index % count === number - 1);
}

/**
 * @param {string} checkout
 * @returns {string | undefined} undefined if files differ from the commit, or if there is none
 */
function unchangedCommit(checkout) {
  /** @param {string[]} args */
  const git = (args) => spawnSync("git", args, { cwd: checkout, encoding: "utf8" });
  const head = git(["rev-parse", "--short=12", "HEAD"]);
  if (head.status !== 0 || git(["status", "--porcelain"]).stdout !== "") return undefined;
  return head.stdout.trim();
}

/**
 * @param {string} file
 * @param {string | undefined} commit
 * @returns {PassedRuns}
 * @throws UsageError
 */
function progressToContinue(file, commit) {
  if (commit === undefined)
    throw new UsageError("--continue needs a commit without changed files: commit or stash them");
  const recorded = read(file).commit;
  if (recorded !== undefined && recorded !== commit)
    throw new UsageError(
      `the recorded runs belong to commit ${recorded}, not to ${commit}: start without --continue`,
    );
  return progressOf(file, commit);
}

/**
 * @param {string} file
 * @param {string | undefined} commit
 * @returns {PassedRuns}
 */
function progressOf(file, commit) {
  const recorded = read(file);
  return new Map(recorded.commit === commit ? recorded.passed : []);
}

/**
 * @param {string} file
 * @returns {{ commit?: string, passed?: [string, Summary][] }}
 */
function read(file) {
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
}

/**
 * @param {string} file
 * @param {string} commit
 * @param {PassedRuns} passed
 */
function store(file, commit, passed) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, JSON.stringify({ commit, passed: [...passed] }));
  renameSync(`${file}.new`, file);
}
