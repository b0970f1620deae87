import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";

import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { Fence } from "../../shared/model/fence.js";
import type { NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import type { Task } from "../../shared/model/task.js";
import type { DesiredState } from "../../shared/model/task-state.js";
import { seededRandom } from "../../shared/ports/random.js";
import type { IdentitySource } from "../../shared/rpc/tls-identity.js";
import { DispatcherStub } from "../../test/dispatcher-stub.js";
import { filesContaining } from "../../test/files-containing.js";
import { type TestCluster, testCluster } from "../../test/identities.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { patienceMs } from "../../test/setup/patience.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { sampleSecret } from "../../test/store/samples.js";
import { ProcessEngine } from "../engine/process/process-engine.js";
import { Agent } from "./agent.js";
import { NodeRemovedError } from "./agent-errors.js";
import { dispatcherConnector, reachHost } from "./dispatcher-client.js";
import { TaskDb } from "./task-db.js";

const WEB = "web" as ServiceId;
const NEVER = new AbortController().signal;
const FENCE: Fence = { epoch: 1, term: 5, sequence: 100 };
/** Reached only by a failing test, on a busy machine. */
const TIMEOUT_MS = patienceMs(30_000);

let cluster: TestCluster;
let managerIdentity: IdentitySource;
let worker: { readonly nodeId: NodeId; readonly identity: IdentitySource };
let folder: string;
let engine: ProcessEngine;
let manager: DispatcherStub;
const ends: (() => Promise<void>)[] = [];

beforeAll(async () => {
  cluster = await testCluster();
  managerIdentity = (await cluster.certify("manager")).identity;
  worker = await cluster.certify("worker");
});

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-agent-"));
  engine = newEngine();
  manager = await newManager();
});

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
  for (const taskId of await engine.list()) await engine.remove(taskId, NEVER);
  await rm(folder, { recursive: true, force: true });
});

function newEngine(): ProcessEngine {
  const { clusterId } = cluster;
  const identity = { clusterId, nodeId: worker.nodeId, hostname: "host-a" };
  return new ProcessEngine({ identity, root: join(folder, "tasks"), clock: patientClock });
}

async function newManager(options: { fence?: Fence; port?: number } = {}) {
  const stub = await DispatcherStub.serve(managerIdentity, { fence: FENCE, ...options });
  stub.heartbeatPeriodMs = 60_000; // no session ends because the machine is busy
  ends.push(async () => {
    stub.close();
  });
  return stub;
}

/** Starts an agent; the returned function stops it, as a daemon does when it stops. */
function startAgent(managers = [manager.address]): { agent: Agent; end: () => Promise<void> } {
  const agent = newAgent(managers);
  const stop = new AbortController();
  const running = agent.run({ signal: stop.signal });
  const end = async (): Promise<void> => {
    stop.abort(new Error("the daemon is stopped"));
    await running;
  };
  ends.push(end);
  return { agent, end };
}

function newAgent(managers: string[]): Agent {
  return new Agent({
    engine: newEngine(),
    hostname: "host-a",
    managers,
    connect: dispatcherConnector({ kind: "member", identity: worker.identity }, patientClock),
    checkReachable: reachHost,
    storage: new TaskDb({
      folder: join(folder, "agent"),
      clock: patientClock,
      logger: testLogger,
    }),
    clock: patientClock,
    random: seededRandom("agent"),
    logger: testLogger,
  });
}

function task(id: string, desired: DesiredState = "running", revision = 1): Task {
  return {
    id: id as TaskId,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: WEB,
    revision,
    slot: 1,
    nodeId: worker.nodeId,
    desired,
    status: { state: "assigned", atMs: 0, message: "assigned" },
  };
}

function template(script: string, revision = 1, more: ContainerSpec = {}): TaskTemplate {
  const ContainerSpec: ContainerSpec = { Command: ["/bin/sh", "-c", script], ...more };
  const base = { serviceId: WEB, serviceName: "web", serviceLabels: {} };
  return { ...base, revision, template: { ContainerSpec } };
}

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  while (!(await holds())) {
    if (signal.aborted) throw new Error(`never happened: ${what}`);
    await patientClock.sleep(5, NEVER);
  }
}

function connected(to = manager): Promise<void> {
  return until("a session", () => to.connected);
}

function state(id: string, of = manager): string | undefined {
  return of.statuses.get(id as TaskId)?.state;
}

function reported(id: string, wanted: string, to = manager): Promise<void> {
  return until(`${id} ${wanted}`, () => state(id, to) === wanted);
}

async function pidOf(id: string): Promise<number> {
  const observed = await engine.observe(id as TaskId);
  return observed.kind === "running" ? observed.pid : 0;
}

async function runningTask(id: string, script = "sleep 1000") {
  await connected();
  manager.complete([task(id)], [template(script)]);
  await reported(id, "running");
  return pidOf(id);
}

