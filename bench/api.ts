/**
 * REST API of three managers: writes per second beside etcd's puts, and the latency of a list while fifty clients
 * follow their services. Clients and managers share the machine.
 */
import { setMaxListeners } from "node:events";

import { systemClock } from "../shared/ports/system-clock.js";
import { EngineCalls } from "./engine-calls.js";
import { inParallel, numbers } from "./in-parallel.js";
import { startEtcd } from "./raft/etcd.js";
import { runLoad } from "./raft/load.js";
import type { LoadRequest } from "./raft/member-messages.js";
import { median, type Progress, type Report, type Storage } from "./report.js";
import { ThreeManagers } from "./three-managers.js";

const IN_FLIGHT = 64;
/** Of a value in etcd, as in the benchmark of Raft. */
const ENTRY_BYTES = 256;
const WARM_UP_MS = 1_000;
const DURATION_MS = 5_000;
const RUNS = 3;
const SERVICES = 100;
/**
 * Enough that each service is updated once at most, because an update must name the version it was
 * read at.
 */
const UPDATED = 8_000;
/** Each polls its service and its tasks, as `docker service create` does while it waits. */
const DISPLAYS = 50;
const DISPLAY_EVERY_MS = 200;
/** Interval of the measured lists. */
const LIST_EVERY_MS = 50;
const NEVER = new AbortController().signal;

interface Listed {
  readonly ID: string;
  readonly Spec: { readonly Name: string };
  readonly Version: { readonly Index: number };
}

export async function benchApi(progress: Progress, storage: Storage): Promise<Report> {
  const managers = await ThreeManagers.start({}, storage);
  try {
    await using etcd = await startEtcd(progress);
    const leader = new EngineCalls((await managers.leader()).socket);
    const other = managers.daemons.find(({ socket }) => socket !== leader.socketPath);
    const follower = new EngineCalls(other?.socket ?? "");
    const load = { inFlight: IN_FLIGHT, warmUpMs: WARM_UP_MS, durationMs: DURATION_MS };
    const lists = await listUnderDisplays(leader, load);
    progress(`lists: p50 ${lists.p50Ms.toFixed(1)} ms, p99 ${lists.p99Ms.toFixed(1)} ms`);
    const rates: Record<"etcd" | "follower" | "leader", number[]> = {
      leader: [],
      follower: [],
      etcd: [],
    };
    for (let run = 0; run < RUNS; run++) {
      rates.leader.push(await writes(leader, `l${run}`, load));
      rates.follower.push(await writes(follower, `f${run}`, load));
      if (etcd) rates.etcd.push((await etcd.load({ ...load, entryBytes: ENTRY_BYTES })).perSecond);
      const shown = Object.entries(rates).map(([who, all]) => `${who} ${all[run]?.toFixed(0)}`);
      progress(`writes per second: ${shown.join(", ")}`);
    }
    leader.close();
    follower.close();
    const atLeader = median(rates.leader);
    return {
      bench: "api",
      figures: [
        {
          name: "writes_per_s_64",
          value: atLeader,
          unit: "/s",
          peers: etcd ? [{ name: "etcd's puts", value: median(rates.etcd) }] : [],
        },
        {
          name: "writes_per_s_64_follower",
          value: median(rates.follower),
          unit: "/s",
          peers: [{ name: "sent to the leader", value: atLeader, target: 0.85 }],
        },
        { name: "list_p50_ms", value: lists.p50Ms, unit: "ms" },
        { name: "list_p99_ms", value: lists.p99Ms, unit: "ms", target: 50 },
      ],
    };
  } finally {
    await managers.end();
  }
}

type Load = Pick<LoadRequest, "inFlight" | "warmUpMs" | "durationMs">;

/** Alternates between creating a service without replicas and updating an existing one. */
async function writes(api: EngineCalls, run: string, load: Load): Promise<number> {
  const existing = await makeServices(api, `${run}-known`, UPDATED);
  let created = 0;
  const { perSecond } = await runLoad(load, async () => {
    const number = created++;
    const service = number % 2 === 0 ? undefined : existing[(number - 1) / 2];
    if (service === undefined) {
      await api.call("POST", "/services/create", spec(`${run}-${number}`, "a"));
      return;
    }
    const { ID, Spec, Version } = service;
    await api.call("POST", `/services/${ID}/update?version=${Version.Index}`, spec(Spec.Name, "b"));
  });
  await removeServices(api);
  return perSecond;
}

/** Gives each run the same initial state. */
async function removeServices(api: EngineCalls): Promise<void> {
  const services = await api.call<Listed[]>("GET", "/services");
  await inParallel(services, IN_FLIGHT, ({ ID }) => api.call("DELETE", `/services/${ID}`));
}

async function makeServices(api: EngineCalls, name: string, count: number): Promise<Listed[]> {
  await inParallel(numbers(count), IN_FLIGHT, (number) =>
    api.call("POST", "/services/create", spec(`${name}-${number}`, "a")),
  );
  const filters = encodeURIComponent(JSON.stringify({ name: [`${name}-`] }));
  return await api.call<Listed[]>("GET", `/services?filters=${filters}`);
}

async function listUnderDisplays(
  api: EngineCalls,
  { warmUpMs, durationMs }: Load,
): Promise<{ readonly p50Ms: number; readonly p99Ms: number }> {
  const services = await makeServices(api, "list", SERVICES);
  const end = new AbortController();
  setMaxListeners(DISPLAYS + 1, NEVER);
  const displays = services.slice(0, DISPLAYS).map(({ ID }) => follow(api, ID, end.signal));
  try {
    return await measureLists(api, warmUpMs + durationMs);
  } finally {
    end.abort();
    await Promise.all(displays);
  }
}

async function measureLists(
  api: EngineCalls,
  durationMs: number,
): Promise<{ readonly p50Ms: number; readonly p99Ms: number }> {
  const tookMs: number[] = [];
  const endMs = performance.now() + durationMs;
  while (performance.now() < endMs) {
    const startMs = performance.now();
    await api.call("GET", `/services?${LISTED}`);
    tookMs.push(performance.now() - startMs);
    await systemClock.sleep(LIST_EVERY_MS, NEVER);
  }
  tookMs.sort((a, b) => a - b);
  const at = (share: number): number => tookMs[Math.floor(tookMs.length * share)] ?? Number.NaN;
  return { p50Ms: at(0.5), p99Ms: at(0.99) };
}

const LISTED = new URLSearchParams({ filters: JSON.stringify({ name: ["list-"] }) }).toString();

async function follow(api: EngineCalls, id: string, signal: AbortSignal): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ service: { [id]: true } }));
  while (!signal.aborted) {
    await api.call("GET", `/services/${id}`);
    await api.call("GET", `/tasks?filters=${filters}`);
    await systemClock.sleep(DISPLAY_EVERY_MS, NEVER);
  }
}

function spec(Name: string, edition: string): object {
  return {
    Name,
    Labels: { edition },
    TaskTemplate: { ContainerSpec: { Image: "none", Command: ["true"] } },
    Mode: { Replicated: { Replicas: 0 } },
  };
}
