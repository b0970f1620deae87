/** A cluster of one host for benchmarks: a `skepd` with its own data folder, manager and worker. */
import type { Daemon } from "../deploy/demo/daemon.js";
import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import type { SwarmInitRequest } from "../shared/docker-api/swarm-spec.js";
import { BenchCluster, START_LIMIT_MS } from "./bench-cluster.js";
import type { Storage } from "./report.js";
import { waitUntil } from "./wait-until.js";

const LISTEN: SwarmInitRequest = { ListenAddr: "127.0.0.1:0", AdvertiseAddr: "127.0.0.1" };

export class OneHost {
  readonly #cluster: BenchCluster;
  readonly #daemon: Daemon;

  /** Resolves once the node is ready. */
  static async start(engineSocket: string, storage: Storage): Promise<OneHost> {
    const host = new OneHost(engineSocket);
    try {
      await host.#cluster.create({ ...LISTEN, AutoLockManagers: storage === "encrypted" });
      await waitUntil(async () => {
        const nodes = await host.#daemon.request("GET /nodes");
        return nodes.some(({ Status }) => Status.State === "ready");
      }, START_LIMIT_MS);
      return host;
    } catch (error) {
      await host.end();
      throw error;
    }
  }

  private constructor(engineSocket: string) {
    this.#cluster = new BenchCluster(["bench"], { kind: "docker", socket: engineSocket });
    this.#daemon = this.#cluster.first;
  }

  async create(spec: ServiceSpec): Promise<void> {
    await this.#daemon.request("POST /services/create", { body: spec });
  }

  /** Resolves once its tasks are removed from the cluster and the engine. */
  async remove(service: string): Promise<void> {
    await this.#daemon.request("DELETE /services/:id", { id: service });
    await waitUntil(async () => {
      return (await this.#daemon.request("GET /tasks")).length === 0;
    }, START_LIMIT_MS);
  }

  async end(): Promise<void> {
    await this.#cluster.end();
  }
}
