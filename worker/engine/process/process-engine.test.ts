import { readFileSync } from "node:fs";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";

import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import type { ClusterId, NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { maskVariables } from "../../../shared/model/mask-variables.js";
import type { LogLines, LogOptions } from "../../../shared/model/task-log.js";
import { patienceMs } from "../../../test/setup/patience.js";
import { patientClock } from "../../../test/setup/patient-clock.js";
import { sampleConfig, sampleSecret } from "../../../test/store/samples.js";
import type { EngineIdentity, TaskRun } from "../engine.js";
import { MemoryFiles } from "../memory-files.js";
import { ProcessEngine } from "./process-engine.js";
import { truncateOutput } from "./task-output.js";

const IDENTITY: EngineIdentity = {
  clusterId: "cluster" as ClusterId,
  nodeId: "node" as NodeId,
  hostname: "host-a",
};
const TASK = "task1" as TaskId;
const NEVER = new AbortController().signal;
/** Enough for a busy machine to start a shell; reached only by a failing test. */
const TIMEOUT_MS = patienceMs(30_000);

let root: string;
let engine: ProcessEngine;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "skep-process-"));
  engine = anotherEngine();
});

afterEach(async () => {
  for (const taskId of await engine.list()) await engine.remove(taskId, NEVER);
  await rm(root, { recursive: true, force: true });
});

function anotherEngine(outputBytes?: number): ProcessEngine {
  const bound = outputBytes === undefined ? {} : { outputBytes };
  return new ProcessEngine({ identity: IDENTITY, root, clock: patientClock, ...bound });
}

function taskRun(spec: ContainerSpec, taskId = TASK): TaskRun {
  const serviceId = "service" as ServiceId;
  return {
    taskId,
    serviceId,
    slot: 3,
    hostPorts: [],
    template: {
      serviceId,
      revision: 1,
      serviceName: "web",
      serviceLabels: {},
      template: { ContainerSpec: spec },
    },
  };
}

function shell(script: string, more: ContainerSpec = {}): TaskRun {
  return taskRun({ Image: "ignored", Command: ["/bin/sh", "-c", script], ...more });
}

async function launch(run: TaskRun) {
  await engine.prepare(run);
  return engine.start(run.taskId);
}

function folderOf(taskId: TaskId): string {
  return join(root, "cluster.node", taskId);
}

function output(taskId = TASK): Promise<string> {
  return readFile(join(folderOf(taskId), "output.log"), "utf8");
}

/** Waits for the engine's event that the task has ended, as the agent does. */
async function ended(of: ProcessEngine, taskId = TASK) {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  for await (const event of of.events(signal)) {
    if (event.kind === "task" && event.taskId !== taskId) continue;
    const observed = await of.observe(taskId);
    if (observed.kind !== "running") return observed;
  }
  throw new Error(`task ${taskId} did not end`);
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  while (!(await holds())) await patientClock.sleep(5, signal);
}

