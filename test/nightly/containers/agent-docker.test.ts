// An agent with a real Docker engine: external changes to containers, and outages of the engine or
// the agent.
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";

import Docker from "dockerode";
import { afterAll, afterEach, beforeAll, beforeEach, expect, inject, test } from "vitest";

import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import type { Fence } from "../../../shared/model/fence.js";
import { newId, type NodeId, type ServiceId, type TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { type DesiredState, isTerminal } from "../../../shared/model/task-state.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import { Agent } from "../../../worker/agent/agent.js";
import { dispatcherConnector, reachHost } from "../../../worker/agent/dispatcher-client.js";
import { TaskDb } from "../../../worker/agent/task-db.js";
import { DockerEngine } from "../../../worker/engine/docker/docker-engine.js";
import { DispatcherStub } from "../../dispatcher-stub.js";
import { eventually, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { EngineProxy } from "../../engine-proxy.js";
import { type TestCluster, testCluster } from "../../identities.js";
import { testLogger } from "../../setup/bug-watch.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithEngine } from "../../setup/requirements.js";

const provided = inject("engine");
const socketPath = provided.kind === "ready" ? provided.socket : "";

const FENCE: Fence = { epoch: 1, term: 1, sequence: 1 };
const SECOND_NS = 1e9;

const random = systemRandom();
const docker = new Docker({ socketPath });
let cluster: TestCluster;
let managerIdentity: IdentitySource;
let worker: { readonly nodeId: NodeId; readonly identity: IdentitySource };
let folder: string;
let manager: DispatcherStub;
let proxy: EngineProxy;
let service: ServiceId;
const stoppers: (() => Promise<void>)[] = [];

beforeAll(async () => {
  cluster = await testCluster();
  managerIdentity = (await cluster.certify("manager")).identity;
  worker = await cluster.certify("worker");
});

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-agent-"));
  service = newId<ServiceId>(random);
  manager = await DispatcherStub.serve(managerIdentity, { fence: FENCE });
  proxy = new EngineProxy(join(folder, "engine.sock"), socketPath);
  await proxy.restore();
});

afterEach(async () => {
  for (const stop of stoppers.splice(0).reverse()) await stop();
  manager.close();
  await proxy.cut();
  await removeContainers();
  await rm(folder, { recursive: true });
});

afterAll(removeContainers);

async function containers(): Promise<{ Id: string; State: string }[]> {
  const label = [`skep.cluster.id=${cluster.clusterId}`];
  return docker.listContainers({ all: true, filters: { label } });
}

async function removeContainers(): Promise<void> {
  if (provided.kind !== "ready") return;
  for (const { Id } of await containers()) {
    await docker.getContainer(Id).remove({ force: true, v: true });
  }
}

function startAgent(): () => Promise<void> {
  const { clusterId } = cluster;
  const clock = systemClock;
  const logger = testLogger;
  const identity = { clusterId, nodeId: worker.nodeId, hostname: "host-a" };
  const agent = new Agent({
    engine: new DockerEngine({
      identity,
      socketPath: proxy.socketPath,
      network: { kind: "available" },
      clock,
      logger,
    }),
    managers: [manager.address],
    connect: dispatcherConnector({ kind: "member", identity: worker.identity }, clock),
    checkReachable: reachHost,
    storage: new TaskDb({ folder: join(folder, "agent"), clock, logger }),
    clock,
    random,
    logger,
  });
  const stop = new AbortController();
  const running = agent.run({ signal: stop.signal });
  const stopAgent = async (): Promise<void> => {
    stop.abort(new Error("the daemon is stopped"));
    await running;
  };
  stoppers.push(stopAgent);
  return stopAgent;
}

function task(desired: DesiredState = "running"): Task {
  return {
    id: newId<TaskId>(random),
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: service,
    revision: 1,
    slot: 1,
    nodeId: worker.nodeId,
    desired,
    status: { state: "assigned", atMs: 0, message: "assigned" },
  };
}

function template(spec: ContainerSpec): TaskTemplate {
  const ContainerSpec = { Image: "skep/busybox:1", StopGracePeriod: 0, ...spec };
  const base = { serviceId: service, serviceName: "web", serviceLabels: {} };
  return { ...base, revision: 1, template: { ContainerSpec } };
}

const SLEEP: ContainerSpec = { Command: ["sleep", "1000"] };

async function until(condition: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  await eventually(condition, async () => (await holds()) || undefined);
}

function reported(one: Task, state: string): Promise<void> {
  return until(`task ${state}`, () => manager.statuses.get(one.id)?.state === state);
}

