// `npm run demo` as started by a user: prints its steps, and cleans up after itself.
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { STEPS, stepsIn } from "../../e2e/demo-steps.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithEngine } from "../../setup/requirements.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Contains all files of a demo; its processes are found by this path. */
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-demo-test-"));
});

afterEach(() => {
  demo(["--stop"]);
  rmSync(folder, { recursive: true, force: true });
});

describe("on processes", () => {
  test("with --keep it runs until it is stopped", async () => {
    const { status, stdout } = demo(["--engine", "process", "--keep"]);
    expect(status).toBe(0);
    expect(stepsIn(stdout)).toEqual(STEPS);
    const host = /DOCKER_HOST=(\S+)/.exec(stdout)?.[1] ?? "";
    // The demo watches the processes; their statuses reach the manager later.
    await eventuallyPasses(async () => {
      const listed = skep(host, ["service", "ls", "--format", "{{.Name}} {{.Replicas}}"]);
      expect(listed).toBe("web 9/9\n");
    });
    expect(demo(["--stop"]).stdout).toContain("stopped the demo");
    expect(leftBehind()).toEqual({ processes: [], files: [] });
  });

  test("an interrupted demo cleans up", async () => {
    const child = spawn(process.execPath, program(["--engine", "process"]), { env: env() });
    let output = "";
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.stdout.on("data", (chunk) => {
      output += String(chunk);
      if (output.includes("six replicas runs")) child.kill("SIGTERM");
    });
    expect(await ended).toBe(130);
    expect(leftBehind()).toEqual({ processes: [], files: [] });
  });

  test("a crashed daemon is reported with its log, and the demo cleans up", async () => {
    const child = spawn(process.execPath, program(["--engine", "process"]), { env: env() });
    let [output, errors] = ["", ""];
    const ended = new Promise((resolve) => child.once("close", resolve));
    child.stdout.on("data", (chunk) => {
      output += String(chunk);
      if (output.includes("joined by token")) killDaemon("worker-1");
    });
    child.stderr.on("data", (chunk) => (errors += String(chunk)));
    expect(await ended).toBe(1);
    expect(errors).toMatch(/^demo: while .*: worker-1 exited unexpectedly \(SIGKILL\)\n/);
    expect(errors).toMatch(/^worker-1:\n.*starting/m);
    expect(leftBehind()).toEqual({ processes: [], files: [] });
  });
});

describeWithEngine("on containers", (socket) => {
  test("all steps succeed, and nothing is left", () => {
    const { status, stdout, stderr } = demo(["--engine", "docker"], `unix://${socket}`);
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(stepsIn(stdout).slice(0, STEPS.length)).toEqual(STEPS);
    expect(leftBehind()).toEqual({ processes: [], files: [] });
  });
});

describeWithEngine("the scenario scale", (socket) => {
  test.each(["process", "docker"])("follows a queue up and down with the engine %s", (engine) => {
    const { status, stdout, stderr } = demo(["scale", "--engine", engine], `unix://${socket}`);
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(stdout).toMatch(
      / to 8 replicas: the load was \d+ by the command[^]* to 1 replicas: for 10s/,
    );
    expect(leftBehind()).toEqual({ processes: [], files: [] });
  });
});

test("without Docker, --engine docker fails with one line", () => {
  const { status, stderr } = demo(["--engine", "docker"], "tcp://127.0.0.1:1");
  expect(status).toBe(1);
  expect(stderr).toMatch(/^demo: Docker cannot be used: DOCKER_HOST is tcp:.*\n$/);
});

function demo(args: string[], dockerHost?: string) {
  const options = { env: env(dockerHost), encoding: "utf8" } as const;
  return spawnSync(process.execPath, program(args), options);
}

function program(args: string[]): string[] {
  return [join(ROOT, "dist", "deploy", "demo", "main.js"), ...args];
}

function env(dockerHost = ""): NodeJS.ProcessEnv {
  return { ...process.env, TMPDIR: folder, DOCKER_HOST: dockerHost };
}

function skep(host: string, args: string[]): string {
  const main = join(ROOT, "dist", "cli", "main.js");
  return spawnSync(process.execPath, [main, "--host", host, ...args], { encoding: "utf8" }).stdout;
}

function killDaemon(name: string): void {
  for (const { pid, command } of processes()) {
    if (command.includes(`${folder}/`) && command.includes(`${name}.sock`))
      process.kill(pid, "SIGKILL");
  }
}

function leftBehind() {
  return {
    processes: processes()
      .filter(({ command, cwd }) => command.includes(folder) || cwd.startsWith(folder))
      .map(({ command }) => command),
    files: readdirSync(folder),
  };
}

function processes(): { pid: number; command: string; cwd: string }[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
        return [{ pid: Number(pid), command, cwd: readlinkSync(`/proc/${pid}/cwd`) }];
      } catch {
        return []; // gone since it was listed
      }
    });
}
