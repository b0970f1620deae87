/**
 * Lists skipped tests with their reasons at the end of a run, and writes the counts for `npm test`.
 *
 * With `CI=true` a skipped test counts as failed: the CI machine meets all requirements, and a
 * shrinking suite must not pass unnoticed. Tests of data from outside the repository are exempt,
 * because a clone must be enough.
 */
import { writeFileSync } from "node:fs";

import type {
  Reporter,
  SerializedError,
  TestCase,
  TestModule,
  TestSuite,
  Vitest,
} from "vitest/node";

interface Named {
  readonly name: string;
  readonly reason: string;
}

export interface TestSummary {
  readonly passed: number;
  readonly skipped: readonly Named[];
  /** What has failed, with the first line of its error and the value that it abbreviates. */
  readonly failures: readonly Named[];
  /** With the time of their tests and hooks. */
  readonly files: readonly { readonly name: string; readonly seconds: number }[];
}

/** The file for the `TestSummary`, as JSON; set by `scripts/test-runs.mjs`, which prints the totals. */
const SUMMARY_FILE = process.env["SKEP_TEST_SUMMARY"];

const VALUE_LENGTH_MAX = 600;

export class SummaryReporter implements Reporter {
  #vitest: Vitest | undefined;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const summary = summarize(modules, unhandled);
    if (SUMMARY_FILE !== undefined) writeFileSync(SUMMARY_FILE, JSON.stringify(summary));
    // With `-t`, skipped tests are expected.
    if (summary.skipped.length === 0 || this.#vitest?.config.testNamePattern !== undefined) return;
    if (SUMMARY_FILE === undefined) printSkipped(summary.skipped);
    if (summary.failures.length > 0) process.exitCode = 1;
  }
}

function printSkipped(skipped: readonly Named[]): void {
  console.log(`\nskipped (${skipped.length}):`);
  for (const { name, reason } of skipped) console.log(`  ${name}\n    ${reason}`);
}

function summarize(
  modules: readonly TestModule[],
  unhandled: readonly SerializedError[],
): TestSummary {
  const tests = modules.flatMap((module) => [...module.children.allTests()]);
  const inState = (state: string) => tests.filter((test) => test.result().state === state);
  const skipped = inState("skipped");
  // A file that fails to load and a failing hook are not reported as failed tests.
  const brokenSuites = modules
    .flatMap((module) => [module, ...module.children.allSuites()])
    .filter((suite) => suite.errors().length > 0);
  const failures = [
    ...inState("failed").map((test) => failure(nameOf(test), test.result().errors ?? [])),
    ...brokenSuites.map((suite) => failure(moduleOf(suite), suite.errors())),
    ...unhandled.map((error) => failure("outside of tests", [error])),
    ...skipped.filter(isSkipFailure).map(skipOf),
  ];
  const files = modules.map((module) => ({
    name: module.relativeModuleId,
    seconds: module.diagnostic().duration / 1_000,
  }));
  return { passed: inState("passed").length, skipped: skipped.map(skipOf), failures, files };
}

function nameOf(test: TestCase): string {
  return `${test.project.name} ${test.module.relativeModuleId} > ${test.fullName}`;
}

function moduleOf(suite: TestModule | TestSuite): string {
  return suite.type === "module"
    ? `${suite.project.name} ${suite.relativeModuleId}`
    : `${suite.project.name} ${suite.module.relativeModuleId} > ${suite.fullName}`;
}

function failure(name: string, [error]: readonly SerializedError[]): Named {
  const message = (error?.message ?? "no message").split("\n", 1).join();
  const actual: unknown = error?.["actual"];
  // Only the end of a long log may be kept, and the message abbreviates values.
  if (!message.includes("…") || typeof actual !== "string") return { name, reason: message };
  const value = actual.replaceAll(/\s+/g, " ").replaceAll(/\b(Array|Object) (?=[[{])/g, "");
  return { name, reason: `${message}; received ${value.slice(0, VALUE_LENGTH_MAX)}` };
}

function skipOf(test: TestCase): Named {
  return { name: nameOf(test), reason: reasonOf(test) };
}

function reasonOf(test: TestCase): string {
  const result = test.result();
  const note = result.state === "skipped" ? result.note : undefined;
  const reason = note ?? test.meta().skipReason;
  if (reason !== undefined) return reason;
  return test.parent.errors().length > 0 ? "its set-up failed" : "no reason given";
}

function isSkipFailure(test: TestCase): boolean {
  return process.env["CI"] === "true" && test.meta().isOptional !== true;
}
