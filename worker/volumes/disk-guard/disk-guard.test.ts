import { beforeEach, describe, expect, test } from "vitest";

import { GIB, MIB } from "../../../shared/core/bytes.js";
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import { DISK_GUARD_LABEL, type GuardedWork } from "../../../shared/model/disk-room.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { FakeDisk } from "../../../test/fake-disk.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { ABSENT, type TaskObservation } from "../../engine/core/observation.js";
import type { Engine } from "../../engine/engine.js";
import { GuardedTasks } from "./guarded-tasks.js";

const { signal: NEVER } = new AbortController();

let clock: ManualClock;
let disk: FakeDisk;

beforeEach(() => {
  clock = new ManualClock();
  disk = new FakeDisk(clock);
});

/** Writes until the guard reports a shortage, or the disk is full. @returns the free space in MiB */
async function fill(work: GuardedWork, bytesPerMs: number): Promise<number> {
  const found: unknown[] = [];
  void disk.guard.untilShort(work, NEVER).then((shortage) => found.push(shortage));
  await clock.advance(0);
  while (found.length === 0 && disk.freeBytes > 0) {
    disk.freeBytes -= 5 * bytesPerMs;
    await clock.advance(5);
  }
  return disk.freeBytes / MIB;
}

test.each([
  [1 * GIB, 256 * MIB],
  [4 * GIB, 512 * MIB],
  [100 * GIB, 7 * GIB],
])("a disk of %i bytes has a reserve of %i", async (totalBytes, ReserveBytes) => {
  disk.totalBytes = disk.freeBytes = totalBytes;
  expect((await disk.guard.readRoom())?.Volumes).toMatchObject({ ReserveBytes });
});

test("a writer of 4 GiB a second is found before it has taken a fifth of the reserve", async () => {
  const freeMib = await fill("writer", 4 * MIB);
  expect(freeMib).toBeLessThan(512);
  expect(freeMib).toBeGreaterThan(410);
});

test("a reader may begin on a disk that is short, and is found when half of the rest is gone", async () => {
  disk.freeBytes = 180 * MIB;
  expect(await fill("reader", MIB / 100)).toBeCloseTo(90, 0);
});

test("a disk without inodes is short", async () => {
  disk.freeInodes = 69;
  expect(await disk.guard.untilShort("writer", NEVER)).toBe(
    "node host1 has 69 free inodes in /docker, and Skep leaves 70 to the services",
  );
});

test("a copy is aborted with the cause, and the disk is not read afterwards", async () => {
  const copy = (signal: AbortSignal) => clock.sleep(60_000, signal);
  const failure = disk.guard.whileRoom("the copy", copy, NEVER).catch(String);
  await clock.advance(5_000);
  disk.freeBytes = 500 * MIB;
  await clock.advance(1_000);
  expect(await failure).toContain(
    "the copy was stopped for lack of room: node host1 has 500MiB free in /docker, and Skep leaves 512MiB to the services",
  );
  expect(clock.pending).toBe(0);
});

describe("a task", () => {
  const TASK = "task" as TaskId;
  const RUNNING = {
    kind: "running",
    containerId: "c1",
    pid: 7,
    health: "none",
    ports: [],
  } as const;
  let container: TaskObservation;
  let calls: string[];

  /** The container runs already, as after a restart of the daemon. */
  async function adopt(Labels: object, cgroup = "/docker/c1"): Promise<GuardedTasks> {
    container = RUNNING;
    calls = [];
    const become = (call: string, next: TaskObservation) => () => {
      calls.push(call);
      return Promise.resolve((container = next));
    };
    const engine = {
      observe: () => Promise.resolve(container),
      stop: become("stop", { kind: "exited", containerId: "c1", exitCode: 137 }),
      remove: become("remove", ABSENT),
    };
    const tasks = new GuardedTasks({
      engine: engine as unknown as Engine,
      guard: disk.guard,
      templateOf: () => ({ template: { ContainerSpec: { Labels } } }) as TaskTemplate,
      kernel: { cgroupsOf: () => [cgroup], kill: (pid) => void calls.push(`kill ${pid}`) },
      clock,
      logger: testLogger,
    });
    await tasks.engine.observe(TASK, NEVER);
    await clock.advance(5_000);
    return tasks;
  }

  async function runShort(): Promise<void> {
    disk.freeBytes = 100 * MIB;
    await clock.advance(1_000);
  }

  test("with the label is killed and removed, and ends with the cause", async () => {
    const tasks = await adopt({ [DISK_GUARD_LABEL]: "writer" });
    expect([calls, tasks.lastStop]).toEqual([[], undefined]);
    await runShort();
    const reason = expect.stringMatching(
      /^stopped for lack of room: node host1 has 100MiB/,
    ) as string;
    expect(await tasks.engine.observe(TASK, NEVER)).toMatchObject({ kind: "exited", reason });
    expect(await tasks.engine.observe(TASK, NEVER)).toMatchObject({ kind: "exited", reason });
    expect(calls).toEqual(["kill 7", "stop", "remove"]);
    expect(tasks.lastStop?.AgeMs).toBeLessThanOrEqual(1_000);
    await tasks.engine.remove(TASK, NEVER);
    expect(await tasks.engine.observe(TASK, NEVER)).toEqual(ABSENT);
  });

  test("whose process id is another process here is left to the engine", async () => {
    await adopt({ [DISK_GUARD_LABEL]: "writer" }, "/system.slice/sshd.service");
    await runShort();
    expect(calls).toEqual(["stop"]);
  });

  test("without the label is not stopped", async () => {
    await adopt({});
    await runShort();
    expect([calls, clock.pending]).toEqual([[], 0]);
  });

  test("that has ended is no longer watched", async () => {
    const tasks = await adopt({ [DISK_GUARD_LABEL]: "writer" });
    await tasks.engine.stop(TASK, { graceMs: 1 }, NEVER);
    await runShort();
    expect([calls, tasks.lastStop, clock.pending]).toEqual([["stop"], undefined, 0]);
  });
});
