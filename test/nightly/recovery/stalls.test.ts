/**
 * Daemons that are suspended: no healthy node is marked down, and running
 * tasks are not affected.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { eventually } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, type TaskProcess } from "../../e2e/task-processes.js";

const REPLICAS = 6;
/** Less than the heartbeat timeout. */
const SHORT_STALL_MS = 2_000;
const BETWEEN_STALLS_MS = 1_500;
const STALLS = 4;

/** A manager and a worker, with tasks on both. */
class Pair implements AsyncDisposable {
  readonly manager: SkepdProcess;
  readonly worker: SkepdProcess;

  private constructor(manager: SkepdProcess, worker: SkepdProcess) {
    this.manager = manager;
    this.worker = worker;
  }

  static async start(): Promise<Pair> {
    const manager = await SkepdProcess.init({ engine: "process", hostname: "host-a" });
    const worker = await SkepdProcess.start({ engine: "process", hostname: "host-b" });
    const pair = new Pair(manager, worker);
    const { skep } = manager;
    const token = await skep.output(["swarm", "join-token", "--quiet", "worker"]);
    const address = ["node", "inspect", "self", "--format", "{{.ManagerStatus.Addr}}"];
    await worker.skep.output(["swarm", "join", "--token", token, await skep.output(address)]);
    const create = ["service", "create", "--detach", "--name", "web", "--restart-delay", "0s"];
    await skep.output([...create, "--replicas", String(REPLICAS), "none", "sleep", "10000"]);
    await pair.settled();
    return pair;
  }

  /** The running tasks of both hosts. */
  async tasks(): Promise<TaskProcess[]> {
    const [a, b] = await Promise.all([this.manager, this.worker].map(running));
    return [...(a ?? []), ...(b ?? [])];
  }

  /** The running tasks, once all replicas run, also according to the manager. */
  async settled(): Promise<TaskProcess[]> {
    return await eventually(`${REPLICAS} run`, async () => {
      const listed = await this.manager.skep.output(["service", "ls", "--format", "{{.Replicas}}"]);
      if (listed !== `${REPLICAS}/${REPLICAS}`) return undefined;
      const tasks = await this.tasks();
      return tasks.length === REPLICAS ? tasks : undefined;
    });
  }

  /** Node state changes logged by the manager, except those to `ready`. */
  badStates(): unknown[] {
    const lines = this.manager.logged("a node's state changed");
    return lines.map(({ state, message }) => ({ state, message })).filter(isBad);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.worker[Symbol.asyncDispose]();
    await this.manager[Symbol.asyncDispose]();
  }
}

function isBad({ state }: { readonly state: unknown }): boolean {
  return state !== "ready";
}

function running(skepd: SkepdProcess): Promise<TaskProcess[]> {
  return taskCommands(skepd.dataDir);
}

/** Keeps a core busy until it is disposed of. */
class BusyLoop implements AsyncDisposable {
  readonly #child: ChildProcess = spawn(process.execPath, ["-e", "for (;;);"]);

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}

async function suspend(skepd: SkepdProcess, forMs: number): Promise<void> {
  skepd.signal("SIGSTOP");
  await sleep(forMs);
  skepd.signal("SIGCONT");
}

test("a manager that is suspended repeatedly on a busy machine marks no node as down", async () => {
  await using pair = await Pair.start();
  await using _busy = new BusyLoop();
  const before = await pair.settled();
  for (let stall = 0; stall < STALLS; stall++) {
    await suspend(pair.manager, SHORT_STALL_MS);
    await sleep(BETWEEN_STALLS_MS);
  }
  expect(await pair.settled()).toEqual(before);
  expect(pair.badStates()).not.toContainEqual(expect.objectContaining({ state: "down" }));
});

test("a worker that is suspended for two seconds stays ready", async () => {
  await using pair = await Pair.start();
  const before = await pair.settled();
  for (let stall = 0; stall < STALLS; stall++) {
    await suspend(pair.worker, SHORT_STALL_MS);
    await sleep(BETWEEN_STALLS_MS);
  }
  expect(await pair.settled()).toEqual(before);
  expect(pair.badStates()).toEqual([]);
});
