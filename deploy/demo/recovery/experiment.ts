/** One run of a demonstration: a new service under load, what a scenario does to it, and its removal. */
import { randomUUID } from "node:crypto";

import { type RequestArguments, withOptions } from "../../../cli/daemon/client.js";
import {
  describeIncident,
  type Fault,
  type Incident,
  type Recording,
} from "../../../cli/report/core/recording.js";
import type { JsonRoute, ResponseOf } from "../../../shared/api-routes.js";
import { SECOND_NS } from "../../../shared/core/time.js";
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { pollUntil } from "../../lab/poll-until.js";
import { callSocket, ignoreFailure } from "./call-socket.js";
import { REPLICAS } from "./core/figures.js";
import { Observer } from "./observer.js";
import { HOSTS, type Testbed } from "./testbed.js";

/** Docker Swarm needs up to a minute, and so does a host that Skep has lost many times. */
const LIMIT_MS = 180_000;
/** The pause before and after each incident, to show the usual state. */
export const CALM_MS = 1_000;
const ATTEMPTS = 10;
const SERVICE = "web";

export type Scenario = (experiment: Experiment) => Promise<void>;

export class Experiment {
  readonly observer: Observer;
  readonly signal: AbortSignal;
  readonly #testbed: Testbed;
  readonly #incidents: Incident[] = [];
  readonly #repairs = new Map<string, () => Promise<void>>();
  #fromMs = 0;
  #version = 0;

  constructor(testbed: Testbed, signal: AbortSignal) {
    this.#testbed = testbed;
    this.observer = new Observer(testbed);
    this.signal = signal;
  }

  get elapsedMs(): number {
    return Date.now() - this.#fromMs;
  }

  async run(scenario: Scenario): Promise<Recording> {
    const done = new AbortController();
    const [untilMs] = await Promise.all([
      this.#play(scenario).finally(() => done.abort()),
      this.observer.run(done.signal),
    ]);
    await this.#call("DELETE /services/:id", { id: SERVICE });
    await this.waitUntil("the service to be removed", async () => {
      const running = await Promise.all(HOSTS.map((host) => this.#testbed.runningOn(host)));
      return running.flat().length === 0;
    });
    const samples = this.observer.samples.filter(({ atMs }) => atMs >= this.#fromMs);
    const requests = this.observer.requests.filter(({ sentAtMs }) => sentAtMs >= this.#fromMs);
    const incidents = this.#incidents.toSorted((a, b) => a.atMs - b.atMs);
    return {
      system: this.#testbed.system,
      fromMs: this.#fromMs,
      untilMs,
      incidents,
      requests,
      samples,
      calls: { kind: "writes", atMs: this.observer.writesAtMs },
    };
  }

  /**
   * Reports the start of an incident.
   * @returns a function that records the incident's end
   */
  begin(kind: Incident["kind"], host = ""): () => void {
    const incident = { kind, host, wasLeader: host === this.observer.leader, atMs: Date.now() };
    this.print(describeIncident(incident));
    return () => void this.#incidents.push({ ...incident, untilMs: Date.now() });
  }

  async inject(fault: Fault, host: string): Promise<void> {
    this.observer.brokenHosts.add(host);
    const end = this.begin(fault, host);
    const repair = await this.#testbed.inject(fault, host);
    this.#repairs.set(host, () => repair().then(end));
  }

  async repair(host: string): Promise<void> {
    await this.#repairs.get(host)?.();
    this.#repairs.delete(host);
    this.observer.brokenHosts.delete(host);
    this.print(`${host} is repaired`);
  }

  /** Resolves when all tasks run the next version. */
  async update(): Promise<void> {
    const read = (): Promise<Service> => this.#call("GET /services/:id", { id: SERVICE });
    const query = { version: (await read()).Version.Index };
    const end = this.begin("update");
    await this.#call("POST /services/:id/update", {
      id: SERVICE,
      query,
      body: this.#nextSpec(),
    });
    await this.waitUntil(
      "the update",
      async () => (await read()).UpdateStatus?.State === "completed",
    );
    end();
  }

  /**
   * Waits until the intact hosts are ready and run exactly the wanted number of replicas, all of
   * which answer.
   */
  async waitUntilWhole(): Promise<void> {
    const { brokenHosts, requests, samples } = this.observer;
    const sampled = samples.length;
    const sent = requests.length;
    await this.waitUntil(`${REPLICAS} tasks on the intact hosts`, () => {
      const { readyHosts = [], running = [] } = samples.slice(sampled).at(-1) ?? {};
      const answers = (id: string): boolean =>
        requests.findLastIndex(({ isAnswered, target }) => isAnswered && target === id) >= sent;
      const areReady = HOSTS.every((host) => brokenHosts.has(host) || readyHosts.includes(host));
      return areReady && running.length === REPLICAS && running.every(answers);
    });
  }

  async waitUntil(awaited: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const wait = { clock: systemClock, signal: this.signal, timeoutMs: LIMIT_MS };
    await pollUntil(awaited, wait, async () => (await holds()) || undefined);
  }

  sleep(durationMs: number): Promise<void> {
    return systemClock.sleep(Math.max(0, durationMs), this.signal);
  }

  print(line: string): void {
    console.log(`${(this.elapsedMs / 1000).toFixed(1).padStart(6)} s  ${line}`);
  }

  /**
   * Creates the service and plays the scenario.
   * @returns the time at which it ended
   */
  async #play(scenario: Scenario): Promise<number> {
    const { observer } = this;
    await this.waitUntil(
      "all managers",
      () => observer.samples.at(-1)?.readyHosts.length === HOSTS.length,
    );
    await this.#call("POST /services/create", { body: this.#nextSpec() });
    await this.waitUntilWhole();
    this.#fromMs = Date.now();
    this.print(
      `${REPLICAS} tasks answer on ${HOSTS.length} hosts; ${observer.leader ?? "none"} leads`,
    );
    await this.sleep(CALM_MS);
    await scenario(this);
    for (const host of [...observer.brokenHosts]) await this.repair(host);
    await this.waitUntilWhole();
    this.print(`all hosts are ready, and exactly ${REPLICAS} tasks run`);
    await this.sleep(CALM_MS);
    return Date.now();
  }

  /**
   * Sends a request, and repeats it while there is no leader. The request id keeps a change from
   * being made twice.
   */
  async #call<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    const request = withOptions<R>(options, { headers: { "x-skep-request-id": randomUUID() } });
    const send = (): Promise<ResponseOf<R>> => callSocket(this.observer.socket, route, ...request);
    for (let attempt = 1; attempt < ATTEMPTS; attempt++) {
      const answer = await send().then((value) => ({ value }), ignoreFailure);
      if (answer !== undefined) return answer.value;
      await this.sleep(CALM_MS);
    }
    return await send();
  }

  #nextSpec(): ServiceSpec {
    const { server } = this.#testbed;
    const container = server.TaskTemplate?.ContainerSpec;
    return {
      ...server,
      Name: "web",
      Mode: { Replicated: { Replicas: REPLICAS } },
      TaskTemplate: {
        ContainerSpec: {
          ...container,
          Env: [...(container?.Env ?? []), `VERSION=${++this.#version}`],
        },
      },
      UpdateConfig: { Parallelism: 2, Order: "start-first", Monitor: SECOND_NS },
    };
  }
}
