/** What nodes and tasks use, through the API and through `skep service stats`. */
import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClusterUsage } from "../../../shared/docker-api/cluster-usage.js";
import { runSkep } from "../../../test/setup/run-skep.js";
import { SleepingClock } from "../../../test/setup/sleeping-clock.js";
import { TaskContainers } from "../../../test/task-containers.js";

let containers: TaskContainers;

beforeEach(async () => {
  containers = await TaskContainers.start();
});

afterEach(async () => {
  await containers[Symbol.asyncDispose]();
});

test("every node reports for its tasks; one that cannot is named with the reason", async () => {
  const { api, nodeId, nodes } = containers;
  const taskId = await containers.runTask();
  await api.addTask("web", { slot: 2 });
  const Tasks = { [taskId]: { CpuMs: 5, MemoryBytes: 2 ** 20 } };
  nodes.report = { ...nodes.report, Tasks };
  const { Nodes, Tasks: shown } = (await api.get("/skep/v1/usage")).json as ClusterUsage;
  expect(Nodes.toSorted((a, b) => (a.Hostname < b.Hostname ? -1 : 1))).toMatchObject([
    { ID: nodeId, Hostname: "host1", Usage: { Cpus: 2 } },
    { Hostname: "manager1", Error: "it has no connection to the leader" },
  ]);
  expect(shown.toSorted((a, b) => (a.Name < b.Name ? -1 : 1))).toMatchObject([
    { Name: "web.1", Service: "web", Node: "host1", State: "running", Usage: Tasks[taskId] },
    { Name: "web.2", State: "pending" },
  ]);
});

test("skep service stats shows services, or the tasks of some", async () => {
  const { api, nodes } = containers;
  const taskId = await containers.runTask();
  const Tasks = { [taskId]: { CpuMs: 5, MemoryBytes: 2 ** 20 } };
  nodes.report = { ...nodes.report, Tasks };
  const stats = async (...args: string[]): Promise<string> => {
    const words = ["service", "stats", "--no-stream", ...args];
    return (await runSkep(words, { socketPath: api.socketPath, clock: new SleepingClock() }))
      .stdout;
  };
  expect(await stats()).toMatch(/^NAME .*MEM USAGE.*\nweb +1\/1 .* 1MiB +0\n$/);
  expect(await stats("web", "--format", "{{.Name}} {{.Node}} {{.MemUsage}}")).toBe(
    "web.1 host1 1MiB\n",
  );
});
