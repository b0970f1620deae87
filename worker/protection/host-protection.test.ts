// A host with 1 GiB and cgroup v2, whose kernel is a directory of plain files.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { beforeEach, expect, test } from "vitest";

import { MIB } from "../../shared/core/bytes.js";
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Task } from "../../shared/model/task.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { sampleTask } from "../../test/samples/objects.js";
import { HostProtection } from "./host-protection.js";
import { KernelFiles } from "./kernel-files.js";

const GROUP = "sys/fs/cgroup/skep";
const RUNNING = {
  Status: "running",
  Running: true,
  ExitCode: 0,
  Error: "",
  OOMKilled: false,
  FinishedAt: "",
};

let root: string;
let clock: ManualClock;
let killed: number[];
let tasks: Map<TaskId, { task: Task; template: TaskTemplate }>;
let protection: HostProtection;

class HarmlessKernel extends KernelFiles {
  override kill(pid: number): void {
    killed.push(pid);
  }
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "skep-kernel-"));
  clock = new ManualClock();
  killed = [];
  tasks = new Map();
  write("sys/fs/cgroup/cgroup.controllers", "cpu io memory pids\n");
  write("proc/meminfo", "MemTotal: 1048576 kB\nMemAvailable: 200000 kB\n");
  write("proc/sys/kernel/threads-max", 8_000);
  write("proc/self/cgroup", "0::/system.slice/skepd.service\n");
  await startDaemon();
  return () => rmSync(root, { recursive: true });
});

test("limits the group, follows the host's size, and repairs a changed limit", async () => {
  const files = ["memory.max", "pids.max", "cpu.weight"];
  expect(files.map((file) => read(`${GROUP}/${file}`))).toEqual([588 * MIB, 6_000, 50]);
  write("sys/fs/cgroup/memory.max", 512 * MIB);
  await after(5_000);
  expect(protection.describe({})).toEqual({
    Resources: { MemoryBytes: 512 * MIB },
    Protection: { OfferedBytes: 256 * MIB },
  });
  write(`${GROUP}/memory.max`, "max");
  await after(5_000);
  expect(read(`${GROUP}/memory.max`)).toBe(256 * MIB);
});

test("says so while it cannot limit the group", async () => {
  rmSync(join(root, GROUP), { recursive: true });
  write(GROUP, "no directory");
  await after(5_000);
  expect(protection.describe({}).Protection?.Missing).toMatch(/\/skep cannot be limited: EEXIST/);
  rmSync(join(root, GROUP));
  await after(30_000);
  expect(protection.describe({}).Protection?.Missing).toBeUndefined();
});

test("gives members a low score only where the host allows it", () => {
  const member = assign("db", { serviceLabels: { "skep.volumes.replicated": "true" } });
  expect(protection.confine(member)).toEqual({ cgroupParent: "/skep", pids: 3_000 });
  write("proc/self/oom_score_adj", -900);
  expect(protection.confine(member).oomScore).toBe(-400);
  expect(protection.confine(assign("web")).oomScore).toBeUndefined();
});

test("marks the service that grows, while memory is scarce", async () => {
  run("large", 1);
  run("leak", 2);
  use({ large: 350, leak: 10 });
  await after(5_000);
  await after(5_000);
  use({ large: 350, leak: 200 });
  await after(100);
  expect([read("proc/1/oom_score_adj"), read("proc/2/oom_score_adj")]).toEqual([0, 1_000]);
  use({ large: 350, leak: 10 });
  await after(100);
  expect(read("proc/2/oom_score_adj")).toBe(0);
});

test("leaves a large database its score until memory is exhausted", async () => {
  assign("db", { serviceLabels: { "skep.volumes.replicated": "true" } });
  run("db", 1);
  use({ db: 450 });
  await after(100);
  expect(read("proc/1/oom_score_adj")).toBe(0);
  use({ db: 570 });
  await after(100);
  expect(read("proc/1/oom_score_adj")).toBe(1_000);
});

test.each([
  { usedMib: 570, faultsPerS: 500, victims: [1] },
  { usedMib: 570, faultsPerS: 5, victims: [] },
  { usedMib: 450, faultsPerS: 500, victims: [] },
])("kills only if full memory causes thrashing: %j", async ({ faultsPerS, usedMib, victims }) => {
  run("leak", 1);
  use({ leak: usedMib });
  for (const second of [1, 2, 3]) {
    expect(killed).toEqual([]);
    write(`${GROUP}/memory.stat`, `pgmajfault ${second * faultsPerS}`);
    await after(1_000);
  }
  expect(killed).toEqual(victims);
});

