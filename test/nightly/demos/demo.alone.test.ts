// `npm run demo` as started by a user: prints its steps, and cleans up after itself.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ROOT } from "../../../scripts/bootstrap.mjs";
import { STEPS, stepsIn } from "../../e2e/demo-steps.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { DemoFolder } from "./demo-folder.js";

let demo: DemoFolder;
beforeEach(() => {
  demo = new DemoFolder();
});
afterEach(() => demo[Symbol.dispose]());

describe("on processes", () => {
  test("with --keep it runs until it is stopped", async () => {
    const { status, stdout } = demo.run(["--engine", "process", "--keep"]);
    expect(status).toBe(0);
    expect(stepsIn(stdout)).toEqual(STEPS);
    const host = /DOCKER_HOST=(\S+)/.exec(stdout)?.[1] ?? "";
    // The demo watches the processes; their statuses reach the manager later.
    await eventuallyPasses(async () => {
      const listed = skep(host, ["service", "ls", "--format", "{{.Name}} {{.Replicas}}"]);
      expect(listed).toBe("web 9/9\n");
    });
    expect(demo.run(["--stop"]).stdout).toContain("stopped the demo");
    expect(demo.leftBehind()).toEqual({ processes: [], files: [] });
  });

  test("an interrupted demo cleans up", async () => {
    const child = demo.start(["--engine", "process"]);
    let output = "";
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.stdout.on("data", (chunk) => {
      output += String(chunk);
      if (output.includes("six replicas runs")) child.kill("SIGTERM");
    });
    expect(await ended).toBe(130);
    expect(demo.leftBehind()).toEqual({ processes: [], files: [] });
  });

  test("a crashed daemon is reported with its log, and the demo cleans up", async () => {
    const child = demo.start(["--engine", "process"]);
    let [output, errors] = ["", ""];
    const ended = new Promise((resolve) => child.once("close", resolve));
    child.stdout.on("data", (chunk) => {
      output += String(chunk);
      if (output.includes("joined by token")) demo.killDaemon("worker-1");
    });
    child.stderr.on("data", (chunk) => (errors += String(chunk)));
    expect(await ended).toBe(1);
    expect(errors).toMatch(/^demo: while .*: worker-1 exited unexpectedly \(SIGKILL\)\n/);
    expect(errors).toMatch(/^worker-1:\n.*starting/m);
    expect(demo.leftBehind()).toEqual({ processes: [], files: [] });
  });
});

describeWithEngine("on containers", (socket) => {
  test("all steps succeed, and nothing is left", () => {
    const { status, stdout, stderr } = demo.run(["--engine", "docker"], `unix://${socket}`);
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(stepsIn(stdout).slice(0, STEPS.length)).toEqual(STEPS);
    expect(demo.leftBehind()).toEqual({ processes: [], files: [] });
  });
});

test("without Docker, --engine docker fails with one line", () => {
  const { status, stderr } = demo.run(["--engine", "docker"], "tcp://127.0.0.1:1");
  expect(status).toBe(1);
  expect(stderr).toMatch(/^demo: Docker cannot be used: DOCKER_HOST is tcp:.*\n$/);
});

function skep(host: string, args: string[]): string {
  const main = join(ROOT, "dist", "cli", "main.js");
  return spawnSync(process.execPath, [main, "--host", host, ...args], { encoding: "utf8" }).stdout;
}
