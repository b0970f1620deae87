/** Rotation of the root certificate on three managers and three workers, by docker's command line. */
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import type { ApiAnswer } from "../../setup/api-client.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeIf } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { join, managerAddress, nodesOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";
import { taskCommands, type TaskProcess } from "../task-processes.js";

const NAMES = ["host-a", "host-b", "host-c", "host-d", "host-e", "host-f"];
const TLS_STATUS = ["node", "ls", "--format", "{{.Hostname}} {{.TLSStatus}}"];
const SESSION_ENDED = "session with manager ended, trying the next one; tasks keep running";
const WRITE_EVERY_MS = 50;

const obstacle = dockerCommand("") === undefined ? "there is no docker command line" : undefined;

describeIf("a rotation of the root certificate", obstacle, () => {
  let hosts: SkepdProcess[] = [];
  let [a, b, c, worker] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess, SkepdProcess];

  beforeAll(async () => {
    const started = NAMES.map((hostname) => SkepdProcess.start({ engine: "process", hostname }));
    hosts = await Promise.all(started);
    [a, b, c, worker] = hosts as [SkepdProcess, SkepdProcess, SkepdProcess, SkepdProcess];
    await a.skep.output(["swarm", "init"]);
    const token = await a.skep.output(["swarm", "join-token", "--quiet", "manager"]);
    for (const manager of [b, c])
      await manager.skep.output(["swarm", "join", "--token", token, await managerAddress(a)]);
    await Promise.all(hosts.slice(3).map((host) => join(host, a)));
    const service = ["service", "create", "--detach", "--name", "web", "--mode", "global"];
    await a.skep.output([...service, "none", "sleep", "10000"]);
    await eventuallyPasses(async () => expect((await tasks()).flat()).toHaveLength(NAMES.length));
  });

  afterAll(async () => {
    await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()));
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
    await worker.kill();
    await b.docker.output(["swarm", "ca", "--rotate", "--detach"]);
    const info = ["info", "--format", "{{.Swarm.Cluster.RootRotationInProgress}}"];
    expect(await b.docker.output(info)).toBe("true");
    const leader = (await nodesOf(b)).find((line) => line.startsWith("Leader"))?.split(" ")[1];
    const led = hosts[NAMES.indexOf(leader ?? "")] ?? a;
    const other = led === b ? c : b;
    await led.kill();
    await eventuallyPasses(async () => expect(await other.docker.output(info)).toBe("true"));
    await Promise.all([led.start(), worker.start()]);
    await eventuallyPasses(async () => expect(await other.docker.output(info)).toBe("false"));
    await expectReady(other);
    expect(await worker.docker.output(["info", "--format", "{{.Swarm.Error}}"])).toBe("");
    expect(await other.docker.output(["swarm", "ca"])).not.toBe(before);
  });
});

async function writeUntil(manager: SkepdProcess, done: AbortSignal): Promise<ApiAnswer[]> {
  const answers: ApiAnswer[] = [];
  while (!done.aborted) {
    const body = { Name: `config-${manager.pid}-${answers.length}`, Data: "eA==" };
    answers.push(await manager.call({ path: "/configs/create", body }));
    await sleep(WRITE_EVERY_MS);
  }
  return answers;
}
