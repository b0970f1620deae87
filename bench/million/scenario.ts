/** One run at one size: the tasks start, a tenth of the nodes and the leader are lost, a manager joins. */
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { DEFAULT_COMPACTION } from "../../manager/raft/snapshots/compactor.js";
import { MIB } from "../../shared/core/bytes.js";
import type { ServiceStatus } from "../../shared/docker-api/service-spec.js";
import { assert } from "../../shared/errors/assert.js";
import type { ManagerProcess } from "../agents/manager-process.js";
import { inParallel, numbers } from "../in-parallel.js";
import { serviceSpec } from "../large/large-cluster.js";
import type { Figure, Progress } from "../report.js";
import { waitUntil } from "../wait-until.js";
import { FLEETS, HugeCluster, LIMIT_MS, raftOf, until } from "./huge-cluster.js";

export const TASKS_PER_NODE = 200;
const REPLICAS = 1_000;
/** Requests that are sent at once. */
const CALLERS = 16;
const LIST_EVERY_MS = 500;
const IDLE_MS = 10_000;
const PROGRESS_EVERY_MS = 60_000;

/** @param nodes a multiple of ten */
export async function runScenario(nodes: number, progress: Progress): Promise<Figure[]> {
  await using cluster = new HugeCluster();
  await cluster.create();
  const scenario = new Scenario(cluster, nodes, progress);
  await scenario.join();
  await scenario.startTasks();
  await scenario.loseNodes();
  await scenario.loseLeader();
  await scenario.addManager();
  return scenario.figures;
}

class Scenario {
  readonly figures: Figure[] = [];
  readonly #cluster: HugeCluster;
  readonly #nodes: number;
  readonly #tasks: number;
  readonly #progress: Progress;
  /** The names of the workers that were ever marked down. */
  readonly #down = new Set<string>();

  constructor(cluster: HugeCluster, nodes: number, progress: Progress) {
    this.#cluster = cluster;
    this.#nodes = nodes;
    this.#tasks = nodes * TASKS_PER_NODE;
    this.#progress = progress;
  }

