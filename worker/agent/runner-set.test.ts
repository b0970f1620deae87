import { expect, test, vi } from "vitest";

import { EngineUnavailableError, TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskTemplate } from "../../shared/model/assignment.js";
import type { ServiceId, TaskId } from "../../shared/model/ids.js";
import type { Task } from "../../shared/model/task.js";
import {
  type DesiredState,
  isTerminal,
  mayFollow,
  type ObservedState,
  shouldRun,
} from "../../shared/model/task-state.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../shared/ports/random.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { SimulatedEngine } from "../../test/sim/simulated-engine.js";
import { sampleSecret } from "../../test/store/samples.js";
import { RunnerSet } from "./runner-set.js";
import { StatusReporter } from "./status-reporter.js";

const SERVICE = "web" as ServiceId;
const TEMPLATE: TaskTemplate = {
  serviceId: SERVICE,
  revision: 1,
  serviceName: "web",
  serviceLabels: {},
  template: { ContainerSpec: { Env: ["PW=first-s3cret", "ROLE=postgres"] } },
};
const SEEDS = Array.from({ length: 60 }, (_, seed) => seed);
const STEPS = 60;
const NEVER = new AbortController().signal;
/** Longer than any back-off and operation: everything has settled after it. */
const QUIET_MS = 20_000;

type Order = DesiredState | "gone";

/** Runners on a simulated engine, with random events from a seed. */
class Simulation {
  readonly clock = new ManualClock();
  readonly random: Random;
  readonly engine: SimulatedEngine;
  readonly orders = new Map<TaskId, Order>();
  readonly reportedStates = new Map<TaskId, ObservedState[]>();
  /** Tasks whose container the test, not the agent, stopped or removed. */
  readonly disturbed = new Set<TaskId>();
  readonly reporter: StatusReporter;
  readonly runners: RunnerSet;
  readonly #stop = new AbortController();
  readonly #running: Promise<unknown>[];
  #created = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    const faults = { lostAnswersPerMille: 100, refusalsPerMille: 30 };
    this.engine = new SimulatedEngine(this.clock, this.random.fork("engine"), faults);
    this.reporter = new StatusReporter(() => {
      this.#recordStates();
    });
    const ports = { engine: this.engine, clock: this.clock, logger: testLogger };
    this.runners = new RunnerSet({ ...ports, random: this.random.fork("runners") }, this.reporter);
    const { signal } = this.#stop;
    this.#running = [this.runners.run(signal), this.#follow(signal)];
    this.runners.allowLaunches();
  }

  async run(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) {
      this.#randomEvent();
      await this.clock.advance(this.random.below(80));
    }
  }

  /** Stops injecting faults: the last orders must take effect. */
  async heal(): Promise<void> {
    this.engine.faults = { lostAnswersPerMille: 0, refusalsPerMille: 0 };
    this.engine.reconnect();
    await this.clock.advance(QUIET_MS);
  }

  async end(): Promise<void> {
    this.#stop.abort(new Error("the daemon is stopped"));
    await this.clock.advance(QUIET_MS);
    await Promise.all(this.#running);
  }

  #randomEvent(): void {
    const known = [...this.orders.keys()];
    const one = known[this.random.below(Math.max(1, known.length))];
    const choice = this.random.below(10);
    if (choice < 3 || one === undefined) this.newTask();
    else if (choice < 6) this.#changeOrder(one);
    else if (choice === 6) this.#disturb(one, () => this.engine.end(one, this.random.below(3)));
    else if (choice === 7) this.#disturb(one, () => this.engine.setHealth(one, "unhealthy"));
    else if (choice === 8) this.#disturb(one, () => this.engine.removeManually(one));
    else if (this.engine.availability === "away") this.engine.reconnect();
    else this.engine.disconnect();
  }

  #disturb(one: TaskId, how: () => void): void {
    this.disturbed.add(one);
    how();
  }

  newTask(): void {
    const taskId = `t${this.#created++}` as TaskId;
    this.order(taskId, this.random.below(3) === 0 ? "ready" : "running");
  }

  /** As with real managers, desired states only move forward, and a removed task stays removed. */
  #changeOrder(taskId: TaskId): void {
    const before = this.orders.get(taskId);
    if (before === "gone") return;
    const choices: Order[] =
      before === "ready" ? ["running", "shutdown", "gone"] : ["shutdown", "remove", "gone"];
    this.order(taskId, choices[this.random.below(choices.length)] ?? "gone");
  }

  order(taskId: TaskId, order: Order): void {
    this.orders.set(taskId, order);
    if (order === "gone") {
      this.runners.unassign(taskId);
      return;
    }
    const task: Task = {
      id: taskId,
      version: 1,
      createdAtMs: 0,
      updatedAtMs: 0,
      serviceId: SERVICE,
      revision: 1,
      slot: 1,
      desired: order,
      status: { state: "assigned", atMs: 0, message: "" },
    };
    this.reporter.merge(taskId, task.status);
    const dependencies = { secrets: [sampleSecret("pw")], configs: [] };
    this.runners.assign({ task, template: TEMPLATE, dependencies });
  }

  #recordStates(): void {
    for (const { taskId, status } of this.reporter.toStored()) {
      const states = this.reportedStates.get(taskId) ?? [];
      if (states.at(-1) !== status.state)
        this.reportedStates.set(taskId, [...states, status.state]);
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const event of this.engine.events(signal)) {
          if (event.kind === "task") this.runners.taskChanged(event.taskId);
          else this.runners.syncWithEngine(await this.engine.list(signal));
        }
      } catch {
        await this.clock.sleep(100, NEVER);
      }
    }
  }
}

