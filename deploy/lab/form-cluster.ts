/** Joins the hosts into one cluster through the API that `swarm init` and `swarm join` use. */
import { Client } from "../../cli/daemon/client.js";
import type { SwarmInitRequest, SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { TRUST } from "../../shared/model/settings/table/trust.js";
import { CLUSTER_PORT } from "../../shared/rpc/host-port.js";
import { LabError } from "./lab-error.js";
import type { LabHost } from "./layout.js";
import { pollUntil, type WaitOptions } from "./poll-until.js";

/** The settings of a cluster that treats the laboratory's switch like the internet. */
export const UNTRUSTED: SwarmInitRequest = {
  Spec: { Labels: { [TRUST.labels.untrusted]: "192.168.77.0/24" } },
};

export function apiOf({ skepSocket }: LabHost, signal: AbortSignal): Client {
  const endpoint = {
    address: `unix://${skepSocket}`,
    target: { kind: "unix", socketPath: skepSocket },
  } as const;
  return new Client({ endpoint, apiVersion: "", signal });
}

/**
 * Resolves once all nodes are ready. The first host runs `init`, the next ones up to `managers`
 * join as managers, the rest as workers.
 * @throws LabError with skepd's message, if a host could not join.
 */
export async function formCluster(
  hosts: readonly LabHost[],
  managers: number,
  wait: WaitOptions,
  settings: SwarmInitRequest = {},
): Promise<void> {
  const [first, ...others] = hosts;
  if (first === undefined) return;
  const api = apiOf(first, wait.signal);
  await withContext(`${first.name} could not create a cluster`, () =>
    api.request("POST /swarm/init", { body: { ...settings, ...addressesOf(first) } }),
  );
  const { JoinTokens } = await api.request("GET /swarm");
  const join = (host: LabHost, role: "manager" | "worker"): Promise<void> => {
    const body: SwarmJoinRequest = {
      ...addressesOf(host),
      RemoteAddrs: [`${first.address}:${CLUSTER_PORT}`],
      JoinToken: role === "manager" ? JoinTokens.Manager : JoinTokens.Worker,
    };
    return withContext(`${host.name} could not join as a ${role}`, () =>
      apiOf(host, wait.signal).request("POST /swarm/join", { body }),
    );
  };
  // Managers join sequentially, because each join is a Raft configuration change.
  for (const host of others.slice(0, managers - 1)) await join(host, "manager");
  await Promise.all(others.slice(managers - 1).map((host) => join(host, "worker")));
  await pollUntil(`all ${hosts.length} nodes to be ready`, wait, async () => {
    const nodes = await api.request("GET /nodes");
    const ready = nodes.filter(({ Status }) => Status.State === "ready");
    return ready.length === hosts.length ? "ready" : undefined;
  });
}

function addressesOf({ address }: LabHost): { ListenAddr: string; AdvertiseAddr: string } {
  return { ListenAddr: `0.0.0.0:${CLUSTER_PORT}`, AdvertiseAddr: address };
}

async function withContext(context: string, act: () => Promise<unknown>): Promise<void> {
  try {
    await act();
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw cause;
    throw new LabError(`${context}: ${cause.message}`, { cause });
  }
}
