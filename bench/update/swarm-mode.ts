/**
 * Docker's Swarm mode on the engines of a laboratory, for comparison. It runs next to Skep's
 * cluster on the same hosts, on other ports.
 */
import type { LabHost } from "../../deploy/lab/layout.js";
import { goDuration } from "../../shared/core/time.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { assert } from "../../shared/errors/assert.js";
import { EngineCalls } from "../engine-calls.js";
import type { PeerCluster } from "../peer-cluster.js";
import { waitUntil } from "../wait-until.js";

/** Skep uses Docker's default, 2377. */
const PORT = 2379;
/** Skep uses Docker's default, 4789. */
const DATA_PATH_PORT = 4790;
const READY_LIMIT_MS = 60_000;

interface SwarmNode {
  readonly Description: { readonly Hostname: string };
  readonly ManagerStatus?: { readonly Leader?: boolean };
}

export class SwarmMode implements PeerCluster {
  readonly name: string;
  readonly #hosts: readonly LabHost[];
  readonly #engines: readonly EngineCalls[];

  /**
   * Resolves once all hosts are ready; the first one is the leader.
   * @param heartbeatNs as `--dispatcher-heartbeat`, whose default is 5 s
   */
  static async form(
    hosts: readonly LabHost[],
    managers = 1,
    heartbeatNs?: number,
  ): Promise<SwarmMode> {
    const swarm = new SwarmMode(hosts, heartbeatNs);
    try {
      await swarm.#form(hosts, managers, heartbeatNs);
    } catch (error) {
      await swarm[Symbol.asyncDispose]();
      throw error;
    }
    return swarm;
  }

  private constructor(hosts: readonly LabHost[], heartbeatNs: number | undefined) {
    this.name =
      heartbeatNs === undefined
        ? "Docker Swarm"
        : `Docker Swarm, heartbeat ${goDuration(heartbeatNs)}`;
    this.#hosts = hosts;
    this.#engines = hosts.map(({ dockerSocket }) => new EngineCalls(dockerSocket));
  }

  /** API of the manager. */
  get api(): EngineCalls {
    const [first] = this.#engines;
    assert(first !== undefined, "there is a host");
    return first;
  }

  async create(spec: ServiceSpec, host?: string): Promise<void> {
    const api = this.#engines[this.#hosts.findIndex(({ name }) => name === host)] ?? this.api;
    await api.call("POST", "/services/create", spec);
  }

  async remove(service: string): Promise<void> {
    await this.api.call("DELETE", `/services/${service}`);
  }

  async leader(): Promise<string> {
    const nodes = await this.api.call<SwarmNode[]>("GET", "/nodes");
    const leader = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true);
    assert(leader !== undefined, "there is a leader");
    return leader.Description.Hostname;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const engine of this.#engines.toReversed()) {
      // fails if the host never joined
      await engine.call("POST", "/swarm/leave?force=true").catch(() => undefined);
      engine.close();
    }
  }

  async #form(hosts: readonly LabHost[], managers: number, heartbeatNs?: number): Promise<void> {
    const [first, ...others] = hosts;
    assert(first !== undefined, "there is a host");
    const Spec = { Dispatcher: { HeartbeatPeriod: heartbeatNs } };
    const init = { ...addressesOf(first), DataPathPort: DATA_PATH_PORT, Spec };
    await this.api.call("POST", "/swarm/init", init);
    const { JoinTokens } = await this.api.call<{ JoinTokens: { Manager: string; Worker: string } }>(
      "GET",
      "/swarm",
    );
    const RemoteAddrs = [`${first.address}:${PORT}`];
    for (const [i, host] of others.entries()) {
      const JoinToken = i + 1 < managers ? JoinTokens.Manager : JoinTokens.Worker;
      const body = { ...addressesOf(host), RemoteAddrs, JoinToken };
      await this.#engines[i + 1]?.call("POST", "/swarm/join", body);
    }
    await this.#untilReady();
  }

  async #untilReady(): Promise<void> {
    await waitUntil(async () => {
      const nodes = await this.api.call<{ Status: { State: string } }[]>("GET", "/nodes");
      const ready = nodes.filter(({ Status }) => Status.State === "ready");
      return ready.length === this.#engines.length;
    }, READY_LIMIT_MS);
  }
}

function addressesOf({ address }: LabHost): object {
  return { ListenAddr: `0.0.0.0:${PORT}`, AdvertiseAddr: `${address}:${PORT}` };
}
