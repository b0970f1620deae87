/** Tasks on the process engine, verified in /proc. */
import { expect, test } from "vitest";

import { eventually } from "../../e2e/eventually.js";
import { runningTasks, sharedSkepd } from "../../e2e/shared-skepd.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, type TaskProcess } from "../../e2e/task-processes.js";

const CREATE = ["service", "create", "--detach", "--name", "web", "--restart-delay", "1s"];
const SLEEP = ["none", "sleep", "10000"];
const KILLS = 3;

const shared = sharedSkepd({ engine: "process" });

async function withService(replicas: number): Promise<SkepdProcess> {
  const skepd = shared();
  await skepd.skep.output([...CREATE, "--replicas", String(replicas), ...SLEEP]);
  return skepd;
}

/**
 * The tasks' commands, once exactly `replicas` of them run, also according to the manager.
 * @param victim must not be among them
 */
async function settled(
  skepd: SkepdProcess,
  replicas: number,
  victim?: TaskProcess,
): Promise<TaskProcess[]> {
  return await eventually(`${replicas} run`, async () => {
    if ((await runningTasks(skepd, "web")) !== replicas) return undefined;
    const commands = await taskCommands(skepd.dataDir);
    expect(commands.map(({ argv }) => argv)).toEqual(Array(replicas).fill(["sleep", "10000"]));
    expect(commands.map(({ taskId }) => taskId)).not.toContain(victim?.taskId);
    return commands;
  });
}

test("a killed process is replaced, and its exit status is reported", async () => {
  const skepd = await withService(3);
  const before = await settled(skepd, 3);
  const victim = before[1]!;
  process.kill(victim.pid, "SIGKILL");
  const after = await settled(skepd, 3, victim);
  expect(after).toEqual(expect.arrayContaining(before.filter((one) => one !== victim)));
  const ended = ["--filter", "desired-state=shutdown", "--no-trunc"];
  const columns = ["--format", "{{.ID}} {{.CurrentState}} {{.Error}}"];
  expect(await skepd.skep.output(["service", "ps", "web", ...ended, ...columns])).toMatch(
    new RegExp(`^${victim.taskId} Failed .* ago "?task: non-zero exit \\(137\\)"?$`),
  );
});

test("processes outlive skepd, and one that dies while skepd is down is replaced", async () => {
  const skepd = await withService(3);
  const before = await settled(skepd, 3);
  for (let time = 0; time < KILLS; time++) await skepd.killAndStart();
  expect(await settled(skepd, 3)).toEqual(before);
  await skepd.kill("SIGTERM");
  expect(await taskCommands(skepd.dataDir)).toEqual(before);
  const [victim, ...others] = before;
  process.kill(victim!.pid, "SIGKILL");
  await skepd.start();
  expect(await settled(skepd, 3, victim)).toEqual(expect.arrayContaining(others));
});
