/** Runs test programs, and reports their results together. */
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { ROOT } from "./bootstrap.mjs";

/**
 * @typedef {object} TestRun
 * @property {string} name
 * @property {readonly string[]} command writes its summary to the file in `SKEP_TEST_SUMMARY`;
 *   otherwise it counts as one test
 * @property {NodeJS.ProcessEnv} [env] in addition to this process's
 *
 * @typedef {{ readonly name: string, readonly reason: string }} Named
 *
 * @typedef {object} Summary
 * @property {number} passed
 * @property {readonly Named[]} failures
 * @property {readonly Named[]} skipped
 * @property {readonly { readonly name: string, readonly seconds: number }[]} files
 */

const SLOWEST_SHOWN = 10;

/** @type {Summary} */
const NOTHING = { passed: 0, failures: [], skipped: [], files: [] };

/**
 * @param {TestRun} run
 * @param {"alone" | "shared"} output `shared` with other runs: only whole lines are passed on
 * @returns {Promise<Summary>}
 */
export async function runTests({ name, command: [program = "", ...args], env }, output) {
  const folder = mkdtempSync(join(tmpdir(), "skep-summary-"));
  const file = join(folder, "summary.json");
  const out = output === "alone" ? "inherit" : "pipe";
  const child = spawn(program, args, {
    cwd: ROOT,
    env: { ...process.env, ...env, SKEP_TEST_SUMMARY: file },
    stdio: ["ignore", out, out],
  });
  for (const input of [child.stdout, child.stderr])
    if (input !== null) createInterface({ input }).on("line", console.log);
  /** @type {string} */
  const status = await new Promise((resolve) => {
    child.on("error", ({ message }) => resolve(message));
    child.on("close", (code, signal) => resolve(String(code ?? signal)));
  });
  /** @type {Summary} */
  const summary = existsSync(file)
    ? JSON.parse(readFileSync(file, "utf8"))
    : { ...NOTHING, passed: status === "0" ? 1 : 0 };
  rmSync(folder, { recursive: true });
  // It can fail without a failed test, for example at its start.
  if (status === "0" || summary.failures.length > 0) return summary;
  return { ...summary, failures: [{ name, reason: `ended with ${status}` }] };
}

/**
 * Prints the slowest files, the skipped and the failed tests, and the totals as the last line. Sets
 * the exit code, and passes the sum on if this program is itself a `TestRun`.
 * @param {readonly Summary[]} summaries
 */
export function report(summaries) {
  /** @type {Summary} */
  const total = {
    passed: summaries.reduce((sum, { passed }) => sum + passed, 0),
    failures: summaries.flatMap(({ failures }) => failures),
    skipped: summaries.flatMap(({ skipped }) => skipped),
    files: summaries.flatMap(({ files }) => files).toSorted((a, b) => b.seconds - a.seconds),
  };
  const file = process.env["SKEP_TEST_SUMMARY"];
  if (file !== undefined) writeFileSync(file, JSON.stringify(total));
  if (total.files.length > 0) console.log("\nslowest files:");
  for (const { name, seconds } of total.files.slice(0, SLOWEST_SHOWN))
    console.log(`${seconds.toFixed(1).padStart(7)} s  ${name}`);
  printNamed("skipped", total.skipped);
  printNamed("failed", total.failures);
  console.log(`\ntook ${Math.round(process.uptime())} s`);
  console.log(`${total.passed} passed, ${total.failures.length} failed`);
  if (total.failures.length > 0) process.exitCode = 1;
}

/**
 * @param {string} title
 * @param {readonly Named[]} tests
 */
function printNamed(title, tests) {
  if (tests.length > 0) console.log(`\n${title} (${tests.length}):`);
  for (const { name, reason } of tests) console.log(`  ${name}\n    ${reason}`);
}
