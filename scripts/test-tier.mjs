/**
 * `npm run test:release` and `npm run test:nightly`, with `[-- [--continue] [--list] [--shard N/COUNT] [subjects]]`:
 * the tests that the gate leaves out. `--continue` leaves out the runs that have passed on this commit.
 */
import { parseArgs } from "node:util";

import { prepareCheckout, ROOT } from "./bootstrap.mjs";
import { report } from "./test-runs.mjs";
import { runTier, shardOf, UsageError } from "./tier-progress.mjs";
import { runsOfTier } from "./tiers.mjs";

try {
  await testTier();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

async function testTier() {
  const { values, positionals } = readArguments();
  const [tier, ...subjects] = positionals;
  if (tier !== "release" && tier !== "nightly")
    throw new UsageError("the first argument must be the tier: release or nightly");
  checkSubjects(tier, subjects);
  const runs = shardOf(runsOfTier(tier, subjects), values.shard);
  if (values.list === true) {
    for (const run of runs) console.log(lineOf(run));
    return;
  }
  prepareCheckout();
  const start = values.continue === true ? "continue" : "afresh";
  report(await runTier(runs, { tier, checkout: ROOT, start }));
}

/** @param {import("./tiers.mjs").TierRun} run */
function lineOf({ subjects, name }) {
  const listed = subjects.join(", ");
  return listed === name ? name : `${listed.padEnd(12)}${name}`;
}

/**
 * @param {import("./tiers.mjs").Tier} tier
 * @param {readonly string[]} chosen
 */
function checkSubjects(tier, chosen) {
  const subjects = [...new Set(runsOfTier(tier).flatMap((run) => run.subjects))].sort();
  const unknown = chosen.find((name) => !subjects.includes(name));
  if (unknown !== undefined)
    throw new UsageError(
      `the ${tier} tier has no subject "${unknown}": its subjects are ${subjects.join(", ")}`,
    );
}

function readArguments() {
  try {
    return parseArgs({
      options: {
        continue: { type: "boolean" },
        list: { type: "boolean" },
        shard: { type: "string", default: "1/1" },
      },
      allowPositionals: true,
    });
  } catch (cause) {
    throw new UsageError(/** @type {Error} */ (cause).message, { cause });
  }
}