test.each(SEEDS)("tasks reach their desired states despite faults (seed %i)", async (seed) => {
  const simulation = new Simulation(seed);
  await simulation.run(STEPS);
  await simulation.heal();

  expect(simulation.reportedStates.size).toBeGreaterThan(0);
  for (const [taskId, states] of simulation.reportedStates) {
    states.reduce((before, now) => {
      expect(mayFollow(now, before), `${taskId}: ${states.join(" ")}`).toBe(true);
      return now;
    });
  }
  for (const [taskId, order] of simulation.orders) {
    const truth = simulation.engine.actualState(taskId).kind;
    const state = simulation.reporter.current(taskId)?.state;
    const context = `${taskId}, ordered ${order}, reported ${state}, is ${truth}`;
    if (order === "gone") expect(truth, context).toBe("absent");
    else if (!shouldRun(order))
      expect(truth === "running" || !isTerminal(state!), context).toBe(false);
    else if (isTerminal(state!)) expect(truth, context).not.toBe("running");
    else
      expect(`${state} ${truth}`, context).toBe(
        order === "ready" ? "ready created" : "running running",
      );
  }
  await simulation.end();
});

test("no task is stopped without a reason", async () => {
  let stops = 0;
  for (const seed of SEEDS) {
    const simulation = new Simulation(seed);
    await simulation.run(STEPS);
    await simulation.heal();
    const stopped = simulation.engine.operations.filter(({ kind }) => kind === "stop");
    stops += stopped.length;
    for (const { taskId } of stopped) {
      const order = simulation.orders.get(taskId) ?? "gone";
      const ordered = order === "gone" || !shouldRun(order);
      expect(ordered || simulation.disturbed.has(taskId), `seed ${seed}: ${taskId}`).toBe(true);
    }
    await simulation.end();
  }
  expect(stops).toBeGreaterThan(0);
});

test("when the daemon stops, every task is left unchanged", async () => {
  const simulation = new Simulation(1);
  await simulation.run(STEPS);
  await simulation.heal();
  const before = simulation.engine.present().map((taskId) => simulation.engine.actualState(taskId));
  const acts = simulation.engine.operations.length;
  await simulation.end();
  expect(
    simulation.engine.present().map((taskId) => simulation.engine.actualState(taskId)),
  ).toEqual(before);
  expect(simulation.engine.operations.length).toBe(acts);
});