  async join(): Promise<void> {
    for (const manager of this.#cluster.managers) await followDownNodes(manager, this.#down);
    await this.#timed("joined_s", () => this.#cluster.addAgents(this.#nodes));
  }

  async startTasks(): Promise<void> {
    const { managers } = this.#cluster;
    const leader = await this.#cluster.leader();
    const { term } = await raftOf(leader);
    const beforeBytes = managers.map(({ residentBytes }) => residentBytes);
    let slowestMs = 0;
    await this.#timed("running_s", async () => {
      const created = inParallel(numbers(this.#tasks / REPLICAS), CALLERS, (number) =>
        this.#create(leader, number, REPLICAS),
      );
      [, slowestMs] = await Promise.all([created, this.#untilAllRun(leader)]);
    });
    this.#add({ name: "service_ls_ms_max", value: slowestMs, unit: "ms", target: 1_000 });
    this.#add({ name: "nodes_down", value: this.#down.size, unit: "count", target: 0 });
    const { longestPauseMs } = await this.#cluster.fleets.report();
    this.#add({ name: "agents_pause_ms_max", value: longestPauseMs, unit: "ms" });
    const elections = (await raftOf(leader)).term - term;
    this.#add({ name: "elections", value: elections, unit: "count", target: 0 });
    const grown = managers.map((one, i) => one.residentBytes - (beforeBytes[i] ?? 0));
    this.#add({ name: "bytes_per_task", value: Math.max(...grown) / this.#tasks, unit: "B" });
    const largestMb = Math.max(...managers.map(({ peakBytes }) => peakBytes)) / MIB;
    this.#add({ name: "manager_peak_mb", value: largestMb, unit: "MB" });
    const beganS = leader.cpuSeconds;
    await sleep(IDLE_MS);
    const cores = (leader.cpuSeconds - beganS) / (IDLE_MS / 1_000);
    this.#add({ name: "leader_idle_cores", value: cores, unit: "x" });
  }

  async loseNodes(): Promise<void> {
    const { fleets } = this.#cluster;
    const leader = await this.#cluster.leader();
    await this.#timed("tenth_replaced_s", async () => {
      fleets.stopOne();
      await until(async () => (await fleets.report()).running >= this.#tasks);
      await this.#untilAllRun(leader);
    });
  }

  async loseLeader(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.kill(await cluster.leader());
    const written = this.#timed("next_write_s", async () => {
      await this.#create(await cluster.leader(), this.#tasks, 0);
    });
    await this.#timed("agents_back_s", async () => {
      await written;
      await until(async () => (await cluster.fleets.report()).connected === this.#survivors);
    });
  }

  async addManager(): Promise<void> {
    await this.#causeSnapshot(await this.#cluster.leader());
    await this.#timed("catch_up_s", async () => {
      const { log } = await this.#cluster.addManager();
      assert(
        log.includes("installed a snapshot of another manager"),
        "the new manager has received a snapshot",
      );
    });
    const wronglyDown = this.#down.size - (this.#nodes - this.#survivors);
    this.#add({ name: "other_nodes_down", value: wronglyDown, unit: "count", target: 0 });
  }

  /** After the next snapshot, the leader no longer sends its log from the start. */
  async #causeSnapshot(leader: ManagerProcess): Promise<void> {
    const snapshotIndex = async (): Promise<number> => (await raftOf(leader)).snapshot?.index ?? 0;
    const dueIndex = (await snapshotIndex()) + DEFAULT_COMPACTION.snapshotInterval;
    while ((await raftOf(leader)).committedIndex < dueIndex) {
      await inParallel(numbers(CALLERS * CALLERS), CALLERS, async (number) => {
        const spec = serviceSpec(this.#tasks + 1 + number, 0);
        await leader.api.call("POST", "/services/create", spec);
        await leader.api.call("DELETE", `/services/${spec.Name}`);
      });
    }
    await until(async () => (await snapshotIndex()) >= dueIndex);
  }

  get #survivors(): number {
    return this.#nodes - this.#nodes / FLEETS;
  }

  /** An election fails requests, and must not end the run: the figures show it. */
  async #create({ api }: ManagerProcess, number: number, replicas: number): Promise<void> {
    const exists = (error: unknown): boolean => String(error).includes("with 409");
    const spec = serviceSpec(number, replicas);
    await until(() => api.call("POST", "/services/create", spec).then(Boolean, exists));
  }

  /** Repeats the request of `service ls`. @returns the milliseconds that the slowest one took */
  async #untilAllRun({ api }: ManagerProcess): Promise<number> {
    let slowestMs = 0;
    let toldMs = performance.now();
    const allRun = async (): Promise<boolean> => {
      const beganMs = performance.now();
      const listed = await api
        .call<{ ServiceStatus: ServiceStatus }[]>("GET", "/services?status=true")
        .catch((error: unknown) => {
          if (!isElection(error)) throw error;
        });
      slowestMs = Math.max(slowestMs, performance.now() - beganMs);
      if (listed === undefined) return false;
      const running = listed.reduce((sum, one) => sum + one.ServiceStatus.RunningTasks, 0);
      if (performance.now() - toldMs >= PROGRESS_EVERY_MS) {
        toldMs = performance.now();
        this.#progress(`${this.#tasks} tasks: ${running} run, ${this.#down.size} nodes were down`);
      }
      return running >= this.#tasks;
    };
    await waitUntil(allRun, LIMIT_MS, LIST_EVERY_MS);
    return slowestMs;
  }

  async #timed(name: string, work: () => Promise<unknown>): Promise<void> {
    const beganMs = performance.now();
    await work();
    this.#add({ name, value: (performance.now() - beganMs) / 1_000, unit: "s" });
  }

  #add(figure: Figure): void {
    this.figures.push(figure);
    this.#progress(`${this.#tasks} tasks: ${figure.name} ${figure.value.toPrecision(4)}`);
  }
}

function isElection(error: unknown): boolean {
  return String(error).includes("with 503");
}

/** Adds the workers that are marked down to `down`, until the manager ends. */
async function followDownNodes({ api }: ManagerProcess, down: Set<string>): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ type: ["node"] }));
  const input = await api.open("GET", `/events?filters=${filters}`);
  const lines = createInterface({ input }).on("error", () => undefined); // it was killed
  lines.on("line", (line) => {
    const { Actor } = JSON.parse(line) as { Actor: { Attributes: Record<string, string> } };
    const { name = "", "state.new": state } = Actor.Attributes;
    if (state === "down" && !name.startsWith("manager")) down.add(name);
  });
}