async function assigned(spec: ContainerSpec, state = "running"): Promise<Task> {
  startAgent();
  const one = task();
  await until("a session", () => manager.connected);
  manager.complete([one], [template(spec)]);
  await reported(one, state);
  return one;
}

function containerIdOf(one: Task): string {
  return manager.statuses.get(one.id)?.container?.containerId ?? "";
}

const ON_SIGNAL = (action: string) => `trap '${action}' TERM; while sleep 0.2; do :; done`;
/** A signal is repeated, because a task without a check counts as running before its trap is set. */
const terminate = async (container: Docker.Container): Promise<void> => {
  await until("an exit", () =>
    container.kill({ signal: "TERM" }).then(
      () => false,
      () => true,
    ),
  );
};
/** An engine can miss the kernel's report if the container ends in the same moment. */
const killAfterOom = async (container: Docker.Container): Promise<void> => {
  const filters = { container: [container.id], event: ["oom"] };
  const events = (await docker.getEvents({ since: 1, filters })) as Readable;
  await once(events, "data");
  events.destroy();
  await container.kill();
};
const ENDS: readonly {
  readonly script: string;
  /** Once the task runs. */
  readonly act?: (container: Docker.Container) => Promise<unknown>;
  readonly result: string;
}[] = [
  { script: "true", result: "complete" },
  { script: "exit 3", result: "task: non-zero exit (3)" },
  { script: ON_SIGNAL("exit 0"), act: terminate, result: "complete" },
  { script: ON_SIGNAL("exit 4"), act: terminate, result: "task: non-zero exit (4)" },
  { script: "sleep 1000", act: (one) => one.kill(), result: "task: non-zero exit (137)" },
  {
    script: "while sleep 2; do tail /dev/zero; done",
    act: killAfterOom,
    result: "task: non-zero exit (137): killed for lack of memory (OOM)",
  },
];

describeWithEngine("an agent with Docker", () => {
  test("runs a task, stops it, and removes its container only when it is no longer assigned", async () => {
    const one = await assigned(SLEEP);
    const { container } = manager.statuses.get(one.id)!;
    expect(container?.pid).toBeGreaterThan(0);
    expect(manager.reportedStates.get(one.id)?.at(-1)).toBe("running");
    manager.increment({ tasks: [{ ...one, desired: "shutdown" }] });
    await reported(one, "shutdown");
    expect((await containers()).map(({ State }) => State)).toEqual(["exited"]);
    manager.increment({ removed: [one.id] });
    await until("no container", async () => (await containers()).length === 0);
  });

  test("reports a container that was killed externally", async () => {
    const one = await assigned(SLEEP);
    await docker.getContainer(containerIdOf(one)).kill();
    await reported(one, "failed");
    expect(manager.statuses.get(one.id)).toMatchObject({
      error: "task: non-zero exit (137)",
      container: { exitCode: 137 },
    });
  });

  test("reports a container that was removed externally", async () => {
    const one = await assigned(SLEEP);
    await docker.getContainer(containerIdOf(one)).remove({ force: true });
    await reported(one, "failed");
  });

  test("reports running only when healthy, and fails a task that becomes unhealthy", async () => {
    const one = await assigned({
      Command: ["sh", "-c", "sleep 1; touch /tmp/well; sleep 1000"],
      Healthcheck: {
        Test: ["CMD-SHELL", "cat /tmp/well"],
        Interval: SECOND_NS,
        Retries: 1,
        StartPeriod: WAIT_TIMEOUT_MS * 1e6,
      },
    });
    const inspected = await docker.getContainer(containerIdOf(one)).inspect();
    expect(inspected.State.Health?.Status).toBe("healthy");
    await dockerCommand(socketPath)!.output(["exec", inspected.Id, "sh", "-c", "rm /tmp/well"]);
    await reported(one, "failed");
    expect(manager.statuses.get(one.id)?.error).toMatch(
      /^task: non-zero exit \(1\d\d\): dockerexec: unhealthy container: cat: can't open .* No such file/,
    );
  });

  test("reports how each task ended, with and without a health check", async () => {
    const check = { Test: ["CMD", "true"], Interval: SECOND_NS };
    const cases = ENDS.flatMap((end) => [
      { ...end, check: undefined },
      { ...end, check },
    ]).map((one, index) => ({ ...one, task: { ...task(), slot: index + 1, revision: index + 1 } }));
    const templates = cases.map(({ script, check: Healthcheck, task: { revision } }) => {
      const base = template({ Command: ["sh", "-c", script], ...(Healthcheck && { Healthcheck }) });
      const Resources = { Limits: { MemoryBytes: 32 * 2 ** 20 } };
      return { ...base, revision, template: { ...base.template, Resources } };
    });
    startAgent();
    await until("a session", () => manager.connected);
    manager.complete(
      cases.map((one) => one.task),
      templates,
    );
    const ends = cases.map(async ({ act, task: one }) => {
      if (act !== undefined) {
        await reported(one, "running");
        await act(docker.getContainer(containerIdOf(one)));
      }
      const { state, error } = await eventually("the end", async () => {
        const status = manager.statuses.get(one.id);
        return await Promise.resolve(status && isTerminal(status.state) ? status : undefined);
      });
      return error ?? state;
    });
    expect(await Promise.all(ends)).toEqual(cases.map(({ result }) => result));
  });

  test.each<[string, ContainerSpec, string, RegExp]>([
    ["a missing image", { Image: "skep/no:1" }, "rejected", /^No such image: skep\/no:1/],
    [
      "a bind mount with a missing source",
      { Mounts: [{ Type: "bind", Source: "/no/such", Target: "/x" }] },
      "rejected",
      /bind source path does not exist/,
    ],
    ["a missing program", { Command: ["/no"] }, "failed", /^starting container failed/],
  ])("reports the error of a task with %s", async (_what, spec, state, error) => {
    const one = await assigned(spec, state);
    expect(manager.statuses.get(one.id)?.error).toMatch(error);
  });

  test("adopts the running container after its own restart", async () => {
    const first = startAgent();
    const one = task();
    await until("a session", () => manager.connected);
    manager.complete([one], [template(SLEEP)]);
    await reported(one, "running");
    const containerId = containerIdOf(one);
    await first();
    const sessions = manager.hellos.length;
    startAgent();
    await until("a new session", () => manager.hellos.length > sessions && manager.connected);
    manager.complete([one], [template(SLEEP)]);
    const two = task();
    manager.increment({ tasks: [two] });
    await reported(two, "running");
    const now = await docker.getContainer(containerId).inspect();
    expect(now.State.Running).toBe(true);
    expect((await containers()).length).toBe(2);
  });
});

