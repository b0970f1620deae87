/**
 * `npm run check [-- steps]`: runs all static checks, or the given ones, in parallel on all cores.
 * A failure does not stop the others; the end lists the failed steps.
 */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";

import { CDK_FOLDER, ensureInstalled, ensureProtoTypes, ROOT, SetupError } from "./bootstrap.mjs";

/**
 * @typedef {object} Step
 * @property {string} name
 * @property {readonly string[]} command a program of node_modules and its arguments
 * @property {(output: string) => string | undefined} [validate] returns an error for the output of a successful run
 */

const VITEST = ["vitest/vitest.mjs", "run"];

/** @type {readonly Step[]} slowest first */
const STEPS = [
  { name: "lint", command: ["oxlint/bin/oxlint", "."] },
  { name: "types", command: ["typescript/bin/tsc", "-p", "tsconfig.json"] },
  {
    name: "pure-core",
    command: ["typescript/bin/tsc", "-p", "tsconfig.core.json", "--listFiles"],
    validate: nodeTypesAmong,
  },
  { name: "dashboard-types", command: ["typescript/bin/tsc", "-p", "dashboard"] },
  { name: "aws-types", command: ["typescript/bin/tsc", "-p", CDK_FOLDER] },
  { name: "aws-template", command: [...VITEST, "--project", "aws-cdk"] },
  { name: "dead-code", command: ["knip/bin/knip.js"] },
  { name: "tidy", command: [...VITEST, "--project", "tidy"] },
  { name: "format", command: ["oxfmt/bin/oxfmt", "--check", "."] },
];

/** They read the types of the AWS CDK, or run it. */
const CDK_STEPS = ["lint", "aws-types", "aws-template"];

const steps = chosenSteps(process.argv.slice(2));
setUp();
const queue = [...steps];
/** @type {string[]} */
const failed = [];
await Promise.all(Array.from({ length: availableParallelism() }, runFromQueue));
report();

/** @param {readonly string[]} names none for all */
function chosenSteps(names) {
  const unknown = names.filter((name) => STEPS.every((step) => step.name !== name));
  if (unknown.length === 0)
    return names.length === 0 ? STEPS : STEPS.filter(({ name }) => names.includes(name));
  console.error(
    `no step "${unknown.join('", "')}": the steps are ${STEPS.map(({ name }) => name).join(", ")}`,
  );
  process.exit(1);
}

function setUp() {
  try {
    ensureInstalled();
    ensureProtoTypes();
    if (steps.some(({ name }) => CDK_STEPS.includes(name))) ensureInstalled(CDK_FOLDER);
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(error.message);
    process.exit(1);
  }
}

async function runFromQueue() {
  for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
    const startedMs = performance.now();
    const error = await runStep(step);
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    console.log(`${error === undefined ? "ok    " : "FAILED"}  ${step.name} (${seconds} s)`);
    if (error === undefined) continue;
    console.log(`${error.trim()}\n`);
    failed.push(step.name);
  }
}

/**
 * @param {Step} step
 * @returns {Promise<string | undefined>} the error, if any
 */
function runStep({ command, validate }) {
  const [program = "", ...args] = command;
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [join(ROOT, "node_modules", program), ...args], {
      cwd: ROOT,
      env: { ...process.env, SKEP_TEST_SUMMARY: undefined },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (chunk) => (output += String(chunk)));
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0) resolve(validate?.(output));
      else resolve(args.includes("--listFiles") ? withoutFileList(output) : output);
    });
  });
}

/**
 * `types: []` hides Node's types from core/ unless an import of core/ references them.
 * @param {string} output of `tsc --listFiles`
 */
function nodeTypesAmong(output) {
  if (!output.includes("node_modules/@types/node/")) return undefined;
  return "core/ or shared/model imports the types of Node indirectly: see `npx tsc -p tsconfig.core.json --explainFiles --incremental false`";
}

/**
 * @param {string} output of a failed command; drops the hundreds of file names printed by `tsc --listFiles`
 */
function withoutFileList(output) {
  return output.replace(/^\/.*\.[cm]?ts\n/gm, "");
}

function report() {
  const failures = failed.map((name) => ({ name: `check ${name}`, reason: "see its output" }));
  const summary = { passed: steps.length - failed.length, failures, skipped: [], files: [] };
  const file = process.env["SKEP_TEST_SUMMARY"];
  if (file !== undefined) writeFileSync(file, JSON.stringify(summary));
  console.log(failed.length === 0 ? "\ncheck: passed" : `\ncheck: failed: ${failed.join(", ")}`);
  if (failed.length > 0) process.exitCode = 1;
}
