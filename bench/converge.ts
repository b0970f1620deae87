/**
 * Time from the create request of a service with thirty replicas until the last container runs,
 * compared with creating the same thirty containers directly, at the concurrency that suits the
 * engine best. Both are timed by the engine's events, alternating on one engine. Then
 * Skep is compared with Docker Swarm and Nomad.
 *
 * The engine alone gets the fastest of five concurrencies.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import { assert } from "../shared/errors/assert.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { compareWithPeers } from "./converge/peers.js";
import { EngineCalls } from "./engine-calls.js";
import { OneHost } from "./one-host.js";
import { RawContainers } from "./raw-containers.js";
import { type Figure, median, type Progress, type Report, type Storage } from "./report.js";
import { RunContainers } from "./run-containers.js";
import { RUN_LABEL, StartEvents } from "./start-events.js";

const REPLICAS = 30;
/** Each round measures both once. */
const ROUNDS = 5;
/** Containers created at once in the direct runs. The fastest is used for the comparison. */
const CONCURRENCIES = [1, 2, 4, 8, 30];
/** Runs for each concurrency; the best one counts. */
const CALIBRATION_RUNS = 2;

const IMAGE = "skep/busybox:1";
const MEMORY_LIMIT_BYTES = 32 * 2 ** 20;

export async function benchConverge(progress: Progress, storage: Storage): Promise<Report> {
  const figures = [await compareWithRaw(progress, storage)];
  // A laboratory needs root, and its managers do not encrypt.
  if (process.getuid?.() === 0 && storage === "plain")
    figures.push(await compareWithPeers(serviceSpec, progress));
  else progress("going on without Docker Swarm and Nomad, which need root and no --encrypted");
  return { bench: "converge", figures };
}

async function compareWithRaw(progress: Progress, storage: Storage): Promise<Figure> {
  const engine = await benchEngine(progress);
  const calls = new EngineCalls(engine.socket);
  const containers = new RunContainers(calls);
  const events = await StartEvents.open(calls);
  const skep = await OneHost.start(engine.socket, storage);
  try {
    const raw = new RawContainers(calls);
    return await new Converge({ containers, events, raw, skep }).measure(progress);
  } finally {
    await skep.end();
    await containers.removeAll();
    events.close();
    calls.close();
    await engine.stop();
  }
}

interface Parts {
  readonly containers: RunContainers;
  readonly events: StartEvents;
  readonly raw: RawContainers;
  readonly skep: OneHost;
}

class Converge {
  readonly #parts: Parts;
  #runs = 0;
  /** Configuration that all containers must share, for a fair comparison. */
  #shape: string | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async measure(progress: Progress): Promise<Figure> {
    progress(`to warm up: Skep ${seconds(await this.#timeSkep())}`);
    const concurrency = await this.#calibrate(progress);
    const raw: number[] = [];
    const skep: number[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      // Alternates the order, because each run leaves load for the next one.
      const turns = [
        async () => raw.push(await this.#timeRaw(concurrency)),
        async () => skep.push(await this.#timeSkep()),
      ];
      for (const turn of round % 2 === 1 ? turns : turns.reverse()) await turn();
      progress(`round ${round}: by hand ${seconds(raw.at(-1))}, Skep ${seconds(skep.at(-1))}`);
    }
    return {
      name: "create30_s",
      value: median(skep),
      unit: "s",
      peers: [{ name: "straight to the engine", value: median(raw), target: 1.05 }],
      note: `the engine is fastest with ${concurrency} at once`,
    };
  }

  /** @returns the fastest concurrency of the direct runs */
  async #calibrate(progress: Progress): Promise<number> {
    let best = { concurrency: 1, tookS: Infinity };
    for (let run = 0; run < CALIBRATION_RUNS; run++) {
      for (const concurrency of CONCURRENCIES) {
        const tookS = await this.#timeRaw(concurrency);
        progress(`by hand, ${concurrency} at once: ${seconds(tookS)}`);
        if (tookS < best.tookS) best = { concurrency, tookS };
      }
    }
    return best.concurrency;
  }

  async #timeRaw(concurrency: number): Promise<number> {
    const run = `raw-${++this.#runs}`;
    const { raw } = this.#parts;
    const tookS = await this.#time(run, () => raw.create(serviceSpec(run), REPLICAS, concurrency));
    await this.#parts.containers.removeAll();
    return tookS;
  }

  async #timeSkep(): Promise<number> {
    const run = `skep-${++this.#runs}`;
    const { skep } = this.#parts;
    const tookS = await this.#time(run, () => skep.create(serviceSpec(run)));
    await skep.remove(run);
    await this.#parts.containers.untilNone();
    return tookS;
  }

  /** Seconds from the first request to the start of the last container. */
  async #time(run: string, create: () => Promise<void>): Promise<number> {
    const lastStart = this.#parts.events.waitForLast(REPLICAS, run);
    const beganAtMs = systemClock.wallMs();
    const [lastAtMs] = await Promise.all([lastStart, create()]);
    const shapes = await this.#parts.containers.runningShapes(run);
    assert(shapes.length === REPLICAS, `${shapes.length} of ${REPLICAS} containers still run`);
    for (const shape of shapes) {
      this.#shape ??= shape;
      assert(shape === this.#shape, `not the same containers:\n${shape}\n${this.#shape}`);
    }
    return (lastAtMs - beganAtMs) / 1000;
  }
}

function serviceSpec(run: string): ServiceSpec {
  return {
    Name: run,
    TaskTemplate: {
      // Explicit, because only agents add limits to the log of a spec without a driver.
      LogDriver: { Name: "json-file" },
      ContainerSpec: {
        Image: IMAGE,
        Command: ["sleep", "10000"],
        Labels: { [RUN_LABEL]: run },
        // `sleep` as PID 1 ignores SIGTERM; stopping is not measured.
        StopGracePeriod: 0,
      },
      Resources: { Limits: { MemoryBytes: MEMORY_LIMIT_BYTES } },
    },
    Mode: { Replicated: { Replicas: REPLICAS } },
  };
}

function seconds(value = Number.NaN): string {
  return `${value.toFixed(2)} s`;
}

interface BenchEngine {
  readonly socket: string;
  stop(): Promise<void>;
}

/** Interface of `test/setup/engine.mjs`. */
interface EngineSetup {
  ensureEngine(options: {
    readonly log: Progress;
  }): Promise<
    | { readonly kind: "ready"; readonly socket: string; stop(): Promise<void> }
    | { readonly kind: "unavailable"; readonly reason: string }
  >;
}

/**
 * The Docker engine for benchmarks: the tests' engine, started if none is running.
 * @throws Error if no engine is running and none can be started
 */
async function benchEngine(progress: Progress): Promise<BenchEngine> {
  // Two levels above `dist/bench/`, because files that are not compiled are only in the source
  // tree.
  const root = fileURLToPath(new URL("../..", import.meta.url));
  const path = join(root, "test", "setup", "engine.mjs");
  const setup = (await import(path)) as EngineSetup;
  const engine = await setup.ensureEngine({ log: progress });
  if (engine.kind === "unavailable") throw new Error(`no engine to measure on: ${engine.reason}`);
  return engine;
}
