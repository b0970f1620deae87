import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { runTier, shardOf } from "./tier-progress.mjs";

function createRelease() {
  const folder = mkdtempSync(join(tmpdir(), "skep-release-"));
  const printing = vi.spyOn(console, "log").mockReturnValue();
  onTestFinished(() => {
    printing.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const log = join(folder, "log");
  const checkout = join(folder, "checkout");
  const git = (line: string) => execFileSync("git", line.split(" "), { cwd: checkout });
  const commit = () => {
    git("add .");
    git("-c user.name=test -c user.email=test@example.com commit --allow-empty --message=change");
  };
  mkdirSync(checkout);
  writeFileSync(join(checkout, ".gitignore"), "node_modules\n");
  git("init --quiet");
  commit();
  /** A run fails while there is a file with its name. */
  const run = async (start: "afresh" | "continue", names = ["a", "b", "c"], tier = "release") => {
    writeFileSync(log, "");
    const runs = names.map((name) => ({
      name,
      isAlone: name !== "c",
      command: ["sh", "-c", `printf ${name} >>${log}; test ! -e ${join(folder, name)}`],
    }));
    const summaries = await runTier(runs, { tier, checkout, start });
    return {
      started: readFileSync(log, "utf8"),
      passed: summaries.reduce((sum, { passed }) => sum + passed, 0),
      failures: summaries.flatMap(({ failures }) => failures),
    };
  };
  return { checkout, commit, folder, printing, run };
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

test("a run of one tier does not count for its namesake in the other", async () => {
  const { run } = createRelease();
  await run("afresh", ["a"], "nightly");
  expect(await run("continue")).toMatchObject({ started: "abc" });
  expect(await run("continue", ["a"], "nightly")).toMatchObject({ started: "", passed: 1 });
});

test("progress belongs to one commit", async () => {
  const { commit, run } = createRelease();
  await run("afresh", ["a", "b"]);
  commit();
  await expect(run("continue")).rejects.toThrow(/belong to commit \w+, not to \w+: start without/);
  await run("afresh", ["b"]);
  expect(await run("continue")).toMatchObject({ started: "ac", passed: 3 });
});

test("runs on changed files are neither continued nor recorded", async () => {
  const { checkout, run } = createRelease();
  await run("afresh", ["a"]);
  writeFileSync(join(checkout, "source"), "");
  await expect(run("continue")).rejects.toThrow("needs a commit without changed files");
  expect(await run("afresh")).toMatchObject({ started: "abc", passed: 3 });
  rmSync(join(checkout, "source"));
  expect(await run("continue")).toMatchObject({ started: "bc", passed: 3 });
});

test("a run during which files change is not recorded", async () => {
  const { checkout, run } = createRelease();
  const source = join(checkout, "source");
  await runTier([{ name: "a", command: ["touch", source] }], {
    tier: "release",
    checkout,
    start: "afresh",
  });
  rmSync(source);
  expect(await run("continue")).toMatchObject({ started: "abc" });
});

test("runs with a database take turns, while another run goes on beside them", async () => {
  const { checkout, printing } = createRelease();
  const runs = [
    { name: "first", hasDatabase: true, command: ["true"] },
    { name: "second", hasDatabase: true, command: ["true"] },
    { name: "other", command: ["true"] },
  ];
  await runTier(runs, { tier: "release", checkout, start: "afresh" });
  const steps = printing.mock.calls.join("").match(/starting \w+|first has passed/g);
  expect(steps).toEqual([
    "starting first",
    "starting other",
    "first has passed",
    "starting second",
  ]);
});

test.each(["0/2", "3/2", "2", "a/b", ""])("%j is no shard", (shard) => {
  expect(() => shardOf([], shard)).toThrow("is no shard: write 2/6");
});