describe("a process task", () => {
  test("is absent, created, running and exited, with its exit code", async () => {
    const run = shell("exit 3");
    expect(await engine.observe(TASK)).toEqual({ kind: "absent" });
    expect(await engine.prepare(run)).toMatchObject({ kind: "created" });
    await engine.start(TASK);
    expect(await ended(engine)).toMatchObject({ kind: "exited", exitCode: 3 });
  });

  test("has its exact arguments and environment, and none of the daemon's", async () => {
    vi.stubEnv("SKEP_SECRET_OF_THE_DAEMON", "leaked");
    onTestFinished(() => void vi.unstubAllEnvs());
    const run = taskRun({
      Command: ["/bin/sh", "-c"],
      Args: ['printf "%s\\n" "$0" "$NAME" "$SKEP_SECRET_OF_THE_DAEMON"; pwd', "two  $words"],
      Env: ["NAME={{.Service.Name}}.{{.Task.Slot}}@{{.Node.Hostname}}"],
      Dir: "/tmp",
    });
    await launch(run);
    await ended(engine);
    expect(await output()).toBe("two  $words\nweb.3@host-a\n\n/tmp\n");
  });

  test("that is started twice runs once", async () => {
    await launch(shell("echo begun; sleep 30"));
    await engine.start(TASK);
    const other = anotherEngine();
    await other.start(TASK);
    await until(async () => (await output()) !== "");
    expect(await output()).toBe("begun\n");
  });

  test("runs once even if a daemon was killed before the wrapper had started", async () => {
    await launch(shell("echo begun; sleep 30"));
    await until(async () => (await output()) !== "");
    const kept = await readFile(join(folderOf(TASK), "process"));
    // Simulates a second daemon that found no wrapper and starts another one.
    await rm(join(folderOf(TASK), "process"));
    await writeFile(join(folderOf(TASK), "process"), kept);
    await anotherEngine().start(TASK);
    expect(await output()).toBe("begun\n");
  });

  test("without a command is refused", async () => {
    const refusal = engine.prepare(taskRun({ Image: "nginx" }));
    await expect(refusal).rejects.toThrow(/does not support images/);
    expect(await engine.observe(TASK)).toEqual({ kind: "absent" });
  });

  test.each([
    ["an unknown user", { User: "nobody-is-called-so" }, /unable to find user/],
    [
      "mounts",
      { Mounts: [{ Type: "bind", Source: "/", Target: "/x" }] },
      /does not support mounts/,
    ],
    ["a container option", { Labels: { "skep.option.pid": "host" } }, /does not support pid/],
    ["a signal that does not exist", { StopSignal: "SIGNONE" }, /Invalid signal: SIGNONE/],
    ["an invalid placeholder", { Env: ["A={{.Task.Colour}}"] }, /failed to expand/],
  ] satisfies [string, ContainerSpec, RegExp][])(
    "with %s is refused",
    async (_what, spec, says) => {
      await expect(engine.prepare(shell("true", spec))).rejects.toThrow(says);
    },
  );

  test("whose program does not exist ends with 127 and an error in its output", async () => {
    await launch(taskRun({ Command: ["/no/such/program"] }));
    expect(await ended(engine)).toMatchObject({ exitCode: 127 });
    expect(await output()).toMatch(/no\/such\/program/);
  });

  test("runs as the user of its spec", async (context) => {
    context.skip(process.getuid?.() !== 0, "only root may run a process as someone else");
    await launch(shell("id -u; id -g; touch mine", { User: "daemon" }));
    await ended(engine);
    expect(await output()).toBe("1\n1\n");
    expect((await stat(join(folderOf(TASK), "work", "mine"))).uid).toBe(1);
  });
});

describe("stopping a process task", () => {
  const STOP = { graceMs: TIMEOUT_MS };

  test("sends the stop signal and keeps the exit code", async () => {
    await launch(shell('trap "exit 7" USR1; echo begun; while :; do sleep 0.01; done'));
    await until(async () => (await output()) !== "");
    const observed = await engine.stop(TASK, { ...STOP, stopSignal: "SIGUSR1" }, NEVER);
    expect(observed).toMatchObject({ kind: "exited", exitCode: 7 });
  });

  test.each(["INT", "SIGQUIT", "2"])(
    "works with %s, which shells ignore in the background",
    async (stopSignal) => {
      await launch(taskRun({ Command: ["sleep", "60"] }));
      const observed = await engine.stop(TASK, { ...STOP, stopSignal }, NEVER);
      expect(observed.kind === "exited" && observed.exitCode).toBeGreaterThan(128);
    },
  );

  test("kills the whole group once the grace period is over", async () => {
    await launch(shell('trap "" TERM; (trap "" TERM; sleep 61) & echo $!; sleep 60; sleep 60'));
    await until(async () => (await output()) !== "");
    expect(processLives(Number(await output()))).toBe(true);
    const observed = await engine.stop(TASK, { graceMs: 100 }, NEVER);
    expect(observed).toMatchObject({ kind: "exited", exitCode: 137 });
    await until(async () => !processLives(Number(await output())));
  });

  test("leaves no child processes when the command ends by itself", async () => {
    await launch(shell("sleep 62 & echo $!"));
    await ended(engine);
    await until(async () => !processLives(Number(await output())));
  });

  test("has no effect on one that has ended or never started", async () => {
    await engine.prepare(shell("exit 4"));
    expect(await engine.stop(TASK, STOP, NEVER)).toMatchObject({ kind: "created" });
    await engine.start(TASK);
    await ended(engine);
    expect(await engine.stop(TASK, STOP, NEVER)).toMatchObject({ exitCode: 4 });
    await engine.remove(TASK, NEVER);
    await engine.remove(TASK, NEVER);
    expect(await engine.stop(TASK, STOP, NEVER)).toEqual({ kind: "absent" });
  });
});

