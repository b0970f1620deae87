/** An archive of logs in a directory that lasts for one test. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import type { ServiceId, TaskId } from "../shared/model/ids.js";
import { lineTime, type LogLine } from "../shared/model/task-log.js";
import { ManualClock } from "../shared/ports/manual-clock.js";
import { DEFAULT_ARCHIVE_LIMITS, type EndedTask } from "../worker/logs/core/retention.js";
import { LogArchive, type LogArchiveOptions } from "../worker/logs/log-archive.js";
import { testLogger } from "./setup/bug-watch.js";

export class TemporaryArchive extends LogArchive {
  readonly clock: ManualClock;
  readonly folder: string;

  constructor(options: Partial<Omit<LogArchiveOptions, "clock">> = {}) {
    const clock = new ManualClock();
    const folder = options.folder ?? mkdtempSync(join(tmpdir(), "skep-logs-"));
    super({
      limits: DEFAULT_ARCHIVE_LIMITS,
      diskPercentMax: 100,
      logger: testLogger,
      ...options,
      clock,
      folder,
    });
    this.clock = clock;
    this.folder = folder;
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  }

  /** Each task ends a second after the one before. */
  endedTask(taskId: string, facts: Partial<EndedTask> = {}): EndedTask {
    this.clock.shiftWall(1_000);
    return {
      taskId: taskId as TaskId,
      serviceId: `id-of-${facts.serviceName ?? "web"}` as ServiceId,
      serviceName: "web",
      slot: 1,
      revision: 1,
      endedAtMs: this.clock.wallMs(),
      hasFailed: false,
      ...facts,
    };
  }

  /** @param texts by the second since 1970 in which they were written */
  async keep(
    taskId: string,
    texts: Readonly<Record<number, string>>,
    facts: Partial<EndedTask> = {},
  ): Promise<void> {
    await this.register(this.endedTask(taskId, facts));
    const file = this.newFile();
    for (const [second, text] of Object.entries(texts)) {
      const line: LogLine = {
        stream: "stdout",
        time: lineTime(second),
        attributes: "",
        text: Buffer.from(`${text}\n`),
      };
      await file.add({ lines: [line], cursor: `${line.time}+1` });
    }
    const log = (await this.logs()).get(taskId as TaskId);
    if (log !== undefined) await this.complete(await file.build(log));
  }
}
