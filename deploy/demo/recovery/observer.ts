/** Measures a cluster from outside: sends requests and writes, and counts the tasks on the engines. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import type { RequestOutcome, Sample } from "../../../cli/report/core/recording.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { DemoFailure } from "../demo-failure.js";
import { callSocket, ignoreFailure } from "./call-socket.js";
import type { LoadSettings, Target } from "./load-main.js";
import { HOSTS, type Testbed } from "./testbed.js";

const LOAD = fileURLToPath(new URL("./load-main.js", import.meta.url));
export const REQUESTS_PER_SECOND = 50;
const WRITE_EVERY_MS = 50;
const LOOK_EVERY_MS = 100;

export class Observer {
  readonly requests: RequestOutcome[] = [];
  readonly writesAtMs: number[] = [];
  readonly samples: Sample[] = [];
  /** These hosts are not asked. */
  readonly brokenHosts = new Set<string>();
  requestsPerSecond = REQUESTS_PER_SECOND;
  /** The nodes and targets that the cluster listed most recently. */
  nodes: readonly Node[] = [];
  targets: readonly Target[] = [];
  readonly #testbed: Testbed;
  #manager: string = HOSTS[0];

  constructor(testbed: Testbed) {
    this.#testbed = testbed;
  }

  /** The socket of one intact manager, for as long as it stays intact. */
  get socket(): string {
    const intact = [this.#manager, ...HOSTS].find((host) => !this.brokenHosts.has(host));
    this.#manager = intact ?? this.#manager;
    return this.#testbed.socketOf(this.#manager);
  }

  get leader(): string | undefined {
    return this.nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Description.Hostname;
  }

  /** Resolves after `signal` has aborted and the last request has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const [program, ...args] = this.#testbed.outside([process.execPath, LOAD]);
    const load = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"], detached: true });
    const ended = once(load, "close");
    load.stdin.on("error", () => undefined); // its exit is reported below
    createInterface(load.stdout).on("line", (line) =>
      this.requests.push(JSON.parse(line) as RequestOutcome),
    );
    // Writes overlap, because one that waits for a lost leader must not hide the next leader.
    const writes = setInterval(() => void this.#write().catch(ignoreFailure), WRITE_EVERY_MS);
    const repeat = async (look: () => Promise<void>): Promise<void> => {
      while (!signal.aborted)
        await Promise.all([look().catch(ignoreFailure), sleep(LOOK_EVERY_MS)]);
    };
    const discover = async (): Promise<void> => {
      await this.#readCluster();
      const settings: LoadSettings = { targets: this.targets, perSecond: this.requestsPerSecond };
      load.stdin.write(`${JSON.stringify(settings)}\n`);
    };
    try {
      await Promise.all([repeat(discover), repeat(() => this.#countTasks())]);
    } finally {
      clearInterval(writes);
      load.stdin.end();
    }
    if ((await ended)[0] !== 0)
      throw new DemoFailure("the client that sends the requests has failed");
  }

  async #write(): Promise<void> {
    const body = { Name: `write-${Date.now()}`, Data: "eA==" };
    const { ID } = await callSocket(this.socket, "POST /configs/create", {
      body,
    });
    this.writesAtMs.push(Date.now());
    await callSocket(this.socket, "DELETE /configs/:id", { id: ID });
  }

  async #readCluster(): Promise<void> {
    const { socket } = this;
    const query = { filters: JSON.stringify({ "desired-state": ["running"] }) };
    const [nodes, tasks] = await this.#untilBroken(
      [this.#manager],
      Promise.all([callSocket(socket, "GET /nodes"), callSocket(socket, "GET /tasks", { query })]),
    );
    this.nodes = nodes;
    this.targets = tasks.flatMap((task) => {
      const host = nodes.find(({ ID }) => ID === task.NodeID)?.Description.Hostname;
      if (host === undefined || task.Status.State !== "running") return [];
      const address = this.#testbed.addressOf(task, host);
      return address === undefined ? [] : [{ taskId: task.ID, host, address }];
    });
  }

  async #countTasks(): Promise<void> {
    const intact = HOSTS.filter((host) => !this.brokenHosts.has(host));
    const running = await this.#untilBroken(
      intact,
      Promise.all(intact.map((host) => this.#testbed.runningOn(host))),
    );
    // A host was repaired meanwhile, and is missing from the count.
    if (intact.length + this.brokenHosts.size < HOSTS.length) return;
    const readyHosts = this.nodes
      .filter(
        ({ ManagerStatus, Status }) =>
          Status.State === "ready" && ManagerStatus?.Reachability === "reachable",
      )
      .map(({ Description }) => Description.Hostname ?? "");
    this.samples.push({ atMs: Date.now(), running: running.flat(), readyHosts });
  }

  /**
   * Waits for the answer, but not for a host that breaks meanwhile, because that would delay the
   * measurements.
   * @throws DemoFailure if one of the hosts breaks first
   */
  async #untilBroken<T extends object>(hosts: readonly string[], answer: Promise<T>): Promise<T> {
    for (;;) {
      const result = await Promise.race([answer, sleep(LOOK_EVERY_MS, undefined)]);
      if (hosts.some((host) => this.brokenHosts.has(host))) throw new DemoFailure("a host broke");
      if (result !== undefined) return result;
    }
  }
}