describe("a second engine on the same folder", () => {
  test("lists, observes and stops the tasks of the first one", async () => {
    const running = await launch(shell("sleep 60"));
    const second = anotherEngine();
    expect(await second.list()).toEqual([TASK]);
    expect(await second.observe(TASK)).toEqual(running);
    const observed = await second.stop(TASK, { graceMs: TIMEOUT_MS }, NEVER);
    expect(observed).toMatchObject({ kind: "exited", exitCode: 143 });
  });

  test("detects the end and the exit code of an adopted task", async () => {
    await launch(shell("while [ ! -e go ]; do sleep 0.01; done; exit 9"));
    const second = anotherEngine();
    expect(await second.observe(TASK)).toMatchObject({ kind: "running" });
    await writeFile(join(folderOf(TASK), "work", "go"), "");
    expect(await ended(second)).toMatchObject({ kind: "exited", exitCode: 9 });
  });

  test("does not mistake another process for the task's when the pid is reused", async () => {
    const run = shell("true");
    await engine.prepare(run);
    // The test's own pid exists, but it is not the task's process.
    await writeFile(join(folderOf(TASK), "process"), `${process.pid} boot:1\n`);
    const observed = await engine.observe(TASK);
    expect(observed).toMatchObject({ kind: "exited", exitCode: 137 });
    expect(await engine.stop(TASK, { graceMs: 0 }, NEVER)).toEqual(observed);
    await engine.remove(TASK, NEVER);
  });

  test("of another node has no access to the tasks", async () => {
    await launch(shell("sleep 60"));
    const identity = { ...IDENTITY, nodeId: "other" as NodeId };
    const stranger = new ProcessEngine({ identity, root, clock: patientClock });
    expect(await stranger.list()).toEqual([]);
    expect(await stranger.observe(TASK)).toEqual({ kind: "absent" });
  });
});

test("secrets and configs are files in memory, named by the environment until the end", async () => {
  const identity = { ...IDENTITY, nodeId: `secrets-${process.pid}` as NodeId };
  engine = new ProcessEngine({ identity, root, clock: patientClock });
  const [secret, config] = [sampleSecret("password"), sampleConfig("conf")];
  const dependencies = { secrets: [secret], configs: [config] };
  const withTarget = (Name: string): TaskRun => ({
    ...shell('echo "$SKEP_SECRETS"; cat "$SKEP_SECRETS/a/pw" "$SKEP_CONFIGS/conf"', {
      Secrets: [{ SecretID: secret.id, SecretName: "pw", File: { Name, Mode: 0o444 } }],
      Configs: [{ ConfigID: config.id, ConfigName: "conf", File: { Name: "conf", Mode: 0o444 } }],
    }),
    dependencies,
  });
  await expect(engine.prepare(withTarget("/etc/pw"))).rejects.toThrow(
    'the process engine cannot place secret "pw" at /etc/pw: use a relative target',
  );
  await expect(engine.prepare(withTarget("a/../../pw"))).rejects.toThrow("cannot place");
  // A reboot between the preparation and the start removes the files.
  await engine.prepare(withTarget("a/pw"));
  await new MemoryFiles(identity, { engine: "process" }).remove(TASK);
  await launch(withTarget("a/pw"));
  expect(await ended(engine)).toMatchObject({ exitCode: 0 });
  const text = await readFile(join(root, `cluster.${identity.nodeId}`, TASK, "output.log"), "utf8");
  const [folder = "", contents] = text.split("\n");
  expect(contents).toBe("hunter2hunter2");
  await expect(stat(folder)).rejects.toThrow("ENOENT");
});

test("a task's output is limited to its newest part", async () => {
  engine = anotherEngine(4096);
  await launch(shell("i=0; while [ $i -lt 3000 ]; do i=$((i+1)); echo line $i; done; sleep 60"));
  const path = join(folderOf(TASK), "output.log");
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  for await (const _event of engine.events(signal)) break;
  await until(async () => (await output()).includes("line 3000\n"));
  const second = anotherEngine(4096);
  await second.observe(TASK);
  const events = second.events(signal)[Symbol.asyncIterator]();
  await events.next();
  const next = events.next();
  await until(async () => (await stat(path)).size <= 2048);
  expect((await stat(`${path}.1`)).size).toBeLessThanOrEqual(2048);
  expect(await readFile(`${path}.1`, "utf8")).toMatch(/line 3000\n$/);
  await engine.stop(TASK, { graceMs: TIMEOUT_MS }, NEVER);
  await next;
});

