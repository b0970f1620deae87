/** Nodes that restart with another `--engine`. The Docker engine is a fake one. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { beforeEach, expect, onTestFinished, test } from "vitest";

import type { ServiceId, TaskId } from "../../shared/model/ids.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, temporaryFolder } from "../../test/test-host.js";
import { ProcessEngine } from "../../worker/engine/process/process-engine.js";
import type { EngineKind } from "../data-folder/node-settings.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";

const TASK = "task1" as TaskId;
const NEVER = new AbortController().signal;
let dataDir: string;

beforeEach(async () => {
  dataDir = join(await temporaryFolder(), "data");
});

/** A node that was stopped while it had this engine. @returns its labels on containers */
async function stoppedNode(engine: EngineKind): Promise<Record<string, string>> {
  const host = createHost(dataDir, { engine, engineSocket: join(dataDir, "no.sock") });
  await host.init({});
  const { clusterId, nodeId } = host.node!.identity.node;
  await host.close();
  return { "skep.cluster.id": clusterId, "skep.node.id": nodeId, "skep.task.id": TASK };
}

async function restart(engine: EngineKind, engineSocket: string): Promise<NodeLifecycle> {
  const host = createHost(dataDir, { engine, engineSocket });
  await host.resume();
  await host.node?.firstSession;
  return host;
}

async function storedEngines(): Promise<unknown> {
  const text = await readFile(join(dataDir, "member.json"), "utf8");
  const { engine, formerEngine } = JSON.parse(text) as Record<string, unknown>;
  return { engine, formerEngine };
}

test("processes are stopped and removed before the node works with Docker", async () => {
  await using docker = await FakeDaemon.start({ "GET /containers/json": () => [] });
  const labels = await stoppedNode("process");
  const identity = {
    clusterId: labels["skep.cluster.id"] as never,
    nodeId: labels["skep.node.id"] as never,
    hostname: "host1",
  };
  const root = join(dataDir, "tasks");
  const processes = new ProcessEngine({ identity, root, clock: patientClock });
  onTestFinished(() => processes.remove(TASK, NEVER));
  const serviceId = "service" as ServiceId;
  const ContainerSpec = { Command: ["sleep", "1000"] };
  const named = { serviceId, revision: 1, serviceName: "web", serviceLabels: {} };
  const template = { ...named, template: { ContainerSpec } };
  await processes.prepare({ taskId: TASK, serviceId, slot: 1, hostPorts: [], template });
  expect(await processes.start(TASK)).toMatchObject({ kind: "running" });

  await restart("docker", docker.socketPath);
  expect(await processes.observe(TASK)).toEqual({ kind: "absent" });
  expect(await processes.list()).toEqual([]);
  await waitFor(async () => {
    expect(await storedEngines()).toEqual({ engine: "docker", formerEngine: undefined });
  });
});

test("containers are removed when the former engine responds; the node works meanwhile", async () => {
  const labels = await stoppedNode("docker");
  const host = await restart("process", join(dataDir, "no.sock"));
  expect(host.status().state).toBe("active");
  expect(await storedEngines()).toEqual({ engine: "process", formerEngine: "docker" });
  await host.close();

  const present = new Set(["c1"]);
  await using docker = await FakeDaemon.start({
    "GET /containers/json": () => [...present].map((Id) => ({ Id, Labels: labels })),
    "GET /containers/c1/json": () => ({ Id: "c1", State: { Status: "exited", ExitCode: 0 } }),
    "POST /containers/c1/stop": () => undefined,
    "DELETE /containers/c1": () => void present.delete("c1"),
  });
  await restart("process", docker.socketPath);
  expect([...present]).toEqual([]);
  expect(docker.changes.map(({ method, path }) => `${method} ${path}`)).toEqual([
    "POST /containers/c1/stop",
    "DELETE /containers/c1",
  ]);
  expect(await storedEngines()).toEqual({ engine: "process", formerEngine: undefined });
});
