// The output of `skep service logs`, compared with that of the official docker CLI.
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { NodeAgents } from "../../../test/node-agents.js";
import { ScriptedLogs } from "../../../test/scripted-logs.js";
import { ApiFixture, TASK_TEMPLATE } from "../../../test/setup/api-fixture.js";
import { dockerCommand } from "../../../test/setup/docker-command.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";

const RUNNING = { state: "running", atMs: 0, message: "started" } as const;
const ADVICE = "Run 'skep service ls' to see which exist.\n";
const TIME = "2026-01-01T00:00:00.00000000";

let nodes: NodeAgents;
let api: ApiFixture;
let logs: ScriptedLogs;
let nodeId: NodeId;
let taskId: TaskId;

beforeAll(async () => {
  nodes = await NodeAgents.start();
  api = await ApiFixture.start({ logStreams: nodes.logStreams });
  for (const { id } of api.store.committed.nodes()) await nodes.serveLogs(id, new ScriptedLogs());
  nodeId = await api.addNode("host1");
  logs = new ScriptedLogs();
  await nodes.serveLogs(nodeId, logs);
  await api.create("web", { Mode: { Replicated: { Replicas: 10 } } });
  taskId = await api.addTask("web", { nodeId, slot: 3, status: RUNNING });
  logs.write(taskId, "two words");
  logs.write(taskId, "problem", "stderr");
  logs.write(taskId, "");
  await api.create("shell", {
    TaskTemplate: { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, TTY: true } },
  });
  logs.write(await api.addTask("shell", { nodeId, status: RUNNING }), "$ exit");
});

afterAll(async () => {
  await api[Symbol.asyncDispose]();
  await nodes[Symbol.asyncDispose]();
});

const skep = (...args: string[]): Promise<SkepRun> =>
  runSkep(["service", "logs", ...args], { socketPath: api.socketPath });

test("shows the task and its host before each line", async () => {
  const source = `web.3.${taskId.slice(0, 12)}@host1     | `;
  expect(await skep("web")).toEqual({
    status: 0,
    stdout: `${source}two words\n${source}\n`,
    stderr: `${source}problem\n`,
  });
});

test.each<[string[], string]>([
  [["--raw"], "two words\n\n"],
  [["--raw", "--tail", "1"], "\n"],
  [["--raw", "--timestamps"], `${TIME}0Z two words\n${TIME}2Z \n`],
  [["--no-task-ids", "-n", "3"], "web.3@host1     | two words\nweb.3@host1     | \n"],
])("%j", async (flags, stdout) => {
  expect(await skep(...flags, "web")).toMatchObject({ status: 0, stdout });
});

test("a task can be named by its slot", async () => {
  expect(await skep("--raw", "web.3")).toMatchObject({ status: 0, stdout: "two words\n\n" });
});

test("the terminal of a task is only shown raw", async () => {
  expect(await skep("--raw", "shell")).toEqual({ status: 0, stdout: "$ exit\n", stderr: "" });
  expect(await skep("shell")).toEqual({
    status: 1,
    stdout: "",
    stderr: "tty service logs only supported with --raw\n",
  });
});

test("an unknown name is neither service nor task", async () => {
  expect(await skep("nobody")).toMatchObject({
    status: 1,
    stderr: `no such task or service: nobody\n${ADVICE}`,
  });
});

describe("the docker CLI prints the same", () => {
  test.for<string[]>([
    ["web"],
    ["--details", "web"],
    ["--timestamps", "--details", "web"],
    ["--no-trunc", "--no-resolve", "web"],
    ["--no-task-ids", "--since", "2020-01-01", "web"],
    ["--raw", "--details", "--tail", "2", "web"],
    ["--raw", "shell"],
    ["shell"],
    ["TASK"],
  ])("%j", async (words, context) => {
    const docker = dockerCommand(api.socketPath);
    if (docker === undefined) return context.skip("there is no docker command line");
    const args = words.map((word) => (word === "TASK" ? taskId : word));
    const { code, stdout, stderr } = await docker.run(["service", "logs", ...args]);
    expect(await skep(...args)).toEqual({ status: code, stdout, stderr });
  });

  test("an error, before Skep's advice", async (context) => {
    const docker = dockerCommand(api.socketPath);
    if (docker === undefined) return context.skip("there is no docker command line");
    const { code, stdout, stderr } = await docker.run(["service", "logs", "nobody"]);
    expect(await skep("nobody")).toEqual({ status: code, stdout, stderr: stderr + ADVICE });
  });
});
