/**
 * One rolling update through the API that Skep and Docker Swarm share, timed by the engines'
 * events.
 */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import type { EngineCalls } from "../engine-calls.js";
import type { HostContainers } from "../host-containers.js";
import { NEW_IMAGE, OLD_IMAGE, REPLICAS, serviceSpec, withImage } from "./updated-service.js";

/** Slower steps fail the benchmark. */
export const LIMIT_MS = 120_000;
const POLL_EVERY_MS = 20;

export interface UpdateRound {
  /** The time from the request to the end of the last old container and the start of the last new one. */
  readonly replacedS: number;
  /** The time from the request to the update status `completed`, which includes the monitor period. */
  readonly completedS: number;
}

interface SeenService {
  readonly Version: { readonly Index: number };
  readonly Spec: ServiceSpec;
  readonly UpdateStatus?: { readonly State: string };
}

export class RollingUpdate {
  readonly #api: EngineCalls;
  readonly #containers: HostContainers;
  readonly #run: string;

  /** @param containers of `run`, which has none yet */
  constructor(api: EngineCalls, containers: HostContainers, run: string) {
    this.#api = api;
    this.#containers = containers;
    this.#run = run;
  }

  async measure(): Promise<UpdateRound> {
    await this.#api.call("POST", "/services/create", serviceSpec(this.#run));
    await this.#until(() => runsOnly(this.#containers, OLD_IMAGE));
    await this.#untilReportedRunning();
    const before = await this.#service();
    const path = `/services/${this.#run}/update?version=${before.Version.Index}`;
    const beganAtMs = systemClock.wallMs();
    await this.#api.call("POST", path, withImage(before.Spec, NEW_IMAGE));
    await this.#until(() => runsOnly(this.#containers, NEW_IMAGE));
    const replacedAtMs = lastChangeAtMs(this.#containers);
    // Polled only now, because API load would affect the update.
    const completedAtMs = await this.#completed();
    assert(runsOnly(this.#containers, NEW_IMAGE), "the new containers keep running");
    return {
      replacedS: (replacedAtMs - beganAtMs) / 1000,
      completedS: (completedAtMs - beganAtMs) / 1000,
    };
  }

  /** Resolves once all its containers are gone. */
  async remove(): Promise<void> {
    await this.#api.call("DELETE", `/services/${this.#run}`);
    await this.#until(() => this.#containers.running.length === 0);
  }

  /**
   * Waits until the manager reports all tasks as running, so that the update starts from a stable
   * service.
   */
  async #untilReportedRunning(): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ service: [this.#run] }));
    const limit = AbortSignal.timeout(LIMIT_MS);
    for (;;) {
      const path = `/tasks?filters=${filters}`;
      const tasks = await this.#api.call<{ Status: { State: string } }[]>("GET", path);
      if (tasks.filter(({ Status }) => Status.State === "running").length === REPLICAS) return;
      await systemClock.sleep(POLL_EVERY_MS, limit);
    }
  }

  /** @returns when the service reported it (wall clock, ms) */
  async #completed(): Promise<number> {
    const limit = AbortSignal.timeout(LIMIT_MS);
    for (;;) {
      const { UpdateStatus } = await this.#service();
      if (UpdateStatus?.State === "completed") return systemClock.wallMs();
      // The status is absent until the update begins.
      const { State: state = "updating" } = UpdateStatus ?? {};
      assert(state === "updating", `the update is ${state}`);
      await systemClock.sleep(POLL_EVERY_MS, limit);
    }
  }

  #service(): Promise<SeenService> {
    return this.#api.call("GET", `/services/${this.#run}`);
  }

  #until(holds: () => boolean): Promise<void> {
    return this.#containers.waitUntil(holds, AbortSignal.timeout(LIMIT_MS));
  }
}

/** Whether all replicas run this image and nothing else runs. */
export function runsOnly({ running }: HostContainers, image: string): boolean {
  return running.length === REPLICAS && running.every((one) => one.image === image);
}

export function lastChangeAtMs({ lastEndAtMs, running }: HostContainers): number {
  return Math.max(...running.map(({ startedAtMs }) => startedAtMs), lastEndAtMs);
}
