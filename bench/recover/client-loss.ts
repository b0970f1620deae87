/**
 * Switches off the host of a task to which clients have idle connections: how long after the start
 * of its replacement each has its next answer.
 */
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { GREETER, LastingClient } from "../../test/network/lasting-client.js";
import { EngineCalls } from "../engine-calls.js";
import { HostContainers } from "../host-containers.js";
import type { Progress } from "../report.js";
import { waitUntil } from "../wait-until.js";
import { LIMIT_MS, serviceSpec, untilAllReady } from "./recovering-service.js";

const NETWORK = "clients";
const PORT = 8080;
/** The first has the manager, a client in a task, and the published port; the second a client. */
const KEPT_HOSTS = ["host1", "host2"] as const;

export interface ClientRound {
  readonly virtualIpS: number;
  readonly publishedS: number;
}

export async function loseServers(
  lab: Laboratory,
  count: number,
  progress: Progress,
): Promise<ClientRound[]> {
  const api = new EngineCalls(lab.host("host1").skepSocket);
  try {
    const network = { Name: NETWORK, Driver: "overlay" };
    const { Id: networkId } = await api.call<{ Id: string }>("POST", "/networks/create", network);
    const pid = await startClientTask(lab, api);
    const victims = lab.hosts.slice(KEPT_HOSTS.length).map(({ name }) => name);
    const rounds: ClientRound[] = [];
    for (let round = 0; round < count; round++) {
      const victim = victims[round % victims.length] ?? "";
      const result = await loseServer(lab, api, { run: `server-${round}`, victim, networkId, pid });
      rounds.push(result);
      progress(
        `${victim} switched off: the next answer came ${result.virtualIpS.toFixed(2)} s (virtual IP) ` +
          `and ${result.publishedS.toFixed(2)} s (published port) after the new task's start`,
      );
    }
    return rounds;
  } finally {
    api.close();
  }
}

/** @returns the id of its process on host1 */
async function startClientTask(lab: Laboratory, api: EngineCalls): Promise<number> {
  const containers = await HostContainers.watch(lab.hosts, "client");
  try {
    await api.call("POST", "/services/create", specOf("client", ["node.hostname==host1"]));
    await containers.waitUntil(() => containers.running.length > 0, AbortSignal.timeout(LIMIT_MS));
    const id = containers.running[0]?.id ?? "";
    return Number((await lab.exec("host1", ["docker", "inspect", "-f{{.State.Pid}}", id])).stdout);
  } finally {
    containers.close();
  }
}

async function loseServer(
  lab: Laboratory,
  api: EngineCalls,
  { networkId, pid, run, victim }: { run: string; victim: string; networkId: string; pid: number },
): Promise<ClientRound> {
  await untilAllReady(api);
  const others = lab.hosts.filter(({ name }) => name !== victim);
  const containers = await HostContainers.watch(others, run);
  try {
    const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: PORT }] };
    const pinned = { ...specOf(run, [`node.hostname==${victim}`]), EndpointSpec };
    await api.call("POST", "/services/create", pinned);
    const read = (): Promise<Service> => api.call<Service>("GET", `/services/${run}`);
    const vipOf = async (): Promise<string | undefined> =>
      (await read()).Endpoint.VirtualIPs?.find(({ NetworkID }) => NetworkID === networkId)?.Addr;
    await waitUntil(async () => (await vipOf()) !== undefined, LIMIT_MS);
    const [vip = ""] = (await vipOf())?.split("/") ?? [];
    await using inside = new LastingClient(lab, { host: "host1", pid }, vip, 80);
    await using outside = new LastingClient(
      lab,
      { host: "host2" },
      lab.host("host1").address,
      PORT,
    );
    const untilAnswers = (count: number): Promise<void> =>
      waitUntil(
        () => Promise.resolve([inside, outside].every(({ answers }) => answers.length >= count)),
        LIMIT_MS,
      );
    await untilAnswers(1);
    // A change of only the placement keeps the task.
    const free = {
      ...specOf(
        run,
        KEPT_HOSTS.map((host) => `node.hostname!=${host}`),
      ),
      EndpointSpec,
    };
    await api.call("POST", `/services/${run}/update?version=${(await read()).Version.Index}`, free);

    await lab.off(victim);
    await untilAnswers(2);
    await containers.waitUntil(() => containers.running.length > 0, AbortSignal.timeout(LIMIT_MS));
    const delayS = ({ answers }: LastingClient): number =>
      ((answers[1]?.atMs ?? Number.NaN) - (containers.running[0]?.startedAtMs ?? 0)) / 1000;
    const round = { virtualIpS: delayS(inside), publishedS: delayS(outside) };
    await api.call("DELETE", `/services/${run}`);
    await lab.on(victim);
    return round;
  } finally {
    containers.close();
  }
}

function specOf(run: string, Constraints: string[]): ServiceSpec {
  const { TaskTemplate: task, ...frame } = serviceSpec(run, 1);
  const ContainerSpec = { ...task?.ContainerSpec, Command: GREETER };
  const Networks = [{ Target: NETWORK }];
  return { ...frame, TaskTemplate: { ContainerSpec, Networks, Placement: { Constraints } } };
}
