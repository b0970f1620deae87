/** The current state of a laboratory, read from the kernel, the engines and the daemons. */
import type { Node } from "../../shared/docker-api/node-spec.js";
import { callEngine } from "../provision/engine-api.mjs";
import type { DaemonName } from "./daemons.js";
import type { Laboratory } from "./laboratory.js";
import type { LabHost } from "./layout.js";
import type { LinkState } from "./network.js";

/** A live daemon responds in milliseconds; this limits the wait for a hanging one. */
const CALL_TIMEOUT_MS = 3_000;

export interface DaemonStatus {
  /** Pid on this machine. */
  readonly pid: number;
  /** The version is undefined if the daemon is running but does not respond. */
  readonly version: string | undefined;
}

export interface HostStatus {
  readonly name: string;
  readonly address: string;
  readonly link: LinkState;
  /** Hosts to which traffic is blocked, although both links are up. */
  readonly cutOffFrom: readonly string[];
  readonly runs: "yes" | "paused" | "no";
  /** The status of a daemon is undefined if it is not running. */
  readonly dockerd: DaemonStatus | undefined;
  readonly skepd: DaemonStatus | undefined;
  /**
   * State and role according to a manager, such as "ready, worker"; without a manager, what the
   * host's own skepd reports.
   */
  readonly node: string | undefined;
  /** Number of running containers; undefined: the engine does not respond. */
  readonly containers: number | undefined;
}

/** Local swarm states, shown when no manager responds. */
const LOCAL_STATE_TEXTS: Readonly<Record<string, string>> = {
  inactive: "in no cluster",
  active: "in a cluster",
};

interface SwarmInfo {
  readonly NodeID?: string;
  readonly LocalNodeState?: string;
  readonly ControlAvailable?: boolean;
}

export async function inspectLab(lab: Laboratory): Promise<HostStatus[]> {
  const links = await lab.linkStates();
  const blocked = await lab.partitions();
  const swarms = new Map(
    await Promise.all(
      lab.hosts.map(async (host) => [host.name, await swarmOf(lab, host)] as const),
    ),
  );
  const manager = lab.hosts.find(({ name }) => swarms.get(name)?.ControlAvailable === true);
  const nodes = manager === undefined ? [] : await nodesOf(manager);
  return Promise.all(
    lab.hosts.map(async (host) => {
      const { name, address } = host;
      return {
        name,
        address,
        link: links.get(name) ?? "off",
        cutOffFrom: blocked.get(name) ?? [],
        runs: runs(lab, name),
        dockerd: await daemonOf(lab, host, "dockerd"),
        skepd: await daemonOf(lab, host, "skepd"),
        node: describeNode(host, swarms.get(name), nodes),
        containers: await containersOf(lab, host),
      };
    }),
  );
}

function describeNode(
  { name }: LabHost,
  swarm: SwarmInfo | undefined,
  nodes: readonly Node[],
): string | undefined {
  const byId = nodes.find(({ ID }) => ID === swarm?.NodeID);
  // Without a response from the host, nodes are matched by hostname. A host that rejoined has left
  // old nodes with the same name.
  const byName = nodes.filter(({ Description }) => Description.Hostname === name);
  const likely = byName.find(({ Status }) => Status.State === "ready") ?? byName.at(-1);
  const node = byId ?? (swarm === undefined ? likely : undefined);
  if (node === undefined)
    return LOCAL_STATE_TEXTS[swarm?.LocalNodeState ?? ""] ?? swarm?.LocalNodeState;
  const role = node.ManagerStatus?.Leader === true ? "leader" : (node.Spec.Role ?? "worker");
  return `${node.Status.State ?? "unknown"}, ${role}`;
}

async function swarmOf(lab: Laboratory, host: LabHost): Promise<SwarmInfo | undefined> {
  if (!canAnswer(lab, host, "skepd")) return undefined;
  const info = await getJson(host.skepSocket, "/info");
  return (info as { readonly Swarm?: SwarmInfo } | undefined)?.Swarm;
}

async function nodesOf(manager: LabHost): Promise<readonly Node[]> {
  return ((await getJson(manager.skepSocket, "/nodes")) ?? []) as readonly Node[];
}

async function daemonOf(
  lab: Laboratory,
  host: LabHost,
  name: DaemonName,
): Promise<DaemonStatus | undefined> {
  const pid = pidOf(lab, host, name);
  if (pid === undefined) return undefined;
  const socket = name === "dockerd" ? host.dockerSocket : host.skepSocket;
  const answer = lab.isPaused(host.name) ? undefined : await getJson(socket, "/version");
  return { pid, version: (answer as { readonly Version?: string } | undefined)?.Version };
}

async function containersOf(lab: Laboratory, host: LabHost): Promise<number | undefined> {
  if (!canAnswer(lab, host, "dockerd")) return undefined;
  const running = await getJson(host.dockerSocket, "/containers/json");
  return Array.isArray(running) ? running.length : undefined;
}

/** A paused daemon accepts connections but never responds. */
function canAnswer(lab: Laboratory, host: LabHost, daemon: DaemonName): boolean {
  return runs(lab, host.name) === "yes" && pidOf(lab, host, daemon) !== undefined;
}

function pidOf(lab: Laboratory, { name }: LabHost, daemon: DaemonName): number | undefined {
  return lab.isOn(name) ? lab.daemonsOf(name).pidOf(daemon) : undefined;
}

function runs(lab: Laboratory, host: string): HostStatus["runs"] {
  if (!lab.isOn(host)) return "no";
  return lab.isPaused(host) ? "paused" : "yes";
}

async function getJson(socket: string, path: string): Promise<unknown> {
  try {
    const call = { method: "GET", path, timeoutMs: CALL_TIMEOUT_MS };
    const { status, text } = await callEngine(socket, call);
    return status === 200 ? JSON.parse(text) : undefined;
  } catch {
    return undefined; // exited or hanging
  }
}
