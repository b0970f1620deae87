/** The order and the output of builds, with a script in place of `docker`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { CapturedStream } from "../../../test/setup/run-skep.js";
import { temporaryFolder } from "../../../test/test-host.js";
import type { CommandContext } from "../../context.js";
import type { BuildStep } from "./build-steps.js";
import { runBuilds } from "./run-builds.js";

const PLATFORM = "linux/amd64";

function step(service: string, context: string, hasBases: boolean): BuildStep {
  const lists = { tags: [], extraHosts: [], cacheFrom: [], buildKitFlags: [] };
  const request = {
    ...lists,
    context,
    hasBases,
    dockerfile: "Dockerfile",
    platform: PLATFORM,
    args: {},
    labels: {},
  };
  return { build: { service }, name: `shop/${service}:latest`, request } as unknown as BuildStep;
}

test.each([
  ["without bases runs beside the first", "/second", false, 200, "other\nfirst\n"],
  ["with bases waits", "/second", true, 10, "first\nother\n"],
  ["from a URL waits", "https://git.test/second.git", false, 10, "first\nother\n"],
])("a build %s", async (_case, context, hasBases, tenths, ends) => {
  const folder = await temporaryFolder();
  const log = join(folder, "log");
  const wait = `for i in $(seq ${tenths}); do [ -s ${log} ] || sleep 0.1; done`;
  const script = `case "$*" in */first) ${wait}; echo first >>${log};; *shop/second*) echo other >>${log};; esac`;

  await build(script, [step("first", "/first", false), step("second", context, hasBases)]);

  expect(readFileSync(log, "utf8")).toBe(ends);
});

const WEB = step("web", "/web", false);

test.each([
  [false, ""],
  [true, "compiling\n"],
])("with showsLog %s, a build prints one line and the log %j", async (showsLog, stderr) => {
  const stdout = "Building web for linux/amd64\n";
  expect(await build("echo compiling", [WEB], { showsLog })).toEqual({ stdout, stderr });
});

test("only the build that fails prints its log, and only the end of it", async () => {
  const script = 'case "$*" in */web) seq 2000; exit 1;; *) echo other; exec sleep 60;; esac';
  const { failure, stderr } = await build(script, [step("slow", "/slow", false), WEB]);
  expect(failure).toContain("the build of web for linux/amd64 has failed");
  expect(stderr).toMatch(/^\(--build-log shows the earlier lines\)\n1002\n[\d\n]+\n2000\n$/);
});

test("a terminal has one line for a build, which is redrawn", async () => {
  const { stdout } = await build("echo compiling", [WEB], { columns: 80 });
  expect(stdout.split("\u001b[1A").map((line) => /amd64: (\w+)/.exec(line)?.[1])).toEqual([
    "starting",
    "compiling",
    "done",
  ]);
});

/** @param script stands in for `docker` */
async function build(
  script: string,
  steps: readonly BuildStep[],
  { columns, showsLog = false }: { columns?: number; showsLog?: boolean } = {},
) {
  const folder = await temporaryFolder();
  writeFileSync(join(folder, "docker"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const stdout = new CapturedStream(columns);
  const stderr = new CapturedStream();
  const caller = {
    env: { PATH: `${folder}:${process.env["PATH"] ?? ""}` },
    interrupted: new AbortController().signal,
    stdout,
    stderr,
  } as unknown as CommandContext;
  const options = { node: undefined, platform: PLATFORM, isQuiet: false, showsLog };
  const failure = await runBuilds(caller, steps, { ...options, builder: "buildx" }).then(
    () => undefined,
    String,
  );
  return { failure, stdout: stdout.text, stderr: stderr.text };
}