test("a task whose assignment was still being stored when the daemon stopped is not started", async () => {
  const simulation = new Simulation(1);
  await simulation.heal();
  await simulation.end();
  simulation.newTask();
  await simulation.clock.advance(QUIET_MS);
  expect(simulation.engine.operations).toEqual([]);
});

test.each([
  ["start", 'exec: "serve first-s3cret": not found', 'exec: "serve ${PW}": not found'],
  ["prepare", "No such image: postgres:99", "No such image: postgres:99"],
] as const)("a refusal to %s with %j is reported as %j", async (step, message, error) => {
  const taskId = "refused" as TaskId;
  const simulation = new Simulation(1);
  await simulation.heal();
  simulation.engine[step] = () => Promise.reject(new TaskRefusedError(message));
  simulation.order(taskId, "running");
  await simulation.clock.advance(QUIET_MS);
  expect(simulation.reporter.current(taskId)?.error).toBe(error);
  await simulation.end();
});

test("the output of a health check is reported without the task's secrets", async () => {
  const taskId = "unhealthy" as TaskId;
  const simulation = new Simulation(1);
  const { engine } = simulation;
  await simulation.heal();
  simulation.order(taskId, "running");
  await simulation.clock.advance(QUIET_MS);
  const observe = engine.observe.bind(engine);
  engine.observe = async (...args) => ({
    ...(await observe(...args)),
    failedCheck: { output: "bad hunter2", exitCode: 1, variables: ["PWD=hunter"] },
  });
  engine.setHealth(taskId, "unhealthy");
  await simulation.clock.advance(QUIET_MS);
  expect(simulation.reporter.current(taskId)?.error).toContain("bad (hidden)");
  await simulation.end();
});

test("a container whose start is refused after it began to run is stopped", async () => {
  const taskId = "router" as TaskId;
  const simulation = new Simulation(1);
  const { engine } = simulation;
  await simulation.heal();
  const start = engine.start.bind(engine);
  engine.start = async (...args) => {
    await start(...args);
    throw new TaskRefusedError("the router does not start");
  };
  simulation.order(taskId, "running");
  await simulation.clock.advance(QUIET_MS);
  expect(simulation.reporter.current(taskId)?.state).toBe("failed");
  expect(engine.actualState(taskId).kind).toBe("exited");
  await simulation.end();
});

test("a task whose preparation was interrupted is prepared to the end before it starts", async () => {
  const simulation = new Simulation(1);
  await simulation.heal();
  const { engine } = simulation;
  const prepare = engine.prepare.bind(engine);
  const steps: string[] = [];
  // An engine before Docker 25 connects a container to its further networks after creating it.
  engine.prepare = async (run, signal) => {
    const observation = await prepare(run, signal);
    steps.push(steps.length === 0 ? "created" : "connected");
    if (steps.length === 1) throw new EngineUnavailableError("the engine has restarted");
    return observation;
  };
  simulation.order("web" as TaskId, "running");
  await simulation.heal();
  expect(engine.actualState("web" as TaskId).kind).toBe("running");
  expect(steps).toEqual(["created", "connected"]);
  await simulation.end();
});

test.each(["prepare", "start"])("%s is repeated after a system error", async (step) => {
  const simulation = new Simulation(1);
  await simulation.heal();
  const { engine } = simulation;
  const failing = vi.spyOn(engine, step as "start");
  failing.mockRejectedValueOnce(new Error("spawn sync EAGAIN"));
  simulation.order("web" as TaskId, "running");
  await simulation.heal();
  expect(failing).toHaveBeenCalledTimes(2);
  expect(engine.actualState("web" as TaskId).kind).toBe("running");
  await simulation.end();
});
