/** The cluster of a laboratory as tests use it: command lines, services, and requests to them. */
import { readFileSync } from "node:fs";

import { expect } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { type Answers, requestCommand, type Requests } from "../../network/requests.js";
import { ANSWER_LIMIT_MS } from "../../network/resolver-code.js";
import { filtered, requestApi } from "../../setup/api-client.js";
import type { CommandLine } from "../../setup/command-line.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { patienceMs } from "../../setup/patience.js";
import { byTier } from "../../setup/tier.js";
import { eventually, eventuallyPasses } from "../eventually.js";
import { RELAXED_ELECTION_TICKS, RELAXED_NODE_FLAGS } from "../failure-detection.js";
import { skepOn } from "../skep-on.js";
import { readView } from "./cluster-view.js";
import { disagreements, type Exceptions } from "./convergence.js";
import { networkDifferences, readHostNetwork } from "./host-networks.js";

export const HOSTS = ["host1", "host2", "host3"] as const;
export type Host = (typeof HOSTS)[number];
export const ADDRESS_OF = {
  host1: "192.168.77.1",
  host2: "192.168.77.2",
  host3: "192.168.77.3",
} as const;

const SWARM_LABEL = "com.docker.swarm.";
const IMAGE = "skep/busybox:1";
/** Serves its hostname. */
const SERVE = ["sh", "-c", "hostname > /index.html; exec httpd -f -p 80 -h /"];
/** Flags that mount the host's Node into a service's containers. */
export const WITH_NODE = [process.execPath, "/lib", "/lib64"].flatMap((path) => [
  "--mount",
  `type=bind,source=${path},target=${path},readonly`,
]);
const QUICK_STOP = ["--stop-grace-period", "3s", "--restart-delay", "100ms"];

const DEFAULT_SILENCE_LIMIT_MS = 3_000;

/** A shell command that prints the page of a task with the default command: its hostname. */
export function getPage(to: string): string {
  const limitS = Math.ceil(patienceMs(10_000) / 1_000);
  return `printf 'GET /index.html HTTP/1.0\\r\\n\\r\\n' | nc -w ${limitS} ${to} 80 | tail -n 1`;
}

export interface Container {
  readonly host: Host;
  readonly id: string;
  readonly name: string;
  readonly address: string;
}

export class TestCluster {
  /** The folder of the laboratory. */
  readonly dir: string;
  /** The host whose manager is asked. */
  manager: Host = "host1";
  #lab: Laboratory | undefined;

  constructor(dir: string) {
    this.dir = dir;
  }

