import { randomBytes } from "node:crypto";
import { copyFileSync, readdirSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import { abortable } from "../../shared/async/signals.js";
import { KIB, MIB } from "../../shared/core/bytes.js";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../shared/core/time.js";
import { EngineUnavailableError, TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import { lineTime, type LogOptions } from "../../shared/model/task-log.js";
import { ScriptedLogs } from "../../test/scripted-logs.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { TemporaryArchive } from "../../test/temporary-archive.js";
import { readOutputLog } from "../engine/process/output-log.js";
import { LogKeeper, type LogKeeperOptions } from "./log-keeper.js";

const NEVER = new AbortController().signal;
const TASK = "task" as TaskId;

const filesOf = ({ folder }: TemporaryArchive): string[] => readdirSync(folder).sort();

async function read(
  archive: TemporaryArchive,
  options: Partial<LogOptions> = {},
): Promise<string[]> {
  const log = (await archive.logs()).get(TASK)!;
  const texts: string[] = [];
  for await (const { lines } of archive.read(log, {
    follow: false,
    streams: ["stdout"],
    ...options,
  }))
    texts.push(...lines.map(({ text }) => Buffer.from(text).toString().trim()));
  return texts;
}

/** Lines of 1 KiB that hardly compress. */
function noise(count: number): string[] {
  return Array.from({ length: count }, () => randomBytes(768).toString("base64"));
}

describe("the archive", () => {
  test("reads parts of a log across its blocks", async () => {
    const archive = new TemporaryArchive();
    const lines = noise(400);
    await archive.keep(TASK, lines);
    expect(await read(archive)).toEqual(lines);
    expect(await read(archive, { tail: 150 })).toEqual(lines.slice(250));
    expect(await read(archive, { since: "200" })).toEqual(lines.slice(200));
    expect(await read(archive, { cursor: `${lineTime("200")}+1`, tail: 1 })).toEqual(
      lines.slice(201),
    );
    expect(await read(archive, { streams: ["stderr"] })).toEqual([]);
  });

  test("keeps the first and last crashes of a loop, the release before it, and other services", async () => {
    const archive = new TemporaryArchive({ limits: { bytes: MIB, files: 6 } });
    await archive.keep("db", ["a"], { serviceName: "db" });
    await archive.keep("good", ["a"]);
    for (let count = 1; count <= 30; count++)
      await archive.keep(`crash${count}`, ["a"], { hasFailed: true, revision: count < 15 ? 2 : 3 });
    expect(filesOf(archive)).toEqual(["crash1", "crash15", "crash29", "crash30", "db", "good"]);
  });

  test("takes the space from the chatty service, and keeps the end of a long log", async () => {
    const archive = new TemporaryArchive({ limits: { bytes: 128 * KIB, files: 100 } });
    await archive.keep("db", ["a"], { serviceName: "db" });
    const lines = noise(47);
    for (let count = 0; count < 15; count++) await archive.keep(`chatty${count}`, lines);
    await archive.keep(TASK, lines);
    const sizes = filesOf(archive).map((name) => statSync(join(archive.folder, name)).size);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(128 * KIB);
    expect(filesOf(archive)).toContain("db");
    expect(await read(archive)).toEqual(lines.slice(32));
  });

  test("removes a log 7 days after its task ended", async () => {
    const archive = new TemporaryArchive();
    await archive.keep("old", ["a"]);
    archive.clock.shiftWall(HOUR_MS);
    await archive.keep("new", ["a"]);
    archive.clock.shiftWall(7 * DAY_MS - MINUTE_MS);
    await archive.prune();
    expect(filesOf(archive)).toEqual(["new"]);
  });

  test("frees a disk no more than needed, and adds nothing to one that is filling up", async () => {
    const archive = new TemporaryArchive();
    for (const id of ["a", "b", "c"]) await archive.keep(id, ["a"]);
    expect(await archive.clean(() => Promise.resolve(filesOf(archive).length === 1), NEVER)).toBe(
      2,
    );
    await new TemporaryArchive({ folder: archive.folder, diskPercentMax: 0 }).keep("d", ["a"]);
    expect(filesOf(archive)).toEqual(["c"]);
  });

  test("opens without the files that a power failure has damaged", async () => {
    const before = new TemporaryArchive();
    const { folder } = before;
    for (const id of [TASK, "cut", "empty"]) await before.keep(id, ["a"]);
    truncateSync(join(folder, "cut"), statSync(join(folder, "cut")).size - 1);
    truncateSync(join(folder, "empty"));
    copyFileSync(join(folder, TASK), join(folder, `${TASK}.new`));
    expect(await read(new TemporaryArchive({ folder }))).toEqual(["a"]);
    expect(filesOf(before)).toEqual([TASK]);
  });
});

describe("the keeper", () => {
  function keeperOf(
    archive: TemporaryArchive,
    engine: Partial<LogKeeperOptions["engine"]> = {},
  ): LogKeeper {
    const working = { ping: () => Promise.resolve(), readLog: lastWords };
    return new LogKeeper({
      archive,
      engine: { ...working, ...engine },
      clock: archive.clock,
      logger: testLogger,
    });
  }

  const lastWords: ScriptedLogs["readLog"] = (taskId, options, signal) => {
    const logs = new ScriptedLogs();
    logs.write(taskId, "bye");
    return logs.readLog(taskId, options, signal);
  };

  function failing(error: Error): () => never {
    return () => {
      throw error;
    };
  }

  test("waits for an engine that is away, and copies the log after a restart of skepd", async () => {
    const before = new TemporaryArchive();
    const away = failing(new EngineUnavailableError("away"));
    const keeper = keeperOf(before, { ping: away, readLog: away });
    keeper.taskEnded(before.endedTask(TASK));
    expect(await keeper.flush(TASK)).toBe(false);

    const archive = new TemporaryArchive({ folder: before.folder });
    const stopping = new AbortController();
    const running = keeperOf(archive).run(stopping.signal);
    while ((await read(archive)).length === 0) await archive.clock.advance(1_000);
    stopping.abort();
    await running;
    expect(await read(archive)).toEqual(["bye"]);
  });

  test("lets a container go whose log cannot be read", async () => {
    const archive = new TemporaryArchive();
    const keeper = keeperOf(archive, { readLog: failing(new TaskRefusedError("no reading")) });
    keeper.taskEnded(archive.endedTask(TASK));
    expect(await keeper.flush(TASK)).toBe(true);
    expect(filesOf(archive)).toEqual([]);
  });

  test("lets a container go whose log hangs, and keeps what it has read", async () => {
    const archive = new TemporaryArchive();
    const keeper = keeperOf(archive, {
      async *readLog(taskId, options, signal) {
        yield* lastWords(taskId, options, signal);
        await archive.clock.advance(MINUTE_MS);
        await abortable(new Promise(() => undefined), signal);
      },
    });
    keeper.taskEnded(archive.endedTask(TASK));
    expect(await keeper.flush(TASK)).toBe(true);
    expect(await read(archive)).toEqual(["bye"]);
  });

  test("lets the reader of a process continue at its cursor", async () => {
    const archive = new TemporaryArchive();
    const path = join(new TemporaryArchive().folder, "output.log");
    writeFileSync(path, "one\ntwo\nthree");
    const output = { path, clock: archive.clock, mayWrite: () => Promise.resolve(false) };
    const keeper = keeperOf(archive, {
      readLog: (_taskId, options, signal) => readOutputLog(output, options, signal),
    });
    keeper.taskEnded(archive.endedTask(TASK));
    await keeper.flush(TASK);
    expect(await read(archive, { cursor: "4" })).toEqual(["two", "three"]);
  });
});
