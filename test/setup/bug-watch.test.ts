import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { temporaryFolder } from "../test-host.js";
import { expectNoBugs, testLogger, watchLog } from "./bug-watch.js";

// Not a disabled test: its failure, in the hook of `fail-on-bugs.ts`, is the expected result.
test("a test fails if the code under test logs a bug", { fails: true }, () => {
  testLogger.debug({ error: new TypeError("injected") }, "retrying");
});

test("a log counts from the moment that it is watched, also after its removal", async () => {
  const path = join(await temporaryFolder(), "skepd.log");
  appendFileSync(path, '{"bug":true,"msg":"earlier"}\n');
  watchLog(path, "now");
  appendFileSync(path, '{"msg":"healthy"}\n{"bug":');
  expectNoBugs();
  appendFileSync(path, 'true,"msg":"later"}\n');
  rmSync(path);
  expect(expectNoBugs).toThrow(/\(1\).*later/);
});