  /** Available once the tests run. */
  get lab(): Laboratory {
    return (this.#lab ??= Laboratory.open(this.dir));
  }

  /** The official CLI on a host's `skepd`. */
  dockerOn(host: string): CommandLine {
    return dockerCommand(this.lab.host(host).skepSocket)!;
  }

  /** The official CLI on a host's own engine. */
  engineOn(host: string): CommandLine {
    return dockerCommand(this.lab.host(host).dockerSocket)!;
  }

  skepOn(host: string): CommandLine {
    return skepOn(this.lab.host(host));
  }

  /** The output of the official CLI on the manager. */
  docker(command: readonly string[]): Promise<string> {
    return this.dockerOn(this.manager).output(command);
  }

  /** Response of the manager's API. */
  get<T>(path: string): Promise<T> {
    return requestApi<T>(this.lab.host(this.manager).skepSocket, { path });
  }

  logOf(host: string): string {
    return readFileSync(this.lab.host(host).skepLog, "utf8");
  }

  async serve(name: string, flags: readonly string[], command: readonly string[] = SERVE) {
    const create = ["service", "create", "--detach", "--no-resolve-image", "--name", name];
    await this.docker([...create, ...QUICK_STOP, ...flags, IMAGE, ...command]);
  }

  /**
   * Resolves once the managers have nothing left to do and the same state, each engine runs exactly
   * its tasks, and each host's names, virtual IPs, published ports and FDB entries lead to them.
   * @returns when the successful look began, on the scale of `performance.now()`
   */
  async converged(exceptions: Exceptions = {}): Promise<number> {
    let lookedMs = 0;
    await eventuallyPasses(async () => {
      lookedMs = performance.now();
      expect(await disagreements(this.lab, this.manager, exceptions)).toEqual([]);
    });
    return lookedMs;
  }

  /** In the gate no node is down only because the machine is busy. The later tiers have defaults. */
  async relaxFailureDetection(): Promise<void> {
    const relaxed = [...RELAXED_NODE_FLAGS, `--election-tick=${RELAXED_ELECTION_TICKS}`];
    await this.#updateSettings(byTier({ gate: relaxed, release: [] }));
  }

  /** Undoes `relaxFailureDetection` for hosts that are silent. */
  async detectLostHosts(): Promise<void> {
    const limit = `--silence-limit=${patienceMs(DEFAULT_SILENCE_LIMIT_MS)}ms`;
    await this.#updateSettings(byTier({ gate: [limit], release: [] }));
  }

  /** Cuts the host off, and resolves once its node is down. */
  async lose(host: Host): Promise<void> {
    await this.detectLostHosts();
    await this.lab.cut(host);
    await eventuallyPasses(async () => {
      expect((await this.get<Node>(`/nodes/${host}`)).Status.State).toBe("down");
    });
    await this.relaxFailureDetection();
  }

  /** Resolves with the leader, once it is one of these hosts and each of them knows it. */
  leaderAmong(hosts: readonly Host[]): Promise<Host> {
    return eventually(`a leader among ${String(hosts)}`, async () => {
      const seen = hosts.map(async (host) => {
        const nodes = await requestApi<Node[]>(this.lab.host(host).skepSocket, { path: "/nodes" });
        return nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Description.Hostname;
      });
      const leaders = await Promise.all(seen);
      return hosts.find((host) => leaders.every((leader) => leader === host));
    });
  }

  /**
   * The part of `converged` that must also hold while tasks change.
   * @param look.from a global service with tasks that stay, in whose namespaces the hosts are read
   * @param look.withinMs how long a host may take to follow a change
   */
  async networkErrors(look: {
    readonly from: string;
    readonly withinMs: number;
    readonly hosts?: readonly Host[];
  }): Promise<string[]> {
    const socket = this.lab.host(this.manager).skepSocket;
    const knownMs = Date.now() - look.withinMs;
    const view = await readView(socket);
    const reads = (look.hosts ?? HOSTS).map((host) => {
      const clients = view.tasks.filter(
        (task) =>
          task.host === host &&
          task.Status.State === "running" &&
          task.Name?.startsWith(`${look.from}.`),
      );
      const answerLimitMs = byTier({ gate: look.withinMs, release: ANSWER_LIMIT_MS });
      return readHostNetwork(this.lab, view, { host, clients, answerLimitMs });
    });
    const networks = await Promise.all(reads);
    // Read again, because a host may already have a change that the first view lacks.
    const later = await readView(socket);
    return networks.flatMap((network) => [
      ...(network.tables.size === 0 ? [`${network.host} has no task of ${look.from}`] : []),
      ...networkDifferences(later, network, knownMs),
    ]);
  }

  /** Expects Docker's default firewall: forward policy DROP, applied to bridged traffic too. */
  async expectDefaultFirewalls(): Promise<void> {
    const ask = "iptables -S FORWARD | head -n 1; cat /proc/sys/net/bridge/bridge-nf-call-iptables";
    for (const host of HOSTS) {
      expect(await this.run(host, ["sh", "-c", ask]), host).toBe("-P FORWARD DROP\n1");
    }
  }

  async run(host: Host, command: readonly [string, ...string[]]): Promise<string> {
    const { status, stdout, stderr } = await this.lab.exec(host, command);
    if (status !== 0) throw new Error(`${command[0]} on ${host} ended with ${status}: ${stderr}`);
    return stdout.trim();
  }

  /** The containers of the service that the engines run, with their addresses on `network`. */
  async containersOf(service: string, network: string): Promise<Container[]> {
    const path = filtered("/containers/json", { label: [`${SWARM_LABEL}service.name=${service}`] });
    type Listed = { Id: string; Labels: Record<string, string> };
    const lists = this.lab.hosts.map(({ dockerSocket }) =>
      requestApi<Listed[]>(dockerSocket, { path }),
    );
    const running = (await Promise.all(lists)).flat();
    const { tasks } = await readView(this.lab.host(this.manager).skepSocket);
    return running.map(({ Id: id, Labels }) => {
      const task = tasks.find(({ ID }) => ID === Labels[`${SWARM_LABEL}task.id`]);
      if (task === undefined) throw new Error(`the container ${id} of ${service} has no task`);
      const address = task.addresses.get(network);
      if (address === undefined) throw new Error(`${task.Name} is not on ${network}`);
      return { host: task.host as Host, id, name: task.Name ?? "", address };
    });
  }

  within({ host, id }: Container, script: string): Promise<string> {
    return this.run(host, ["docker", "exec", id, "sh", "-c", script]);
  }

  /** A task without a health check counts as running before it listens. */
  async allListen(service: string, network: string): Promise<void> {
    for (const task of await this.containersOf(service, network))
      await eventuallyPasses(async () => {
        await this.within(task, "nc -w 1 127.0.0.1 80 </dev/null");
      });
  }

  async answersTo(host: Host, requests: Requests): Promise<Answers> {
    return JSON.parse(await this.run(host, requestCommand(requests))) as Answers;
  }

  async answersIn(container: Container, requests: Requests): Promise<Answers> {
    return JSON.parse(await this.runInNetworkOf(container, requestCommand(requests))) as Answers;
  }

  /** In the container's network namespace, with its rules instead of the host's. */
  async runInNetworkOf({ host, id }: Container, command: readonly string[]): Promise<string> {
    const pid = await this.run(host, ["docker", "inspect", "--format", "{{.State.Pid}}", id]);
    return this.run(host, ["nsenter", "--target", pid, "--net", "--", ...command]);
  }

  async vipOf(service: string, network: string): Promise<string> {
    const networkId = await this.#networkId(network);
    const format = "{{range .Endpoint.VirtualIPs}}{{.NetworkID}} {{.Addr}}\n{{end}}";
    const listed = await this.docker(["service", "inspect", "--format", format, service]);
    const [, vip = ""] = new RegExp(`^${networkId} ([0-9.]+)/`, "m").exec(listed) ?? [];
    return vip;
  }

  async #updateSettings(flags: readonly string[]): Promise<void> {
    if (flags.length > 0) await this.skepOn(this.manager).output(["swarm", "update", ...flags]);
  }

  #networkId(network: string): Promise<string> {
    return this.docker(["network", "inspect", "--format", "{{.ID}}", network]);
  }
}
