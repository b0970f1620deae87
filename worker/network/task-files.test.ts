import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { TaskFiles } from "./task-files.js";

/** Above the kernel's limit for process ids. */
const ENDED_PID = 2 ** 23;

// The engine cannot copy from a container of which a mounted file is missing.
test.each([true, false])(
  "after a restart, an ended task keeps its resolv.conf if it is mounted (%s)",
  async (isMounted) => {
    const folder = await mkdtemp(join(tmpdir(), "skep-task-files-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const files = new TaskFiles(folder, "", testLogger);
    const taskId = "t1" as TaskId;
    const path = await files.prepare(taskId, { resolvers: [], search: ["."], options: [] }, []);
    await files.recordProcess(taskId, { resolvers: [], isMounted }, ENDED_PID);

    const records = await files.restore();
    expect(existsSync(path)).toBe(isMounted);
    expect([...records.values()]).toEqual(isMounted ? [{ resolvers: [], isMounted }] : []);
  },
);