test.each([
  { name: "a leak", pauseS: 0, labels: {}, victims: [1, 1, 2, 3] },
  { name: "a leak that has rested", pauseS: 60, labels: {}, victims: [1, 1] },
  { name: "a database", pauseS: 0, labels: { "skep.volumes.replicated": "true" }, victims: [1, 1] },
])("a second thrashing kills $victims of $name", async ({ labels, pauseS, victims }) => {
  assign("leak", { serviceLabels: labels });
  run("leak", 1);
  write(`${GROUP}/leak/cgroup.procs`, "1\n2\n3\n");
  for (const pid of [1, 2, 3]) write(`proc/${pid}/status`, "VmRSS: 65536 kB\n");
  use({ leak: 570 });
  let faults = 0;
  const thrash = async (): Promise<void> => {
    for (let second = 0; second < 3; second++) {
      write(`${GROUP}/memory.stat`, `pgmajfault ${(faults += 500)}`);
      await after(1_000);
    }
  };
  await thrash();
  await after(pauseS * 1_000);
  await thrash();
  expect(killed).toEqual(victims);
});

test.each([
  { name: "kills a fast leak beside a database at once", neighbour: "db", pauseS: 0, victims: [2] },
  { name: "waits with a slow leak for thrashing", neighbour: "db", pauseS: 10, victims: [] },
  { name: "waits for thrashing beside other services", neighbour: "web", pauseS: 0, victims: [] },
])("$name", async ({ neighbour, pauseS, victims }) => {
  assign("db", { serviceLabels: { "skep.volumes.replicated": "true" } });
  run(neighbour, 1);
  run("leak", 2);
  use({ [neighbour]: 100, leak: 440 });
  await after(100 + pauseS * 1_000);
  expect(killed).toEqual([]);
  use({ [neighbour]: 100, leak: 470 });
  await after(100);
  expect(killed).toEqual(victims);
});

test("kills a container from before the upgrade only when the host runs out", async () => {
  run("old", 1, "system.slice/docker-old.scope");
  write("sys/fs/cgroup/system.slice/docker-old.scope/memory.current", 650 * MIB);
  await after(100);
  expect(killed).toEqual([]);
  write("proc/meminfo", "MemTotal: 1048576 kB\nMemAvailable: 20000 kB\n");
  await after(100);
  expect(killed).toEqual([1]);
});

test("reports the kill of a child process for an hour", async () => {
  run("leak", 1);
  run("neighbour", 2);
  write("proc/vmstat", "oom_kill 1");
  write(`${GROUP}/leak/memory.events`, "oom 0\noom_kill 1");
  await after(100);
  const kills = [{ ServiceID: "leak", Revision: 1, Limit: "host" }];
  expect(protection.describe({}).Protection?.Kills).toEqual(kills);
  await after(3_600_000);
  expect(protection.describe({}).Protection?.Kills).toBeUndefined();
});

test("offers what was placed before the upgrade, also after a drain and a restart", async () => {
  assign("db", { template: { Resources: { Reservations: { MemoryBytes: 900 * MIB } } } });
  await startDaemon();
  tasks.clear();
  await startDaemon();
  expect(protection.describe({}).Protection?.OfferedBytes).toBe(900 * MIB);
});

async function startDaemon(): Promise<void> {
  protection = new HostProtection({
    cgroup: "auto",
    kernel: new HarmlessKernel(root),
    isRoot: true,
    promisedMemoryPath: join(root, "promise.json"),
    tasks: () => tasks,
    onChange: () => undefined,
    clock,
    logger: silentLogger,
  });
  await protection.engineDescribed({ CgroupDriver: "cgroupfs" });
  await after(0);
}

async function after(delayMs: number): Promise<void> {
  await clock.advance(delayMs);
  await protection.check(new AbortController().signal);
}

function assign(name: string, more: Partial<TaskTemplate> = {}) {
  const task = sampleTask({ id: name, service: name });
  const { revision, serviceId } = task;
  const template = {
    serviceId,
    revision,
    serviceName: name,
    serviceLabels: {},
    template: {},
    ...more,
  };
  tasks.set(task.id, { task, template });
  return { taskId: task.id, template };
}

function run(name: string, pid: number, cgroup = `skep/${name}`): void {
  write(`proc/${pid}/cgroup`, `0::/${cgroup}\n`);
  write(`proc/${pid}/oom_score_adj`, 0);
  write(`sys/fs/cgroup/${cgroup}/cgroup.procs`, `${pid}\n`);
  if (!tasks.has(name as TaskId)) assign(name);
  protection.inspected(name as TaskId, { Id: name, State: { ...RUNNING, Pid: pid } });
}

function use(mibByTask: Record<string, number>): void {
  let totalMib = 0;
  for (const [name, mib] of Object.entries(mibByTask)) {
    write(`${GROUP}/${name}/memory.current`, mib * MIB);
    totalMib += mib;
  }
  write(`${GROUP}/memory.current`, totalMib * MIB);
}

function write(path: string, content: number | string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), String(content));
}

function read(path: string): number {
  return Number(readFileSync(join(root, path), "utf8"));
}
