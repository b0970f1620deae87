/** Rotation of the root certificate on three managers and their workers, by docker's command line. */
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, onTestFinished, test } from "vitest";

import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { RELAXED_ELECTION_TICKS } from "../../e2e/failure-detection.js";
import {
  expectManagers,
  expectSleepingTasks,
  join,
  joinAsManager,
  nodesOf,
} from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, type TaskProcess } from "../../e2e/task-processes.js";
import type { ApiAnswer } from "../../setup/api-client.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeIf } from "../../setup/requirements.js";

const WORKERS = ["host-d", "host-e", "host-f"];
const NAMES = ["host-a", "host-b", "host-c", ...WORKERS];
/** An agent ends its session after two heartbeats without an answer, which a busy machine can cause. */
const STEADY_SESSIONS = ["--dispatcher-heartbeat=30s"];
const TLS_STATUS = ["node", "ls", "--format", "{{.Hostname}} {{.TLSStatus}}"];
const SESSION_ENDED = "session with manager ended, trying the next one; tasks keep running";
const WRITE_EVERY_MS = 50;

const obstacle = dockerCommand("") === undefined ? "there is no docker command line" : undefined;

describeIf("a rotation of the root certificate", obstacle, () => {
  const start = useDaemons();
  let hosts: SkepdProcess[] = [];
  let [a, b, c, worker] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess, SkepdProcess];

  beforeAll(async () => {
    hosts = await Promise.all(NAMES.map((hostname) => start(hostname)));
    [a, b, c, worker] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess, SkepdProcess];
    await a.init(...STEADY_LEADER, ...STEADY_SESSIONS);
    for (const manager of [b, c]) await joinAsManager(manager, a);
    await expectManagers([a, b, c]);
    await Promise.all(hosts.slice(3).map((host) => join(host, a)));
    const service = ["service", "create", "--detach", "--name", "web", "--mode", "global"];
    await a.skep.output([...service, "none", "sleep", "10000"]);
    for (const host of hosts) await expectSleepingTasks(host, 1);
  });

  const tasks = (): Promise<TaskProcess[][]> =>
    Promise.all(hosts.map(({ dataDir }) => taskCommands(dataDir)));

  async function expectReady(manager: SkepdProcess): Promise<void> {
    await eventuallyPasses(async () => {
      const listed = await manager.docker.output(TLS_STATUS);
      expect(listed.split("\n").sort()).toEqual(NAMES.map((name) => `${name} Ready`));
    });
  }

  test("docker waits until all hosts have followed, and no session ends", async () => {
    const before = await a.docker.output(["swarm", "ca"]);
    const running = await tasks();
    const shown = await b.docker.output(["swarm", "ca", "--rotate"]);
    const after = await a.docker.output(["swarm", "ca"]);
    expect(after).not.toBe(before);
    expect(shown).toContain(after);
    await expectReady(a);
    expect(await tasks()).toEqual(running);
    expect(hosts.flatMap((host) => host.logged(SESSION_ENDED))).toEqual([]);
  });

  test("certificates, unlock key and join tokens change under load, and nothing fails", async () => {
    const running = await tasks();
    const done = new AbortController();
    onTestFinished(() => done.abort());
    const writing = Promise.all([a, b, c].map((host) => writeUntil(host, done.signal)));
    await a.docker.output(["swarm", "update", "--autolock=true"]);
    // Each new root replaces the certificates of all nodes.
    for (const { docker } of [a, b, c]) {
      await docker.output(["swarm", "ca", "--rotate", "--cert-expiry", "1h"]);
      await docker.output(["swarm", "unlock-key", "--rotate"]);
      for (const role of ["worker", "manager"])
        await docker.output(["swarm", "join-token", "--rotate", role]);
    }
    await a.docker.output(["swarm", "update", "--autolock=false"]);
    done.abort();
    const answers = (await writing).flat();
    expect(answers.filter(({ status }) => status !== 201)).toEqual([]);
    expect((await a.call({ path: "/configs" })).json).toHaveLength(answers.length);
    await expectReady(a);
    expect(await tasks()).toEqual(running);
    expect(hosts.flatMap((host) => host.logged(SESSION_ENDED))).toEqual([]);
  });

  test("it waits for a host that is away, and continues under another leader", async () => {
    const before = await b.docker.output(["swarm", "ca"]);
    await b.skep.output(["swarm", "update", `--election-tick=${RELAXED_ELECTION_TICKS}`]);
    await worker.kill();
    await b.docker.output(["swarm", "ca", "--rotate", "--detach"]);
    // Each read also applies the election tick on that manager.
    for (const manager of [a, b, c]) expect(await isRotating(manager)).toBe(true);
    const info = ["info", "--format", "{{.Swarm.Cluster.RootRotationInProgress}}"];
    expect(await b.docker.output(info)).toBe("true");
    const leader = (await nodesOf(b)).find((line) => line.startsWith("Leader"))?.split(" ")[1];
    const led = hosts[NAMES.indexOf(leader ?? "")] ?? a;
    const other = led === b ? c : b;
    await led.kill();
    // Only a new leader can confirm this read.
    await eventuallyPasses(async () => expect(await isRotating(other)).toBe(true));
    // The tests above expect no such entry, which proves something only if a lost session writes it.
    await eventually("the lost session is logged", () =>
      Promise.resolve(other.logged(SESSION_ENDED).at(0)),
    );
    await Promise.all([led.start(), worker.start()]);
    await eventuallyPasses(async () => expect(await isRotating(other)).toBe(false));
    await expectReady(other);
    expect(await worker.docker.output(["info", "--format", "{{.Swarm.Error}}"])).toBe("");
    expect(await other.docker.output(["swarm", "ca"])).not.toBe(before);
  });
});

async function isRotating(manager: SkepdProcess): Promise<boolean> {
  const swarm = await manager.request<{ RootRotationInProgress: boolean }>("/swarm");
  return swarm.RootRotationInProgress;
}

async function writeUntil(manager: SkepdProcess, done: AbortSignal): Promise<ApiAnswer[]> {
  const answers: ApiAnswer[] = [];
  while (!done.aborted) {
    const body = { Name: `config-${manager.pid}-${answers.length}`, Data: "eA==" };
    answers.push(await manager.call({ path: "/configs/create", body }));
    await sleep(WRITE_EVERY_MS);
  }
  return answers;
}
