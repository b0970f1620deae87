/**
 * An image from a developer's engine to the engines of three hosts: through the cluster, and through
 * Debian's docker-registry, in turns. Each round has new content, which was built before the clock starts.
 *
 * The registry keeps one copy, without TLS. Skep's managers encrypt, verify, sync and serve three
 * copies, on the cores that four engines use too. A manager's memory grew by 42 MB for 200 MB, and
 * by 21 MB for 1,000 MB.
 */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { SKEP } from "../deploy/lab/built-programs.js";
import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { provideDebianPackages } from "../deploy/provision/debian-packages.mjs";
import { EngineClient } from "../shared/engine/engine-client.js";
import { assert } from "../shared/errors/assert.js";
import { engineImageName } from "../shared/model/image-name.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { memoryGrowthMb } from "./process-memory.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { waitUntil } from "./wait-until.js";

const IMAGE_MB = 200;
/** Shows whether the manager needs more memory for a larger image. */
const LARGE_IMAGE_MB = 1_000;
const ROUNDS = 5;
const HOSTS = ["host1", "host2", "host3"];
/** It is outside the cluster, and also runs the registry. */
const DEVELOPER = "host4";
const LIMIT_MS = 300_000;
const DOCKERFILE = "FROM skep/busybox:1\nCOPY data /\nCOPY line /\n";

