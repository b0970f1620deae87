/** A developer's machine with Docker, buildx and Compose, outside a cluster of three managers. */
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { importImage } from "../../deploy/demo/shop/archives.js";
import { IMAGE_NAMES } from "../../deploy/demo/shop/recipes.js";
import { SKEP } from "../../deploy/lab/built-programs.js";
import { formCluster } from "../../deploy/lab/form-cluster.js";
import type { Argv } from "../../deploy/lab/host-command.js";
import { LabError } from "../../deploy/lab/lab-error.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import type { LabHost } from "../../deploy/lab/layout.js";
import {
  type ProgramResult,
  runForResult,
  runProgram,
  SYSTEM_PATH,
} from "../../deploy/lab/run-program.js";
import { MIB } from "../../shared/core/bytes.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { BUILDX, DOCKER_29, provideConda } from "../../test/setup/conda.mjs";
import { type DistantHost, distantHost } from "./distant-host.js";
import { BASE_IMAGE, type Project } from "./project.js";

const MANAGER = "host1";
const DEVELOPER = "host4";

/**
 * `engine`: the developer's engine pushes by itself. `archive`: it has another loopback, as in Docker
 * Desktop, so `skep` reads `docker save`. `ssh`: the same with a distant cluster.
 */
export type Way = "engine" | "archive" | "ssh";

export class Workstation implements Disposable {
  readonly #lab: Laboratory;
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #distant: DistantHost;

  static async prepare(lab: Laboratory, folder: string): Promise<Workstation> {
    const wait = { clock: systemClock, signal: new AbortController().signal, timeoutMs: MINUTE_MS };
    const cluster = lab.hosts.filter(({ name }) => name !== DEVELOPER);
    await formCluster(cluster, cluster.length, wait);
    for (const { dockerSocket, name } of lab.hosts) {
      const docker = (args: readonly string[]): Promise<string> =>
        runProgram(["docker", "-H", `unix://${dockerSocket}`, ...args]);
      await importImage(docker, name === DEVELOPER ? "node" : "router");
    }
    const [buildx, compose] = [await provideConda(BUILDX), await provideConda(DOCKER_29)];
    const plugins = join(folder, "docker", "cli-plugins");
    mkdirSync(plugins, { recursive: true });
    writeFileSync(join(plugins, "docker-buildx"), buildxWithVersion(buildx), { mode: 0o755 });
    symlinkSync(join(compose, "bin", "docker-compose"), join(plugins, "docker-compose"));
    const distant = await distantHost(lab, MANAGER, folder);
    return new Workstation(lab, folder, distant, {
      PATH: `${distant.programs}:${buildx}/bin:${SYSTEM_PATH}`,
      DOCKER_CONFIG: join(folder, "docker"),
      DOCKER_HOST: `unix://${lab.host(DEVELOPER).dockerSocket}`,
    });
  }

  private constructor(
    lab: Laboratory,
    folder: string,
    distant: DistantHost,
    env: NodeJS.ProcessEnv,
  ) {
    this.#lab = lab;
    this.#folder = folder;
    this.#distant = distant;
    this.#env = env;
  }

  get ownHost(): LabHost {
    return this.#lab.host(DEVELOPER);
  }

  get clusterHosts(): LabHost[] {
    return this.#lab.hosts.filter(({ name }) => name !== DEVELOPER);
  }

  /** Node.js and further data, which is half random, so it shrinks about as much as programs do. */
  async buildBase(dataMib: number): Promise<void> {
    const context = join(this.#folder, "base");
    mkdirSync(context, { recursive: true });
    const fill = `head -c ${(dataMib * MIB) / 2} /dev/urandom | basenc --base16 --wrap 0 >data`;
    await runProgram(["sh", "-c", fill], { cwd: context });
    writeFileSync(join(context, "Dockerfile"), `FROM ${IMAGE_NAMES.node}\nCOPY data /\n`);
    await this.#run(["docker", "build", "--quiet", "--tag", BASE_IMAGE, "."], context);
  }

  /** @returns the seconds that `docker save` alone takes for the base image */
  async timeSave(): Promise<number> {
    const beganMs = performance.now();
    await this.#run(["sh", "-c", `docker save ${BASE_IMAGE} >/dev/null`], this.#folder);
    return (performance.now() - beganMs) / SECOND_MS;
  }

  /** @returns all that it has printed */
  async compose({ folder }: Project): Promise<string> {
    const up = ["docker", "compose", "up", "--build", "--wait"] as const;
    return outputOf(await runForResult(up, { cwd: folder, env: this.#env }));
  }

  /** @returns all that it has printed */
  async deploy(project: Pick<Project, "folder">, way: Way, signal?: AbortSignal): Promise<string> {
    return outputOf(await this.tryDeploy(project, way, signal));
  }

  /** @param signal ends the command with SIGKILL */
  tryDeploy(
    { folder }: Pick<Project, "folder">,
    way: Way,
    signal?: AbortSignal,
  ): Promise<ProgramResult> {
    const near = `unix://${this.#lab.host(MANAGER).skepSocket}`;
    const host = `--host=${way === "ssh" ? this.#distant.address : near}`;
    const deploy = [process.execPath, SKEP, host, "deploy"] as const;
    const pid = String(this.#lab.daemonsOf(DEVELOPER).pidOf("dockerd"));
    const besideEngine = ["nsenter", "--target", pid, "--net", ...deploy] as const;
    const options = { cwd: folder, env: this.#env, ...(signal && { signal }) };
    return runForResult(way === "engine" ? besideEngine : deploy, options);
  }

  skep(...words: string[]): Promise<string> {
    const host = `--host=unix://${this.#lab.host(MANAGER).skepSocket}`;
    return this.#run([process.execPath, SKEP, host, ...words], this.#folder);
  }

  [Symbol.dispose](): void {
    this.#distant[Symbol.dispose]();
  }

  #run(command: Argv, cwd: string): Promise<string> {
    return runProgram(command, { cwd, env: this.#env });
  }
}

function outputOf({ status, stderr, stdout }: ProgramResult): string {
  if (status !== 0) throw new LabError(`the deployment failed (${status}): ${stdout}${stderr}`);
  return stdout + stderr;
}

/** conda-forge's build does not know its version, which Compose checks. @returns a script */
function buildxWithVersion(prefix: string): string {
  const [version] =
    /(?<=docker-buildx-)[\d.]+/.exec(readdirSync(join(prefix, "conda-meta")).join()) ?? [];
  const program = `${join(prefix, "bin", "docker-buildx")} "$@"`;
  return `#!/bin/sh
[ "$1" = docker-cli-plugin-metadata ] || exec ${program}
${program} | sed s/v0.0.0+unknown/v${String(version)}/\n`;
}