describe("an agent and its manager", () => {
  test("reports its identity and its host's description", async () => {
    startAgent();
    await connected();
    const [hello] = manager.hellos;
    expect(hello).toMatchObject({ memory: "none", fence: { epoch: 0, term: 0, sequence: 0 } });
    expect(hello?.description).toMatchObject({ Hostname: "host-a", Platform: { OS: "linux" } });
  });

  test("runs an assigned task, reports its state, and stops it when ordered", async () => {
    startAgent();
    const pid = await runningTask("a");
    expect(pid).toBeGreaterThan(0);
    manager.increment({ tasks: [task("a", "shutdown")] });
    await reported("a", "shutdown");
    expect(await pidOf("a")).toBe(0);
    manager.increment({ removed: ["a" as TaskId] });
    await until("nothing left of it", async () => (await engine.list()).length === 0);
  });

  test("keeps a task ready until its desired state is running", async () => {
    startAgent();
    await connected();
    manager.complete([task("a", "ready")], [template("sleep 1000")]);
    await reported("a", "ready");
    expect(await engine.observe("a" as TaskId)).toMatchObject({ kind: "created" });
    manager.increment({ tasks: [task("a", "running")] });
    await reported("a", "running");
  });

  test("reports how a task ended without an order", async () => {
    startAgent();
    await connected();
    manager.complete(
      [task("good"), task("bad", "running", 2)],
      [template("true"), template("exit 3", 2)],
    );
    await reported("good", "complete");
    await reported("bad", "failed");
    expect(manager.statuses.get("bad" as TaskId)).toMatchObject({
      error: "task: non-zero exit (3)",
      container: { exitCode: 3 },
    });
  });

  test("gives a task its secrets, and stores them nowhere", async () => {
    const secret = sampleSecret("password");
    const Secrets = [{ SecretID: secret.id, SecretName: "pw", File: { Name: "pw", Mode: 0o444 } }];
    const script = 'test "$(cat "$SKEP_SECRETS/pw")" = hunter$((1 + 1)) && sleep 1000';
    const { end } = startAgent();
    await connected();
    manager.send({ kind: "dependencies", dependencies: { secrets: [secret], configs: [] } });
    manager.complete([task("a")], [template(script, 1, { Secrets })]);
    await reported("a", "running");
    await end();
    expect(await filesContaining(folder, ["SKEP_SECRETS"])).not.toEqual([]);
    expect(await filesContaining(folder, ["hunter2", secret.data])).toEqual([]);
  });

  test("rejects a task that its engine refuses, with the engine's message", async () => {
    startAgent();
    await connected();
    manager.complete([task("a")], [{ ...template(""), template: { ContainerSpec: {} } }]);
    await reported("a", "rejected");
    expect(manager.statuses.get("a" as TaskId)?.error).toMatch(/does not support images/);
  });

  test("requests a complete set after a missed increment", async () => {
    startAgent();
    const pid = await runningTask("a");
    manager.increment({ sequence: 7, removed: ["a" as TaskId] });
    await until("a resend", () => manager.resendRequests === 1);
    manager.complete([task("a"), task("b")], [template("sleep 1000")]);
    await reported("b", "running");
    expect(await pidOf("a")).toBe(pid);
  });

  test("stops tasks that a complete set does not contain, and unknown ones", async () => {
    await engine.prepare({
      taskId: "stray" as TaskId,
      serviceId: WEB,
      slot: 1,
      hostPorts: [],
      template: template("sleep 1000"),
    });
    await engine.start("stray" as TaskId);
    startAgent();
    await runningTask("a");
    await until("the stray gone", async () => !(await engine.list()).includes("stray" as TaskId));
    manager.complete([task("b")], [template("sleep 1000")]);
    await reported("b", "running");
    await until("only b", async () => (await engine.list()).join() === "b");
  });
});

