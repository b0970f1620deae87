/** The problem of a scheduled job, with the real orchestrator and simulated hosts. */
import { expect, test } from "vitest";

import {
  closedProblems,
  openProblems,
} from "../../../manager/monitoring/problems/core/read-problems.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { runAdvice } from "../../setup/advice.js";
import { ReleasedProject } from "../../setup/released-project.js";

test("a failed run of a schedule is a problem until a run completes", async () => {
  await using project = await ReleasedProject.start();
  const { swarm } = project;
  const after = async (ms: number) => {
    await swarm.clock.advance(ms);
    return openProblems(project.state, swarm.clock.wallMs());
  };
  swarm.keepProblems([]);
  await after(MINUTE_MS);
  const job = "--name report --schedule @yearly --restart-condition none once";
  await project.output(`service create --detach --no-resolve-image ${job}`);
  await project.output("service run --detach report");
  await after(500);
  const tasks = project.state.tasksOfService(project.state.serviceByName("report")!.id);
  await swarm.hosts.end(tasks.find(({ status }) => status.state === "running")!.id, 3);
  const open = await after(MINUTE_MS);
  expect(open.map(({ Cause }) => Cause)).toEqual([
    expect.stringContaining("The last run of job report failed"),
  ]);
  const { ID, Remedy } = open[0]!;
  await runAdvice(Remedy, "service run", (line) => swarm.skep(line));
  expect(await after(MINUTE_MS)).toEqual([]);
  expect(closedProblems(project.state)).toMatchObject([{ ID }]);
});
