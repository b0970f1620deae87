/**
 * What three managers use while nothing happens, with a routed service of three replicas. Then `skepd` is
 * stopped, and three managers of Docker Swarm run the same service with a published port.
 *
 * The figures average one minute, without Caddy's own CPU time. Skep exchanges Raft heartbeats ten
 * times a second, and Docker Swarm once. Reading them through gRPC takes 38 %, timers 20 %, and the
 * kernel 19 %. Heartbeats could have their own transport.
 *
 * Measured once: idle managers need a sixth less CPU time with `--heartbeat-tick 4`, and a third
 * less if they also ping each other a tenth as often. Neither is the default: the first lets a
 * shorter pause cause an election, and the second finds a dead connection later.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Laboratory } from "../deploy/lab/laboratory.js";
import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import { ROUTE_LABEL } from "../shared/model/route.js";
import { importRouterImage } from "../test/routes/router-image.js";
import type { Usage } from "./cost/host-usage.js";
import { EngineCalls } from "./engine-calls.js";
import { HostContainers } from "./host-containers.js";
import { processorPercent } from "./idle/usage.js";
import { LIMIT_MS, serviceSpec } from "./recover/recovering-service.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { SwarmMode } from "./update/swarm-mode.js";

const MANAGERS = 3;
const SETTLE_MS = 30_000;
const MEASURED_S = 60;

/** The first host leads both clusters. */
type Measured = readonly [leader: Usage, ...followers: Usage[]];

export async function benchIdleManagers(progress: Progress): Promise<Report> {
  const dir = join(tmpdir(), `skep-idle-${process.pid}`);
  await using lab = await Laboratory.up({
    dir,
    hosts: MANAGERS,
    managers: MANAGERS,
    log: progress,
  });
  for (const { dockerSocket } of lab.hosts) await importRouterImage(dockerSocket);
  const api = new EngineCalls(lab.host("host1").skepSocket);
  const Labels = { [ROUTE_LABEL]: "idle.test:80" };
  const own = await measure(lab, "own", (spec) =>
    api.call("POST", "/services/create", { ...spec, Labels }),
  );
  await api.call("DELETE", "/services/own");
  api.close();
  await sleep(SETTLE_MS / 6); // for the tasks and the routers to stop
  for (const { name } of lab.hosts) await lab.stop(name, "skepd");
  progress("measuring Docker Swarm");
  await using swarm = await SwarmMode.form(lab.hosts, MANAGERS);
  const EndpointSpec = { Ports: [{ TargetPort: 80 }] };
  const peer = await measure(lab, "peer", (spec) => swarm.create({ ...spec, EndpointSpec }));
  const figures = [
    ...figuresOf("leader", own.slice(0, 1), peer.slice(0, 1)),
    ...figuresOf("follower", own.slice(1), peer.slice(1)),
  ];
  return { bench: "idle-managers", figures };
}

async function measure(
  lab: Laboratory,
  run: string,
  create: (spec: ServiceSpec) => Promise<unknown>,
): Promise<Measured> {
  const containers = await HostContainers.watch(lab.hosts, run);
  try {
    const spec = serviceSpec(run, MANAGERS);
    const ContainerSpec = { ...spec.TaskTemplate?.ContainerSpec, Command: ["httpd", "-f"] };
    await create({ ...spec, TaskTemplate: { ContainerSpec } });
    await containers.waitUntil(
      () => containers.running.length === MANAGERS,
      AbortSignal.timeout(LIMIT_MS),
    );
  } finally {
    containers.close();
  }
  await sleep(SETTLE_MS);
  const percentOf = (host: string): Promise<Usage> => processorPercent(lab, host, MEASURED_S);
  return await Promise.all([percentOf("host1"), percentOf("host2"), percentOf("host3")]);
}

/** Swarm mode is a part of the engine, so it has no figures apart from the engine's. */
function figuresOf(role: string, own: readonly Usage[], peer: readonly Usage[]): Figure[] {
  const skep = ({ programs, skepd }: Usage): number => skepd + programs;
  const all = (usage: Usage): number => skep(usage) + usage.engine;
  const peers = [{ name: "Docker Swarm", value: median(peer.map(all)) }];
  return [
    { name: `${role}_cpu`, value: median(own.map(skep)), unit: "%" },
    { name: `${role}_cpu_with_engine`, value: median(own.map(all)), unit: "%", peers },
  ];
}