describeWithEngine("while the engine is unavailable", () => {
  test("tasks do not fail, and changes are reported once it is available again", async () => {
    const one = await assigned(SLEEP);
    const two = task();
    manager.increment({ tasks: [two] });
    await reported(two, "running");
    await proxy.cut();
    await docker.getContainer(containerIdOf(two)).kill();
    const three = task();
    manager.increment({ tasks: [three] });
    await reported(three, "preparing");
    expect(manager.statuses.get(one.id)?.state).toBe("running");
    expect(manager.statuses.get(two.id)?.state).toBe("running");
    await proxy.restore();
    await reported(two, "failed");
    await reported(three, "running");
    expect(manager.statuses.get(one.id)?.state).toBe("running");
  });

  test.each([
    ["dies", () => proxy.cut(), () => proxy.restore()],
    [
      "hangs",
      async () => {
        proxy.hang();
      },
      async () => {
        proxy.resume();
      },
    ],
  ])(
    "managers are notified when it %s, and when it responds again",
    async (_how, lose, restore) => {
      const one = await assigned(SLEEP);
      await until("engine available", () => manager.engine?.kind === "answers");
      await lose();
      await until("engine unavailable", () => manager.engine?.kind === "away");
      const reason = expect.stringMatching(/engine/) as string;
      expect(manager.engine).toEqual({ kind: "away", reason });
      await restore();
      await until("engine available", () => manager.engine?.kind === "answers");
      expect(manager.statuses.get(one.id)?.state).toBe("running");
    },
  );

  test("a starting agent connects to its managers anyway, and sends the node description later", async () => {
    await proxy.cut();
    startAgent();
    await until("a session", () => manager.connected);
    const [hello] = manager.hellos;
    expect(hello).toMatchObject({ engine: { kind: "away" } });
    expect(hello?.description).toBeUndefined();
    const one = task();
    manager.complete([one], [template(SLEEP)]);
    await proxy.restore();
    await reported(one, "running");
    await until("engine available", () => manager.engine?.kind === "answers");
    await until("the node description", () => manager.descriptions.length > 0);
    expect(manager.descriptions[0]?.Engine?.EngineVersion).toMatch(/^\d+\./);
  });

  test("a task is stopped once it is available again", async () => {
    const one = await assigned(SLEEP);
    await proxy.cut();
    // The report about this task shows that the assignment has arrived during the outage.
    const two = task();
    manager.increment({ tasks: [{ ...one, desired: "shutdown" }, two] });
    await reported(two, "preparing");
    const container = docker.getContainer(containerIdOf(one));
    expect((await container.inspect()).State.Status).toBe("running");
    await proxy.restore();
    await reported(one, "shutdown");
    expect((await container.inspect()).State.Status).toBe("exited");
    await reported(two, "running");
  });
});