describe("the log of a task", () => {
  async function read(options: Partial<LogOptions> = {}): Promise<LogLines[]> {
    const all: LogLines[] = [];
    const complete: LogOptions = { follow: false, streams: ["stdout"], ...options };
    for await (const lines of engine.readLog(TASK, complete, NEVER)) all.push(lines);
    return all;
  }

  const textOf = (all: readonly LogLines[]): string =>
    all.flatMap(({ lines }) => lines.map(({ text }) => Buffer.from(text).toString())).join("");

  test("is read to its end, from the last lines, or after a cursor", async () => {
    await launch(shell("echo 1; echo 2 >&2; printf 3"));
    await ended(engine);
    const all = await read();
    expect(textOf(all)).toBe("1\n2\n3\n");
    expect(textOf(await read({ tail: 1 }))).toBe("3\n");
    expect(textOf(await read({ tail: 2 }))).toBe("2\n3\n");
    expect(await read({ cursor: all.at(-1)!.cursor })).toEqual([]);
    expect(await read({ since: String(Date.now()) })).toEqual([]);
  });

  test("is followed until the task ends", async () => {
    await launch(shell("echo 1; while [ ! -e go ]; do sleep 0.01; done; echo 2"));
    const log = engine.readLog(TASK, { follow: true, streams: ["stdout"] }, NEVER);
    const groups = log[Symbol.asyncIterator]();
    expect(textOf([(await groups.next()).value as LogLines])).toBe("1\n");
    await writeFile(join(folderOf(TASK), "work", "go"), "");
    expect(textOf([(await groups.next()).value as LogLines])).toBe("2\n");
    expect(await groups.next()).toMatchObject({ done: true });
  });

  test("is read to its end even if the task is removed", async () => {
    await launch(shell("echo 1; trap 'echo 2; exit' TERM; while :; do sleep 0.01; done"));
    const log = engine.readLog(TASK, { follow: true, streams: ["stdout"] }, NEVER);
    const groups = log[Symbol.asyncIterator]();
    expect(textOf([(await groups.next()).value as LogLines])).toBe("1\n");
    await engine.stop(TASK, { graceMs: TIMEOUT_MS }, NEVER);
    await engine.remove(TASK, NEVER);
    expect(textOf([(await groups.next()).value as LogLines])).toMatch(/^2\n$/m);
    expect(await groups.next()).toMatchObject({ done: true });
  });

  test("continues after the output was truncated", async () => {
    await launch(shell("seq 1000; while [ ! -e go ]; do sleep 0.01; done; seq 1001 1100"));
    await until(async () => (await output()).endsWith("\n1000\n"));
    const { cursor } = (await read()).at(-1)!;
    await truncateOutput(join(folderOf(TASK), "output.log"), 2048);
    expect(textOf(await read()).length).toBe(1024);
    await writeFile(join(folderOf(TASK), "work", "go"), "");
    await ended(engine);
    const numbers = textOf(await read({ cursor })).split("\n");
    expect([numbers.at(0), numbers.at(-2), numbers.length]).toEqual(["1001", "1100", 101]);
  });
});

/** A zombie has ended: when init collects it does not depend on the engine. */
function processLives(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return (
      process.platform !== "linux" || !readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ")
    );
  } catch {
    return false;
  }
}

test("the usage of a task includes the processes that it started", async () => {
  await launch(shell("i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done; echo busy; sleep 30"));
  await until(async () => (await output()) !== "");
  const usage = (await engine.readUsage()).get(TASK);
  expect(usage?.cpuMs).toBeGreaterThan(0);
  expect(usage?.memoryBytes).toBeGreaterThan(0);
  await engine.remove(TASK, NEVER);
  expect(await engine.readUsage()).toEqual(new Map());
});

test("a readiness command has the task's variables, and is ended at its timeout", async () => {
  const variables = ["WORD=later", "PW=first-s3cret"];
  await launch(shell("sleep 600", { Env: variables }));
  const task = { taskId: TASK, containerId: TASK, pid: 0, address: undefined };
  const prober = engine.prober({ ...task, mask: (text) => maskVariables(text, variables) });
  const check = async (script: string, timeoutMs = TIMEOUT_MS) =>
    (await prober({ kind: "command", command: ["/bin/sh", "-c", script] }, timeoutMs, NEVER))
      ?.detail;
  expect(await check("true")).toBeUndefined();
  expect(await check("echo $WORD $PW >&2; exit 3")).toBe("its check exits with 3: later ${PW}");
  expect(await check("sleep 600", 20)).toBe("its check takes more than 0.02s");
});
