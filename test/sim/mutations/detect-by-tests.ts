/** Runs test files and transcripts in a copy of the project. */
import { spawn } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";

import { patienceMs } from "../../setup/patience.js";
import type { Detection } from "./mutant.js";

const RUN_LIMIT_MS = 600_000;
const TRANSCRIPTS = "test/scenarios/scenarios.test.ts";

/** The tests run with the gate's counts, and the summary of the calling run is not theirs to write. */
const ENVIRONMENT = { SKEP_TEST_TIER: undefined, SKEP_TEST_SUMMARY: undefined };

interface TestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[];
  }[];
}

/** @throws if a test fails without a mutant, because it would then seem to detect any */
export async function checkTestsPass(root: string, paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  const failed = await firstFailure(root, [...new Set(paths.map(testFileOf))]);
  if (failed !== undefined) throw new Error(`"${failed}" fails without a mutant`);
}

/**
 * @param path a test file or a transcript
 * @returns undefined if all its tests pass
 */
export async function detectByTests(root: string, path: string): Promise<Detection | undefined> {
  const file = testFileOf(path);
  const args = file === path ? [file] : [file, `--testNamePattern=^${basename(path)}$`];
  const failed = await firstFailure(root, args);
  if (failed === undefined) return undefined;
  const tier = (["release", "nightly"] as const).find((name) => path.startsWith(`test/${name}/`));
  return { tier: tier ?? "gate", detail: failed };
}

function testFileOf(path: string): string {
  return path.endsWith(".txt") ? TRANSCRIPTS : path;
}

/**
 * @returns the name of the first test that fails
 * @throws if the run fails for another reason
 */
async function firstFailure(root: string, args: readonly string[]): Promise<string | undefined> {
  const reportPath = join(root, "report.json");
  rmSync(reportPath, { force: true });
  const flags = ["--bail=1", "--maxWorkers=1", "--no-cache", "--reporter=json"];
  const output = await runVitest(root, [...flags, `--outputFile=${reportPath}`, ...args]);
  let report: TestReport;
  try {
    report = JSON.parse(readFileSync(reportPath, "utf8")) as TestReport;
  } catch (cause) {
    throw new Error(`no report of ${args.join(" ")}: ${output}`, { cause });
  }
  const files = report.testResults;
  if (files.length === 0) throw new Error(`${args.join(" ")} has no tests: ${output}`);
  const tests = files.flatMap(({ assertionResults }) => assertionResults);
  const failed = tests.find(({ status }) => status === "failed");
  if (failed !== undefined) return failed.fullName;
  const broken = files.find(({ assertionResults }) => assertionResults.length === 0);
  if (broken !== undefined) throw new Error(`${broken.name} does not load: ${broken.message}`);
  return undefined;
}

/** @returns its output */
function runVitest(root: string, args: readonly string[]): Promise<string> {
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const timeout = patienceMs(RUN_LIMIT_MS);
  const child = spawn(process.execPath, [vitest, "run", ...args], {
    cwd: root,
    env: { ...process.env, ...ENVIRONMENT },
    stdio: ["ignore", "pipe", "pipe"],
    timeout,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", () => resolve(output));
  });
}
