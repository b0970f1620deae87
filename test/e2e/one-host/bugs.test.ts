// Bugs injected into skepd: how it reports them, and that end-to-end tests notice.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

import { expect, test } from "vitest";

import { BUNDLE } from "../../../deploy/lab/built-programs.js";
import { expectNoBugs } from "../../setup/bug-watch.js";
import { temporaryFolder } from "../../test-host.js";
import { eventually } from "../eventually.js";
import { SkepdProcess } from "../skepd-process.js";

/** A copy of the programs in which the first pass of a reconciler fails an assertion. */
async function programsWithBug(): Promise<string> {
  const dist = join(await temporaryFolder(), "bundle");
  cpSync(BUNDLE, dist, { recursive: true });
  const call = /await this\.#[\w$]+\.reconcile\([\w$]+,[\w$]+\)/;
  const bug = 'globalThis.failed||(globalThis.failed=true,require("node:assert").fail("injected"))';
  const chunks = join(dist, "daemon");
  // The pack has names and code in turn.
  const parts = brotliDecompressSync(readFileSync(join(chunks, "pack.br")))
    .toString("latin1")
    .split("\xff");
  const at = parts.findIndex((part) => part.includes("reconcile failed; retrying"));
  const [name = "", code = ""] = parts.slice(at - 1);
  expect(code.match(new RegExp(call, "g"))).toHaveLength(1);
  // The loader prefers a file that is not compressed.
  writeFileSync(join(chunks, name), code.replace(call, `${bug},$&`), "latin1");
  return dist;
}

test("a failed assertion in a reconciler is logged and counted, and skepd goes on", async () => {
  await using skepd = await SkepdProcess.init({ engine: "process", dist: await programsWithBug() });
  await skepd.skep.output(["service", "create", "--name", "web", "none", "sleep", "600"]);

  const error = { stack: expect.stringMatching(/^AssertionError.*injected\n +at /) };
  expect(skepd.logged("reconcile failed; retrying")).toMatchObject([
    { level: 50, bug: true, error },
  ]);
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
