// Bugs injected into skepd: how it reports them, and that end-to-end tests notice.
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { BUNDLE } from "../../../deploy/lab/built-programs.js";
import { ROOT } from "../../../deploy/package/package-error.js";
import { eventually } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { expectNoBugs } from "../../setup/bug-watch.js";
import { temporaryFolder } from "../../test-host.js";

/** A copy of the programs in which the first pass of a reconciler fails an assertion. */
async function programsWithBug(): Promise<string> {
  const dist = join(await temporaryFolder(), "bundle");
  cpSync(BUNDLE, dist, { recursive: true });
  const call = /await this\.#loop\.pass\(key, signal\)/g;
  const bug = 'globalThis.failed||(globalThis.failed=true,require("node:assert").fail("injected"))';
  const chunks = readdirSync(join(dist, "chunks")).map((name) => join(dist, "chunks", name));
  const files = [join(dist, "node", "main.js"), ...chunks];
  const file = files.find((path) => readFileSync(path).includes("reconcile failed; retrying"))!;
  const code = readFileSync(file, "utf8");
  expect(code.match(call)).toHaveLength(1);
  writeFileSync(file, code.replace(call, `${bug},$&`));
  return dist;
}

/** Follows each frame of a stack trace to its file, and to the source that the file names there. */
function framesOf(stack: string): { name: string; code: string; source: string }[] {
  return [...stack.matchAll(/([#\w$]+) \((\/.+):(\d+):\d+\)/g)].map(([, name, file, line]) => {
    const lines = readFileSync(file!, "utf8").split("\n").slice(0, Number(line));
    const comment = lines.findLast((text) => /^\/\/ \S+\.[jt]s$/.test(text));
    return { name: name!, code: lines.at(-1)!, source: comment?.split(" ")[1] ?? "" };
  });
}

test("a failed assertion in a reconciler is logged with its source and counted, and skepd goes on", async () => {
  await using skepd = await SkepdProcess.init({ engine: "process", dist: await programsWithBug() });
  await skepd.skep.output(["service", "create", "--name", "web", "none", "sleep", "600"]);

  const error = { stack: expect.stringMatching(/^AssertionError.*injected\n +at /) };
  const logged = skepd.logged("reconcile failed; retrying");
  expect(logged).toMatchObject([{ level: 50, bug: true, error }]);
  const frames = framesOf((logged[0]!["error"] as { stack: string }).stack);
  expect(frames[0]).toEqual({
    name: "#pass",
    code: expect.stringContaining("injected"),
    source: "manager/leader/loops/control-loop.ts",
  });
  for (const { name, source } of frames)
    expect(readFileSync(join(ROOT, source), "utf8")).toContain(name);
  expect((await skepd.call({ path: "/metrics" })).text).toContain("\nskep_bugs_total 1\n");
  expect(expectNoBugs).toThrow(/injected/);
});

test("an uncaught exception is logged as a bug", async () => {
  const preload = join(await temporaryFolder(), "throw.cjs");
  writeFileSync(preload, 'process.on("SIGUSR2", () => { throw new Error("injected"); });');
  const launcher = ["env", `NODE_OPTIONS=--require ${preload}`];
  await using skepd = await SkepdProcess.start({ engine: "process", launcher });

  process.kill(skepd.pid, "SIGUSR2");

  const exit = await eventually("skepd exits", () =>
    Promise.resolve(skepd.logged("skepd exits after a fatal error")[0]),
  );
  expect(exit).toMatchObject({ bug: true, error: { stack: expect.stringContaining("throw.cjs") } });
  expect(expectNoBugs).toThrow(/injected/);
});
