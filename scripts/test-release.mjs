/**
 * `npm run test:release [-- [--continue] [--list] [subjects]]`: the tests that the gate leaves out,
 * with full counts and limits of latency. `--continue` leaves out what has passed since the last
 * start without it.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";

import { prepareCheckout, ROOT } from "./bootstrap.mjs";
import { runRelease } from "./release-progress.mjs";
import { report } from "./test-runs.mjs";
import { PARALLEL_SUBJECTS, releaseRuns } from "./tiers.mjs";

const all = releaseRuns();
const subjects = [...new Set(all.map(({ subject }) => subject))].sort();
const { values, positionals } = readArguments();
const chosen = all.filter(
  ({ subject }) => positionals.length === 0 || positionals.includes(subject),
);

if (values.list === true) {
  for (const { subject, name } of chosen) console.log(`${subject.padEnd(12)}${name}`);
} else {
  prepareCheckout();
  const runs = chosen.map((run) => ({ ...run, isAlone: !PARALLEL_SUBJECTS.includes(run.subject) }));
  const file = join(ROOT, "node_modules", ".cache", "skep", "release-progress.json");
  report(await runRelease(runs, { file, start: values.continue === true ? "continue" : "afresh" }));
}

function readArguments() {
  try {
    const parsed = parseArgs({
      options: { continue: { type: "boolean" }, list: { type: "boolean" } },
      allowPositionals: true,
    });
    const unknown = parsed.positionals.find((name) => !subjects.includes(name));
    if (unknown === undefined) return parsed;
    throw new Error(`no subject "${unknown}": the subjects are ${subjects.join(", ")}`);
  } catch (error) {
    console.error(/** @type {Error} */ (error).message);
    return process.exit(1);
  }
}
