/**
 * Containers of one benchmark run on the hosts of a laboratory, followed through the engines'
 * events.
 */
import { createInterface } from "node:readline";

import { Wakeup } from "../shared/async/wakeup.js";
import { NS_PER_MS } from "../shared/core/time.js";
import { EngineCalls } from "./engine-calls.js";
import { RUN_LABEL } from "./start-events.js";

export interface HostContainer {
  readonly host: string;
  readonly id: string;
  /** Image name as requested. */
  readonly image: string;
  /** Wall clock, which all hosts of a laboratory share. */
  readonly startedAtMs: number;
}

interface EngineEvent {
  readonly status: string;
  readonly id: string;
  readonly from: string;
  readonly timeNano: number;
}

export class HostContainers {
  readonly #running = new Map<string, HostContainer>();
  readonly #events = new Wakeup();
  readonly #closers: (() => void)[] = [];
  #endedAtMs = Number.NEGATIVE_INFINITY;

  /**
   * @param hosts name and socket of each engine
   * @param run whose containers are watched; call it before the first is created
   */
  static async watch(
    hosts: readonly { readonly name: string; readonly dockerSocket: string }[],
    run: string,
  ): Promise<HostContainers> {
    const containers = new HostContainers();
    for (const { name, dockerSocket } of hosts) await containers.#watch(name, dockerSocket, run);
    return containers;
  }

  /** When the last container ended (wall clock, ms). */
  get lastEndAtMs(): number {
    return this.#endedAtMs;
  }

  /** The containers, sorted by start time. */
  get running(): readonly HostContainer[] {
    return [...this.#running.values()].sort((a, b) => a.startedAtMs - b.startedAtMs);
  }

  on(host: string): readonly HostContainer[] {
    return this.running.filter((container) => container.host === host);
  }

  /**
   * Resolves once `holds` returns true; evaluated after every event.
   * @throws the signal's reason
   */
  async waitUntil(holds: () => boolean, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    while (!holds()) {
      await this.#events.wait(signal);
      signal.throwIfAborted();
    }
  }

  close(): void {
    for (const close of this.#closers.splice(0)) close();
  }

  async #watch(host: string, socket: string, run: string): Promise<void> {
    const calls = new EngineCalls(socket);
    const events = ["start", "die"];
    const filters = { type: ["container"], event: events, label: [`${RUN_LABEL}=${run}`] };
    const query = new URLSearchParams({ filters: JSON.stringify(filters) });
    const stream = await calls.open("GET", `/events?${query.toString()}`);
    this.#closers.push(() => {
      stream.destroy();
      calls.close();
    });
    createInterface(stream).on("line", (line) => {
      this.#onEvent(host, JSON.parse(line) as EngineEvent);
    });
  }

  #onEvent(host: string, { status, id, from: image, timeNano }: EngineEvent): void {
    const atMs = timeNano / NS_PER_MS;
    if (status === "die") {
      this.#running.delete(id);
      this.#endedAtMs = Math.max(this.#endedAtMs, atMs);
    } else {
      this.#running.set(id, { host, id, image, startedAtMs: atMs });
    }
    this.#events.wake();
  }
}
