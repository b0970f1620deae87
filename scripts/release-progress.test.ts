import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { runRelease } from "./release-progress.mjs";

function createRelease() {
  const folder = mkdtempSync(join(tmpdir(), "skep-release-"));
  const printing = vi.spyOn(console, "log").mockReturnValue();
  onTestFinished(() => {
    printing.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const log = join(folder, "log");
  /** A run fails while there is a file with its name. */
  const run = async (start: "afresh" | "continue", names = ["a", "b", "c"]) => {
    writeFileSync(log, "");
    const runs = names.map((name) => ({
      name,
      isAlone: name !== "c",
      command: ["sh", "-c", `printf ${name} >>${log}; test ! -e ${join(folder, name)}`],
    }));
    const summaries = await runRelease(runs, { file: join(folder, "progress"), start });
    return {
      started: readFileSync(log, "utf8"),
      passed: summaries.reduce((sum, { passed }) => sum + passed, 0),
      failures: summaries.flatMap(({ failures }) => failures),
    };
  };
  return { folder, run };
}

test("a continued release repeats only what has not passed, and counts all", async () => {
  const { folder, run } = createRelease();
  writeFileSync(join(folder, "b"), "");
  const failures = [{ name: "b", reason: "ended with 1" }];
  expect(await run("afresh")).toEqual({ started: "abc", passed: 2, failures });
  expect(await run("continue")).toEqual({ started: "b", passed: 2, failures });
  rmSync(join(folder, "b"));
  expect(await run("continue")).toEqual({ started: "b", passed: 3, failures: [] });
  expect(await run("afresh")).toEqual({ started: "abc", passed: 3, failures: [] });
});

test("a run of one subject keeps the progress of the others", async () => {
  const { run } = createRelease();
  await run("afresh", ["a", "b"]);
  expect(await run("afresh", ["b"])).toMatchObject({ started: "b" });
  expect(await run("continue")).toMatchObject({ started: "c", passed: 3 });
});
