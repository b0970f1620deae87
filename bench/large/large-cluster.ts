/** One manager process and two hundred nodes: real agents over real connections, on simulated engines. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { Fleets } from "../agents/fleets.js";
import { ManagerProcess } from "../agents/manager-process.js";
import { inParallel, numbers } from "../in-parallel.js";
import { waitUntil } from "../wait-until.js";

const AGENTS = 200;
const PROCESSES = 2;
/** Services created concurrently. */
const CREATE_CONCURRENCY = 16;
const LIST_EVERY_MS = 250;
const POLL_EVERY_MS = 10;
/** Slower steps fail the benchmark. */
const LIMIT_MS = 300_000;

export class LargeCluster implements AsyncDisposable {
  readonly manager: ManagerProcess;
  readonly #fleets = new Fleets();
  readonly #managerFolder: string;
  #services = 0;

  /** Resolves once all agents are connected. */
  static async start(): Promise<LargeCluster> {
    const folder = mkdtempSync(join(tmpdir(), "skep-large-"));
    const cluster = new LargeCluster(await ManagerProcess.create(folder), folder);
    try {
      await cluster.#form();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(manager: ManagerProcess, folder: string) {
    this.manager = manager;
    this.#managerFolder = folder;
  }

  /** Resolves once all replicas run. */
  async fill(services: number, replicas: number): Promise<void> {
    await inParallel(numbers(services), CREATE_CONCURRENCY, (number) =>
      this.manager.api.call("POST", "/services/create", serviceSpec(number, replicas)),
    );
    this.#services = services;
    await this.untilRunning(services * replicas);
  }

  async scale(service: number, replicas: number): Promise<void> {
    const spec = serviceSpec(service, replicas);
    const path = `/services/${spec.Name}`;
    const { Version } = await this.manager.api.call<{ Version: { Index: number } }>("GET", path);
    await this.manager.api.call("POST", `${path}/update?version=${Version.Index}`, spec);
  }

  async untilRunning(tasks: number): Promise<void> {
    await waitUntil(
      async () => (await this.#fleets.report()).running === tasks,
      LIMIT_MS,
      POLL_EVERY_MS,
    );
  }

  /** Repeats the request of `docker service ls`. @returns also the duration of each (ms) */
  listDuring<T>(act: () => Promise<T>): Promise<[T, number[]]> {
    const ended = new AbortController();
    return Promise.all([act().finally(() => ended.abort()), this.#listContinuously(ended.signal)]);
  }

  async #listContinuously(end: AbortSignal): Promise<number[]> {
    const tookMs: number[] = [];
    while (!end.aborted) {
      const beganMs = performance.now();
      const listed = await this.manager.api.call<unknown[]>("GET", "/services?status=true");
      if (listed.length !== this.#services)
        throw new Error(`${listed.length} services were listed`);
      tookMs.push(performance.now() - beganMs);
      await sleep(LIST_EVERY_MS);
    }
    return tookMs;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#fleets.end();
    await this.manager.kill();
    this.manager.api.close();
    rmSync(this.#managerFolder, { recursive: true, force: true });
  }

  async #form(): Promise<void> {
    const { address, api } = this.manager;
    await this.manager.start();
    await api.call("POST", "/swarm/init", { ListenAddr: address, AdvertiseAddr: "127.0.0.1" });
    const swarm = await api.call<{ JoinTokens: { Worker: string } }>("GET", "/swarm");
    const token = swarm.JoinTokens.Worker;
    await this.#fleets.join({ address, token, agents: AGENTS }, PROCESSES);
    await waitUntil(
      async () => (await this.#fleets.report()).connected === AGENTS,
      LIMIT_MS,
      POLL_EVERY_MS,
    );
  }
}

export function serviceSpec(
  number: number,
  replicas: number,
): ServiceSpec & { readonly Name: string } {
  return {
    Name: `service-${number}`,
    TaskTemplate: {
      ContainerSpec: { Image: "none", Command: ["sleep", "10000"] },
      Placement: { Constraints: ["node.role==worker"] },
    },
    Mode: { Replicated: { Replicas: replicas } },
  };
}
