import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { ClusterId, NodeId, TaskId } from "../../../shared/model/ids.js";
import { ProjectFolder } from "../../../test/project-folder.js";
import { HAS_VARIABLE, taskWithSecretVariable } from "../../../test/secret-variable-task.js";
import { patienceMs } from "../../../test/setup/patience.js";
import { patientClock } from "../../../test/setup/patient-clock.js";
import { ProcessEngine } from "./process-engine.js";

const TASK = "task1" as TaskId;
const NEVER = new AbortController().signal;

test("a variable with a secret reaches the process and its checks, but no disk", async () => {
  const folder = new ProjectFolder({});
  const nodeId = `variables-${process.pid}` as NodeId;
  const identity = { clusterId: "cluster" as ClusterId, nodeId, hostname: "host" };
  const options = { identity, root: folder.path, clock: patientClock };
  await new ProcessEngine(options).prepare(taskWithSecretVariable(TASK));
  const restarted = new ProcessEngine(options);
  onTestFinished(async () => {
    await restarted.remove(TASK, NEVER);
    folder[Symbol.dispose]();
  });
  const plan = await readFile(join(folder.path, `cluster.${nodeId}`, TASK, "task.json"), "utf8");
  expect(plan).not.toContain("hunter2");

  const task = { taskId: TASK, containerId: TASK, pid: 1, address: undefined, mask: String };
  const probe = { kind: "command", command: HAS_VARIABLE } as const;
  expect(await restarted.prober(task)(probe, patienceMs(30_000), NEVER)).toBeUndefined();
  await restarted.start(TASK);
  await expect.poll(() => restarted.observe(TASK)).toMatchObject({ kind: "exited", exitCode: 0 });
});