export async function benchDeploy(progress: Progress): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), "skep-deploy-"));
  try {
    await using lab = await Laboratory.up({ dir: join(folder, "lab"), hosts: 4, log: progress });
    const run = new Run(lab, folder);
    await run.formCluster();
    await run.startRegistry();
    return { bench: "deploy", figures: await measure(run, progress) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function measure(run: Run, progress: Progress): Promise<Figure[]> {
  const [clusterS, registryS, growthMb]: [number[], number[], number[]] = [[], [], []];
  for (let round = 0; round < ROUNDS; round++) {
    await run.build(IMAGE_MB);
    registryS.push(await seconds(() => run.throughRegistry()));
    await run.build(IMAGE_MB);
    const ship = async (): Promise<void> =>
      void clusterS.push(await seconds(() => run.throughCluster()));
    growthMb.push(await memoryGrowthMb(run.managerPid, ship));
    progress(
      `round ${round + 1}: ${String(clusterS[round])} s, registry ${String(registryS[round])} s`,
    );
  }
  await run.build();
  const before = await run.receivedBytes();
  await run.throughCluster();
  const changeBytes = (await run.receivedBytes()).map((bytes, at) => bytes - (before[at] ?? 0));
  await run.build(LARGE_IMAGE_MB);
  const largeGrowthMb = await memoryGrowthMb(run.managerPid, () => run.push());
  const [own, peer] = [median(clusterS), median(registryS)];
  const peers = [{ name: "through a registry", value: peer, target: 1.1 }];
  return [
    { name: "first_s", value: own, unit: "s", peers },
    { name: "first_ratio", value: own / peer, unit: "x" },
    {
      ...{ name: "change_bytes", value: Math.max(...changeBytes), unit: "B", target: 100_000 },
      note: "all that the busiest host's interface has received meanwhile",
    },
    {
      name: "manager_memory",
      value: Math.max(...growthMb),
      unit: "MB",
      note: `growth during a push of ${IMAGE_MB} MB`,
    },
    {
      ...{ name: "manager_memory_large", value: largeGrowthMb, unit: "MB" },
      note: `the same for ${LARGE_IMAGE_MB} MB`,
    },
  ];
}

class Run {
  readonly #lab: Laboratory;
  readonly #folder: string;
  readonly #registry: string;
  #version = 0;

  constructor(lab: Laboratory, folder: string) {
    this.#lab = lab;
    this.#folder = folder;
    this.#registry = `${lab.host(DEVELOPER).address}:5000`;
  }

  get managerPid(): number {
    const pid = this.#lab.daemonsOf("host1").pidOf("skepd");
    assert(pid !== undefined, "skepd runs");
    return pid;
  }

  async formCluster(): Promise<void> {
    await this.#skep("host1", "swarm", "init");
    const token = (await this.#skep("host1", "swarm", "join-token", "--quiet", "manager")).trim();
    for (const host of HOSTS.slice(1))
      await this.#skep(host, "swarm", "join", "--token", token, this.#lab.host("host1").address);
  }

  /** It ends with the laboratory. */
  async startRegistry(): Promise<void> {
    const name = "docker-registry";
    const program = join(await provideDebianPackages({ name, packages: [name] }), "usr/bin", name);
    const storage = { filesystem: { rootdirectory: join(this.#folder, "registry") } };
    const config = join(this.#folder, "registry.yml");
    writeFileSync(
      config,
      JSON.stringify({ version: "0.1", storage, http: { addr: this.#registry } }),
    );
    const [wrapper, ...args] = this.#lab.commandFor(DEVELOPER, [program, "serve", config]);
    spawn(wrapper, args, { stdio: "ignore" }).unref();
    for (const { dockerConfig, name: host } of this.#lab.hosts) {
      writeFileSync(dockerConfig, JSON.stringify({ "insecure-registries": [this.#registry] }));
      process.kill(this.#lab.daemonsOf(host).pidOf("dockerd") ?? Number.NaN, "SIGHUP");
      await waitUntil(
        async () => (await this.#docker(host, "info")).includes(this.#registry),
        LIMIT_MS,
      );
    }
  }

  /**
   * The data is half random, so it shrinks about as much as programs do.
   * @param dataMb without it only one line changes
   */
  async build(dataMb = 0): Promise<void> {
    const context = join(this.#folder, "context");
    mkdirSync(context, { recursive: true });
    const fill = `head -c ${dataMb / 2}000000 /dev/urandom | basenc --base16 --wrap 0 >"$0"`;
    if (dataMb > 0) await runProgram(["sh", "-c", fill, join(context, "data")]);
    writeFileSync(join(context, "line"), `${++this.#version}\n`);
    writeFileSync(join(context, "Dockerfile"), DOCKERFILE);
    await this.#docker(DEVELOPER, "build", "--quiet", "--tag", this.#image, context);
    await runProgram(["sync"]);
  }

  async throughRegistry(): Promise<void> {
    await this.#docker(DEVELOPER, "push", this.#image);
    await Promise.all(HOSTS.map((host) => this.#docker(host, "pull", this.#image)));
  }

  /** @returns its name in the cluster */
  async push(): Promise<string> {
    const { dockerSocket } = this.#lab.host(DEVELOPER);
    const pid = String(this.#lab.daemonsOf(DEVELOPER).pidOf("dockerd"));
    const host = `--host=unix://${this.#lab.host("host1").skepSocket}`;
    const push = [process.execPath, SKEP, host, "image", "push", "--quiet", this.#image, "app"];
    const env = { DOCKER_HOST: `unix://${dockerSocket}` };
    return (await runProgram(["nsenter", "--target", pid, "--net", ...push], { env })).trim();
  }

  /** Only tasks make hosts pull, so this includes the creation of a service. */
  async throughCluster(): Promise<void> {
    const image = await this.push();
    await this.#skep(
      "host1",
      "service",
      "create",
      "--detach",
      "--mode",
      "global-job",
      image,
      "true",
    );
    const path = `/images/${engineImageName(image)}/json`;
    for (const { dockerSocket: socket } of HOSTS.map((name) => this.#lab.host(name))) {
      const engine = new EngineClient(() => socket, systemClock);
      const signal = AbortSignal.timeout(LIMIT_MS);
      await waitUntil(
        async () => (await engine.send({ method: "GET", path }, signal)).status === 200,
        LIMIT_MS,
        100,
      );
    }
  }

  receivedBytes(): Promise<number[]> {
    const read = (host: string): Promise<string> =>
      runProgram(this.#lab.commandFor(host, ["cat", "/proc/net/dev"]));
    return Promise.all(
      HOSTS.map(async (host) => Number(/eth0:\s*(\d+)/.exec(await read(host))?.[1])),
    );
  }

  get #image(): string {
    return `${this.#registry}/app:${this.#version}`;
  }

  #skep(host: string, ...words: string[]): Promise<string> {
    return runProgram([
      process.execPath,
      SKEP,
      `--host=unix://${this.#lab.host(host).skepSocket}`,
      ...words,
    ]);
  }

  #docker(host: string, ...words: string[]): Promise<string> {
    return runProgram(["docker", "-H", `unix://${this.#lab.host(host).dockerSocket}`, ...words]);
  }
}

async function seconds(work: () => Promise<void>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return Math.round(performance.now() - beganMs) / 1000;
}
