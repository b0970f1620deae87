/** Thirty tasks on three laboratory hosts, followed by the engines' events: polling would be measured, too. */
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../../deploy/lab/laboratory.js";
import { SECOND_NS } from "../../shared/core/time.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { EngineCalls } from "../engine-calls.js";
import { HostContainers } from "../host-containers.js";
import { LIMIT_MS, serviceSpec } from "../recover/recovering-service.js";
import type { Progress } from "../report.js";

export const TASKS = 30;
const NAME = "measured";
const PATH = `/services/${NAME}`;

/** `published`: with a published port. `overlay`: also on an overlay network. */
export const NETWORKINGS = ["plain", "published", "overlay"] as const;
export type Networking = (typeof NETWORKINGS)[number];

export class MeasuredService implements AsyncDisposable {
  readonly lab: Laboratory;
  readonly #api: EngineCalls;
  readonly #containers: HostContainers;

  static async prepare(progress: Progress): Promise<MeasuredService> {
    const dir = join(tmpdir(), `skep-cost-${process.pid}`);
    const lab = await Laboratory.up({ dir, hosts: 3, managers: 1, log: progress });
    return new MeasuredService(lab, await HostContainers.watch(lab.hosts, NAME));
  }

  private constructor(lab: Laboratory, containers: HostContainers) {
    this.lab = lab;
    this.#api = new EngineCalls(lab.host("host1").skepSocket);
    this.#containers = containers;
  }

  async start(networking: Networking): Promise<void> {
    const Networks = networking === "overlay" ? [{ Target: NAME }] : [];
    for (const { Target: Name } of Networks)
      await this.#api.call("POST", "/networks/create", { Name, Driver: "overlay" });
    const base = serviceSpec(NAME, TASKS);
    const spec: ServiceSpec = {
      ...base,
      TaskTemplate: { ...base.TaskTemplate, Networks },
      UpdateConfig: { Parallelism: 10, Monitor: SECOND_NS },
      EndpointSpec: { Ports: networking === "plain" ? [] : [{ TargetPort: 80 }] },
    };
    await this.#change(TASKS, () => this.#api.call("POST", "/services/create", spec));
  }

  async update(): Promise<void> {
    const { Spec, Version } = await this.#api.call<Service>("GET", PATH);
    const spec = { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: 1 } };
    await this.#change(TASKS, () =>
      this.#api.call("POST", `${PATH}/update?version=${Version.Index}`, spec),
    );
  }

  async stop(): Promise<void> {
    await this.#change(0, () => this.#api.call("DELETE", PATH));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#containers.close();
    this.#api.close();
    await this.lab.down();
  }

  /** Resolves when so many containers run, all of them new. */
  async #change(count: number, request: () => Promise<unknown>): Promise<void> {
    const sinceMs = Date.now();
    await request();
    const isDone = (): boolean => {
      const { running } = this.#containers;
      return running.length === count && running.every(({ startedAtMs }) => startedAtMs >= sinceMs);
    };
    await this.#containers.waitUntil(isDone, AbortSignal.timeout(LIMIT_MS));
  }
}
