/**
 * Collects the bugs that the code under test reports, in this process or in the log of a daemon.
 * `fail-on-bugs.ts` fails the test in which one appears.
 */
import { closeSync, openSync, readFileSync } from "node:fs";

import { reportingBugs } from "../../shared/errors/bugs.js";
import { silentLogger } from "../../shared/ports/logger.js";

const reported: string[] = [];
/** Open, so that a log can be read after its folder was removed. Each read continues the last. */
const logs: { readonly path: string; readonly file: number; unfinishedLine: string }[] = [];

/** Discards everything but bugs. */
export const testLogger = reportingBugs(silentLogger, (bug) => {
  reported.push(bug.stack ?? bug.message);
});

/** Watches the log of a `skepd` until the end of the test file. */
export function watchLog(path: string, from: "start" | "now" = "start"): void {
  const file = openSync(path, "a+");
  if (from === "now") readFileSync(file);
  logs.push({ path, file, unfinishedLine: "" });
}

/** @throws if bugs were reported since the last call; shows the first, as retries repeat it. */
export function expectNoBugs(): void {
  for (const log of logs) {
    const lines = (log.unfinishedLine + readFileSync(log.file, "utf8")).split("\n");
    log.unfinishedLine = lines.pop() ?? "";
    for (const line of lines)
      if (line.includes('"bug":true')) reported.push(`${log.path}: ${line}`);
  }
  const bugs = reported.splice(0);
  if (bugs.length > 0) throw new Error(`bugs were reported (${bugs.length}), first ${bugs[0]}`);
}

export function stopWatchingLogs(): void {
  for (const { file } of logs.splice(0)) closeSync(file);
}
