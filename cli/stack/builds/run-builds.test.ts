/** The order of builds, with a `docker` whose build of `first` ends only once another one has begun, or after a while. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";

import { expect, test } from "vitest";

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
  const wait = `for i in $(seq ${tenths}); do [ -e ${log} ] || sleep 0.1; done`;
  const script = `case "$*" in */first) ${wait}; echo first >>${log};; *shop/second*) echo other >>${log};; esac`;
  writeFileSync(join(folder, "docker"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const caller = {
    env: { PATH: `${folder}:${process.env["PATH"] ?? ""}` },
    interrupted: new AbortController().signal,
    stdout: new PassThrough(),
    stderr: new PassThrough(),
  } as unknown as CommandContext;

  const steps = [step("first", "/first", false), step("second", context, hasBases)];
  await runBuilds(caller, steps, {
    builder: "buildx",
    node: undefined,
    platform: PLATFORM,
    isQuiet: false,
  });

  expect(readFileSync(log, "utf8")).toBe(ends);
});
