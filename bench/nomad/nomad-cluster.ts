/**
 * conda-forge's Nomad on the engines of a laboratory, for comparison. Its agents run only inside
 * the hosts, next to Skep's cluster.
 */
import { spawn } from "node:child_process";
import { closeSync, existsSync, mkdtempSync, openSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { LabCgroups } from "../../deploy/lab/cgroups.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { labName } from "../../deploy/lab/layout.js";
import { runForResult, runProgram, SYSTEM_PATH } from "../../deploy/lab/run-program.js";
import { endProcesses, processes } from "../../deploy/provision/processes.mjs";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { assert } from "../../shared/errors/assert.js";
import { provideConda } from "../../test/setup/conda.mjs";
import { EngineCalls, type EngineMethod } from "../engine-calls.js";
import type { PeerCluster } from "../peer-cluster.js";
import type { Progress } from "../report.js";
import { RunContainers } from "../run-containers.js";
import { waitUntil } from "../wait-until.js";
import { agentConfig, type Heartbeats } from "./agent-config.js";
import { jobOf } from "./job.js";

/** Before another version is used, compare its fingerprinters with those in `agent-config.ts`. */
const NOMAD = { name: "nomad-1.11", packages: ["nomad=1.11"] };
export const NOMAD_HTTP_PORT = 4646;
const LIMIT_MS = 120_000;
/** Each request starts a process. */
const POLL_EVERY_MS = 250;
const END_LIMIT_MS = 10_000;
const CGROUPS = "/sys/fs/cgroup";

export interface NomadOptions {
  readonly servers?: number;
  readonly heartbeats?: Heartbeats;
}

export class NomadCluster implements PeerCluster {
  readonly name: string;
  readonly #lab: Laboratory;
  readonly #program: string;
  /** Nomad creates its cgroups outside those of the laboratory, and never removes them. */
  readonly #newCgroups = [
    ...readdirSync(CGROUPS).map((hierarchy) => join(CGROUPS, hierarchy, "nomad")),
    join(CGROUPS, "nomad.slice"),
  ].filter((folder) => !existsSync(folder));

  /**
   * Resolves once all hosts are ready; the first ones are the servers.
   * @returns undefined, and reports why, if this machine cannot have Nomad
   */
  static async form(
    lab: Laboratory,
    progress: Progress,
    options: NomadOptions = {},
  ): Promise<NomadCluster | undefined> {
    let program: string;
    try {
      await runProgram(["curl", "--version"]);
      program = join(await provideConda(NOMAD), "bin", "nomad");
    } catch (error) {
      progress(`going on without Nomad, which needs curl and micromamba: ${String(error)}`);
      return undefined;
    }
    const nomad = new NomadCluster(lab, program, options);
    try {
      await nomad.#form(options);
    } catch (error) {
      await nomad[Symbol.asyncDispose]();
      throw error;
    }
    return nomad;
  }

  private constructor(lab: Laboratory, program: string, { heartbeats }: NomadOptions) {
    this.name = heartbeats === undefined ? "Nomad" : "Nomad, short heartbeats";
    this.#lab = lab;
    this.#program = program;
  }

  /** Also updates a job that exists. */
  async create(spec: ServiceSpec, host?: string): Promise<void> {
    await this.call("POST", "/jobs", { body: { Job: jobOf(spec) }, host });
  }

  async remove(service: string): Promise<void> {
    await this.call("DELETE", `/job/${service}?purge=true`);
  }

  async leader(): Promise<string> {
    const leader = await this.call<string>("GET", "/status/leader");
    const host = this.#lab.hosts.find(({ address }) => leader.startsWith(`${address}:`));
    assert(host !== undefined, "there is a leader");
    return host.name;
  }

  /** Resolves once the servers know that all tasks of the job run. */
  async untilDeployed(service: string): Promise<void> {
    const isDeployed = async (): Promise<boolean> => {
      const last = await this.call<{ Status: string } | null>("GET", `/job/${service}/deployment`);
      return last?.Status === "successful";
    };
    await waitUntil(isDeployed, LIMIT_MS, POLL_EVERY_MS);
  }

  /** The agent of the host, and the two processes that collect the log of each task. */
  processesOn(host: string): { readonly pid: number; readonly argv: readonly string[] }[] {
    const all = processes(new LabCgroups(labName(this.#lab.dir)).daemonPids(host));
    return all.filter(({ argv }) => argv[0] === this.#program);
  }

  /** Nomad's API has no unix socket, so the request is sent from inside the host. */
  async call<T>(
    method: EngineMethod,
    path: string,
    { body, host = "host1" }: { readonly body?: object; readonly host?: string | undefined } = {},
  ): Promise<T> {
    const url = `http://${this.#lab.host(host).address}:${NOMAD_HTTP_PORT}/v1${path}`;
    const data = body === undefined ? [] : ["--data", JSON.stringify(body)];
    const flags = ["--silent", "--show-error", "--fail", "--noproxy", "*", "--request", method];
    const curl = this.#lab.commandFor(host, ["curl", ...flags, ...data, url]);
    return JSON.parse(await runProgram(curl)) as T;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { hosts } = this.#lab;
    const pids = hosts.flatMap(({ name }) => this.processesOn(name)).map(({ pid }) => pid);
    await endProcesses(pids, "SIGKILL", END_LIMIT_MS);
    for (const { dockerSocket } of hosts) {
      const engine = new EngineCalls(dockerSocket);
      await new RunContainers(engine).removeAll();
      engine.close();
    }
    for (const folder of this.#newCgroups.filter((one) => existsSync(one)))
      await runForResult(["find", folder, "-type", "d", "-delete"]);
  }

  async #form({ heartbeats, servers: count = 1 }: NomadOptions): Promise<void> {
    const { hosts } = this.#lab;
    const servers = hosts.slice(0, count);
    for (const host of hosts) {
      const folder = mkdtempSync(join(host.folder, "nomad-"));
      const config = join(folder, "agent.hcl");
      writeFileSync(config, agentConfig({ host, servers, folder, heartbeats }));
      const agent = [this.#program, "agent", "-config", config] as const;
      const [wrapper, ...args] = this.#lab.commandFor(host.name, agent);
      const log = openSync(join(folder, "agent.log"), "a");
      // Without the user's environment, which may name a proxy, a Consul or a Vault.
      spawn(wrapper, args, { env: { PATH: SYSTEM_PATH }, stdio: ["ignore", log, log] }).unref();
      closeSync(log);
    }
    const isReady = async (): Promise<boolean> => {
      // Fails until there is a leader.
      const nodes = await this.call<{ Status: string }[]>("GET", "/nodes").catch(() => []);
      return nodes.filter(({ Status }) => Status === "ready").length === hosts.length;
    };
    await waitUntil(isReady, LIMIT_MS, POLL_EVERY_MS);
  }
}