describe("a restarted agent", () => {
  test("adopts its tasks, which kept running", async () => {
    const first = startAgent();
    const pid = await runningTask("a");
    await first.end();
    expect(await pidOf("a")).toBe(pid);
    startAgent();
    await until("a second hello", () => manager.hellos.length === 2);
    expect(manager.hellos[1]).toMatchObject({ memory: "kept", fence: FENCE });
    manager.complete([task("a")], [template("sleep 1000")]);
    manager.increment({ tasks: [task("b")] });
    await reported("b", "running");
    expect(await pidOf("a")).toBe(pid);
  });

  test("starts no task before it has a complete assignment", async () => {
    const first = startAgent();
    await connected();
    manager.complete([task("a", "ready")], [template("sleep 1000")]);
    await reported("a", "ready");
    await first.end();
    const spec = { taskId: "a" as TaskId };
    await engine.remove(spec.taskId, NEVER);
    const second = startAgent();
    await until("a second hello", () => manager.hellos.length === 2);
    await reported("a", "failed");
    await second.end();
    expect(await engine.list()).toEqual([]);
  });

  test("reports what happened while no manager was available", async () => {
    const first = startAgent();
    await runningTask("a", "while [ ! -e go ]; do sleep 0.01; done; exit 4");
    manager.close();
    await until("no session", () => !manager.connected);
    await writeFile(
      join(folder, "tasks", `${cluster.clusterId}.${worker.nodeId}`, "a/work/go"),
      "",
    );
    await until("the end", async () => (await engine.observe("a" as TaskId)).kind === "exited");
    await first.end();
    const next = await newManager();
    startAgent([next.address]);
    await reported("a", "failed", next);
    expect(next.statuses.get("a" as TaskId)?.container?.exitCode).toBe(4);
  });

  test("with damaged state files uses the manager's assignments", async () => {
    const first = startAgent();
    const pid = await runningTask("a");
    await first.end();
    await writeFile(join(folder, "agent", "assignments.json"), "{}\nnonsense");
    startAgent();
    await until("a second hello", () => manager.hellos.length === 2);
    expect(manager.hellos[1]).toMatchObject({ memory: "none", fence: FENCE });
    const names = await readdir(join(folder, "agent"));
    expect(names.some((name) => name.startsWith("assignments.json.damaged-"))).toBe(true);
    manager.statuses.clear();
    manager.complete([task("a")], [template("sleep 1000")]);
    await reported("a", "running");
    expect(await pidOf("a")).toBe(pid);
  });
});

describe("failover between managers", () => {
  test("a silent manager is replaced without affecting tasks", async () => {
    const other = await newManager();
    startAgent([manager.address, other.address]);
    await until("a session", () => manager.connected || other.connected);
    const [first, second] = manager.connected ? [manager, other] : [other, manager];
    first.complete([task("a")], [template("sleep 1000")]);
    await reported("a", "running", first);
    const pid = await pidOf("a");
    first.mode = "silent";
    first.send({ kind: "heartbeat-received", heartbeatPeriodMs: 100 });
    await connected(second);
    expect(await pidOf("a")).toBe(pid);
    second.complete([task("a", "shutdown")], [template("sleep 1000")]);
    await reported("a", "shutdown", second);
  });

  test.each([
    ["an older store", { ...FENCE, sequence: 99 }],
    ["an older term", { ...FENCE, term: 4, sequence: 900 }],
    ["an older epoch", { epoch: 0, term: 9, sequence: 900 }],
  ])("a manager with %s is always rejected", async (_which, fence) => {
    const { agent } = startAgent();
    const pid = await runningTask("a");
    manager.fence = fence;
    manager.complete([], []);
    await until("the session dropped", () => agent.state.kind === "searching");
    await until("more tries", () => manager.hellos.length >= 3);
    expect(agent.state).toMatchObject({ reason: expect.stringMatching(/is outdated/) as string });
    expect(await pidOf("a")).toBe(pid);
    manager.fence = { ...FENCE, sequence: 101 };
    await until("a session", () => agent.state.kind === "connected");
    manager.complete([], []);
    await until("nothing left", async () => (await engine.list()).length === 0);
  });

  test("the agent reconnects to a restarted manager", async () => {
    const { agent } = startAgent();
    const pid = await runningTask("a");
    manager.close();
    await until("no session", () => agent.state.kind === "searching");
    const port = Number(manager.address.split(":")[1]);
    const again = await newManager({ port });
    await connected(again);
    expect(await pidOf("a")).toBe(pid);
  });

  test("the manager list is stored", async () => {
    const other = await newManager();
    const first = startAgent();
    await connected();
    manager.send({ kind: "managers", addresses: [other.address] });
    manager.complete([task("a")], [template("sleep 1000")]);
    await reported("a", "running");
    await first.end();
    manager.close();
    startAgent([]);
    await connected(other);
  });
});

test("an agent whose node was removed ends with an error and leaves the tasks to its caller", async () => {
  const agent = newAgent([manager.address]);
  const running = agent.run({ signal: NEVER });
  running.catch(() => undefined);
  const pid = await runningTask("a");
  manager.send({ kind: "removed", fence: { ...FENCE, sequence: 99 } });
  await until("a second hello", () => manager.hellos.length === 2);
  manager.send({ kind: "removed", fence: { ...FENCE, sequence: 101 } });
  await expect(running).rejects.toThrow(NodeRemovedError);
  expect(await pidOf("a")).toBe(pid);
});

test("a node that leaves removes all its tasks and its stored state", async () => {
  const { end } = startAgent();
  await runningTask("a");
  await end();
  await newAgent([]).leave({ signal: NEVER });
  expect(await engine.list()).toEqual([]);
  startAgent();
  await until("a second hello", () => manager.hellos.length === 2);
  expect(manager.hellos[1]).toMatchObject({ memory: "none", fence: { epoch: 0 } });
});
