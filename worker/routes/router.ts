/**
 * Drives the Caddy of this host: gives it each route table, and reports what it serves and counts. There
 * are two while an update of the router replaces it, and they share the ports.
 *
 * The table is kept in memory only. Without one, as after a restart without managers, Caddy is left alone
 * and goes on serving.
 */
import { copyFile, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { Limiter } from "../../shared/async/limiter.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { backOffMs } from "../../shared/core/back-off.js";
import type { RouteProbe } from "../../shared/docker-api/routes.js";
import { isBug } from "../../shared/errors/bugs.js";
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import type { RouterReport, RouteTable } from "../../shared/model/route-table.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { NO_CHOICE, type RouterChoice } from "../network/dns/core/router-names.js";
import type { Kernel } from "../network/kernel/kernel.js";
import { Caddy, MOUNTED, SERVED } from "./caddy.js";
import { retainedTasks } from "./core/retained-tasks.js";
import { probeHost } from "./probe-host.js";
import { RequestDrain } from "./request-drain.js";
import { probeRoute } from "./route-probe.js";
import { RouterHealth, type RouterHealthOptions } from "./router-health.js";
import { RouterPorts } from "./router-ports.js";
import { taskFolder, tasksWithFolder } from "./task-folders.js";
import { TrafficMeter } from "./traffic-meter.js";
import { VersionFiles } from "./version-files.js";

export interface RouterOptions extends Pick<
  RouterHealthOptions,
  "isManager" | "isRetired" | "managers" | "probePort"
> {
  readonly nodeId: NodeId;
  readonly kernel: Pick<Kernel, "run">;
  readonly networks: () => readonly OverlayNetwork[];
  readonly report: (report: RouterReport) => void;
  /** Changes the answers of the router's DNS. Each choice replaces the one before. */
  readonly chooseTasks: (choice: RouterChoice) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY = { firstMs: 500, limitMs: 30_000 };
const NEVER = new AbortController().signal;

export class Router {
  readonly traffic: TrafficMeter;
  readonly drain: RequestDrain;
  readonly health: RouterHealth;
  readonly versions: VersionFiles;
  readonly #options: RouterOptions;
  readonly #ports: RouterPorts;
  readonly #prefix: string;
  /** The Caddies that were started and are not stopping. */
  readonly #caddies = new Map<TaskId, Caddy>();
  readonly #stopping = new Map<TaskId, Caddy>();
  /** Only one reload, stop or removal runs at a time. */
  readonly #changes = new Limiter(1);
  readonly #wakeup = new Wakeup();
  #table: RouteTable | undefined;
  #choice = NO_CHOICE;
  #problem = "";
  #failures = 0;
  /** When the Caddies have to be given the table next (monotonic clock). */
  #dueMs = Infinity;

  constructor(options: RouterOptions) {
    this.#options = options;
    const onTraffic = (): void => {
      this.#choose({ slow: this.traffic.counter.slowTasks.judge(options.networks()) });
      this.#report();
    };
    this.traffic = new TrafficMeter({ ...options, onTraffic });
    this.#ports = new RouterPorts(options.kernel, options.clock, options.logger);
    this.#prefix = `skep.router.${options.nodeId}.`;
    const caddies = (): Caddy[] => [...this.#caddies.values(), ...this.#stopping.values()];
    const retained = (): ReadonlySet<TaskId> => this.#choice.retained;
    this.drain = new RequestDrain({ ...options, caddies, retained });
    const folders = (): string[] => [...this.#caddies.keys()].map((id) => this.#folderOf(id));
    this.versions = new VersionFiles({ ...options, folders });
    this.health = new RouterHealth({
      ...options,
      caddies: this.#caddies,
      probe: (addresses) => probeHost(addresses, options.clock),
      onChange: () => this.#report(),
    });
  }

  async probe(url: string): Promise<RouteProbe> {
    const { routes = [] } = [...this.#caddies.values()].find(({ table }) => table)?.table ?? {};
    return await probeRoute({ routes, networks: this.#options.networks() }, url);
  }

  /** @returns the requests by the id of their task; undefined without a Caddy @throws UnavailableError */
  async requestsInFlight(): Promise<Record<TaskId, number> | undefined> {
    const caddies = [...this.#caddies.values()];
    if (caddies.length === 0) return undefined;
    const counts = await Promise.all(caddies.map((caddy) => caddy.requestsByAddress()));
    const endpoints = this.#options.networks().flatMap((network) => network.endpoints);
    const requests: Record<TaskId, number> = {};
    const routedTasks = endpoints.filter(({ routed }) => routed !== undefined);
    for (const byAddress of counts)
      for (const { addresses, taskId } of routedTasks)
        for (const address of addresses) {
          const count = byAddress.get(address);
          if (count !== undefined) requests[taskId] = (requests[taskId] ?? 0) + count;
        }
    return requests;
  }

  setTable(table: RouteTable): void {
    this.#table = table;
    this.#retainTasks();
    this.health.followTable(table);
    this.traffic.counter.countFor(table.routes);
    this.#serveAfter(0);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      if (clock.nowMs() >= this.#dueMs) await this.#serveAll();
      const waitMs = this.#dueMs - clock.nowMs();
      if (waitMs === Infinity) await this.#wakeup.wait(signal);
      else await this.#wakeup.waitAtMost(clock, waitMs, signal);
    }
  }

  /** @returns the folder to mount @throws TaskRefusedError */
  async prepare(taskId: TaskId): Promise<string> {
    await this.checkPorts();
    this.health.preparing();
    const folder = this.#folderOf(taskId);
    try {
      await rm(folder, { recursive: true, force: true });
      for (const path of [folder, join(folder, MOUNTED)]) await mkdir(path, { mode: 0o700 });
    } catch (cause) {
      throw new TaskRefusedError(`cannot create its directory: ${(cause as Error).message}`, {
        cause,
      });
    }
    // The new Caddy inherits the directives in use. A Caddy that has served nothing has no such
    // file.
    const formers = [...this.#caddies.keys()].map((id) => join(this.#folderOf(id), SERVED));
    for (const former of formers)
      await copyFile(former, join(folder, SERVED)).catch(() => undefined);
    return join(folder, MOUNTED);
  }

  /** @throws TaskRefusedError */
  async checkPorts(): Promise<void> {
    if (this.#caddies.size === 0) await this.#ports.checkFree();
  }

  tasks(): Promise<TaskId[]> {
    return tasksWithFolder(this.#prefix);
  }

  /** Starts to drive the Caddy of a running task, which an earlier `skepd` may have started. */
  async adopt(taskId: TaskId, pid: number): Promise<void> {
    const folder = this.#folderOf(taskId);
    await this.traffic.follow(taskId, join(folder, MOUNTED));
    if (this.#caddies.get(taskId)?.pid === pid) return;
    this.#caddies.set(taskId, new Caddy({ folder, pid }, this.#ports));
    await this.health.caddiesChanged();
    await this.versions.update();
    this.#serveAfter(0);
  }

  /** @returns why the task does not serve the routes; undefined once it does */
  async whyNotServing(taskId: TaskId): Promise<string | undefined> {
    if (this.#table === undefined) return "the managers have not sent the routes";
    await this.#serveAll();
    return this.#caddies.get(taskId)?.table === undefined ? this.#problem : undefined;
  }

  /** Runs `stop` so that the other Caddy, if there is one, takes over without a lost request. */
  async handOver<T>(taskId: TaskId, stop: () => Promise<T>): Promise<T> {
    const caddy = this.#caddies.get(taskId);
    if (caddy === undefined || this.#caddies.size === 1) return await stop();
    const begin = async (): Promise<{ readonly stopped: Promise<T> }> => {
      const stopped = stop();
      await Promise.race([stopped, this.#ports.untilHandedOver()]);
      return { stopped };
    };
    this.#caddies.delete(taskId);
    this.#stopping.set(taskId, caddy);
    const { stopped } = await this.#changes.run(() => caddy.whileQuiet(begin), NEVER);
    return await stopped;
  }

  async remove(taskId: TaskId): Promise<void> {
    await this.traffic.unfollow(taskId);
    this.#caddies.delete(taskId);
    this.#stopping.delete(taskId);
    await this.health.caddiesChanged();
    try {
      // A reload that is under way would create the directory again.
      const folder = this.#folderOf(taskId);
      await this.#changes.run(() => rm(folder, { recursive: true, force: true }), NEVER);
    } catch (error) {
      this.#options.logger.warn({ taskId, error }, "cannot delete the directory of a router");
    }
    this.#serveAfter(0);
  }

  #folderOf(taskId: TaskId): string {
    return taskFolder(this.#prefix, taskId);
  }

  #serveAfter(delayMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, this.#options.clock.nowMs() + delayMs);
    this.#wakeup.wake();
  }

  async #serveAll(): Promise<void> {
    await this.#changes.run(async () => {
      this.#dueMs = Infinity;
      const table = this.#table;
      let problem = "";
      for (const caddy of this.#caddies.values())
        try {
          if (table !== undefined && caddy.table !== table) await caddy.serve(table);
        } catch (error) {
          problem = (error as Error).message;
          // A Caddy that has just been started does not answer yet.
          const level = isBug(error) || caddy.table !== undefined ? "warn" : "debug";
          this.#options.logger[level]({ error }, "cannot configure the router");
        }
      this.#retainTasks();
      this.#problem = problem;
      this.#failures = problem === "" ? 0 : this.#failures + 1;
      if (problem !== "") this.#serveAfter(backOffMs(RETRY, this.#failures));
      this.#report();
    }, NEVER);
  }

  #retainTasks(): void {
    const loaded = [...this.#caddies.values()].flatMap(({ table }) => table?.routes ?? []);
    const reload = { loaded, wanted: this.#table?.routes ?? [] };
    const endpoints = this.#options.networks().flatMap((network) => network.endpoints);
    this.#choose({ retained: retainedTasks(reload, endpoints, this.#choice.retained) });
  }

  #choose(change: Partial<RouterChoice>): void {
    this.#choice = { ...this.#choice, ...change };
    this.#options.chooseTasks(this.#choice);
  }

  #report(): void {
    const serving = [...this.#caddies.values()].filter(({ table }) => table !== undefined);
    const sequences = serving.map(({ table }) => table?.sequence ?? 0);
    this.#options.report({
      sequence: sequences.length === 0 ? 0 : Math.min(...sequences),
      problem: this.#problem,
      unhealthy: this.health.reason,
      refused: serving.at(-1)?.refused ?? [],
      ...this.traffic.counter.takeReport(),
    });
  }
}
