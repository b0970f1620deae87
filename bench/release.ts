/**
 * What a bad release costs: five are deployed to three managers, under steady requests from several addresses.
 * Three must fail no request. The cluster must undo the other two after their client has been killed.
 *
 * The Compose file has no checks, and four addresses send 120 requests per second.
 * `failed_requests` covers a crash at the start, an answer of 500 to every request, and a missing
 * image. `undone_s` is the longer time for an answer of 500 on one path and for a worker that
 * crashes after 8 s. It begins when the first bad container starts, at which moment the client is
 * killed, and ends when only good containers run. All visitors use that path, and `outage_s` lasts
 * from their first to their last failed request.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { MINUTE_MS, SECOND_MS } from "../shared/core/time.js";
import { assert } from "../shared/errors/assert.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { type Clients, type ClientsResult, withClients } from "../test/routes/clients.js";
import { HostContainers } from "./host-containers.js";
import { Workstation } from "./redeploy/workstation.js";
import {
  BROKEN_AT_ONCE,
  BROKEN_LATER,
  MOST_REQUESTS_FAIL,
  SITE,
  STACK,
  VISITED_PATH,
  writeShop,
} from "./release/shop.js";
import type { Figure, Progress, Report } from "./report.js";
import { failedRequests } from "./routes.js";
import { waitUntil } from "./wait-until.js";

/** The errors of a single client never undo a release. */
const CLIENT_ADDRESSES = ["192.168.77.61", "192.168.77.62", "192.168.77.63", "192.168.77.64"];
/** The good release has visitors for this long before each bad release. */
const GOOD_TRAFFIC_MS = 15 * SECOND_MS;
const LIMIT_MS = 5 * MINUTE_MS;
const NEVER = new AbortController().signal;

interface Site {
  readonly station: Workstation;
  /** The directory of the project. */
  readonly folder: string;
  readonly clients: Clients;
  readonly progress: Progress;
}

export async function benchRelease(progress: Progress): Promise<Report> {
  const root = mkdtempSync(join(tmpdir(), "skep-release-"));
  try {
    await using lab = await Laboratory.up({ dir: join(root, "lab"), hosts: 4, log: progress });
    using station = await Workstation.prepare(lab, root);
    const folder = join(root, STACK);
    await station.buildBase(0);
    writeShop(folder, {});
    await station.deploy({ folder }, "engine");
    const site = { station, folder, progress, clients: await prepareClients(lab, station, root) };
    return { bench: "release", figures: [await brokenAtOnce(site), ...(await brokenLater(site))] };
  } finally {
    rmSync(root, { recursive: true });
  }
}

async function prepareClients(
  lab: Laboratory,
  station: Workstation,
  root: string,
): Promise<Clients> {
  const from = station.ownHost.name;
  for (const address of CLIENT_ADDRESSES)
    await runProgram(
      lab.commandFor(from, ["ip", "address", "add", `${address}/32`, "dev", "eth0"]),
    );
  const rootFile = join(root, "root.pem");
  writeFileSync(rootFile, await station.skep("route", "ca"));
  const routers = station.clusterHosts.map(({ name }) => name);
  return {
    lab,
    from,
    routers,
    rootFile,
    name: SITE,
    path: VISITED_PATH,
    sources: CLIENT_ADDRESSES,
  };
}

async function brokenAtOnce(site: Site): Promise<Figure> {
  const results: ClientsResult[] = [];
  for (const [name, faults] of Object.entries(BROKEN_AT_ONCE)) {
    writeShop(site.folder, faults);
    const result = await underRequests(site, name, async () => {
      const { status, stderr } = await site.station.tryDeploy(
        site,
        "engine",
        AbortSignal.timeout(LIMIT_MS),
      );
      site.progress(stderr.trimEnd());
      assert(status !== 0 && stderr.includes("web"), `the deployment of ${name} fails`);
    });
    results.push(result);
  }
  return failedRequests("failed_requests", results);
}

async function brokenLater(site: Site): Promise<Figure[]> {
  const seconds = new Map<string, number>();
  const results = new Map<string, ClientsResult>();
  for (const [name, faults] of Object.entries(BROKEN_LATER)) {
    writeShop(site.folder, faults);
    const result = await underRequests(site, name, async () => {
      seconds.set(name, await secondsUntilUndone(site));
    });
    results.set(name, result);
  }
  const note = [...seconds].map(([name, value]) => `${name}: ${value.toFixed(1)} s`).join("; ");
  return [
    { name: "undone_s", value: Math.max(...seconds.values()), unit: "s", target: 60, note },
    outage(results.get(MOST_REQUESTS_FAIL)),
  ];
}

/** From the first to the last failed request, as the clients saw them. */
function outage(result: ClientsResult | undefined): Figure {
  const timesMs = result?.failures.map(({ atMs }) => atMs) ?? [];
  assert(timesMs.length > 0, `requests fail during the release with ${MOST_REQUESTS_FAIL}`);
  const value = (Math.max(...timesMs) - Math.min(...timesMs)) / SECOND_MS;
  const note = `${MOST_REQUESTS_FAIL}: ${timesMs.length} failed requests`;
  return { name: "outage_s", value, unit: "s", target: 15, note };
}

/** From the start of the first bad container, when the client is killed, until only good containers run. */
async function secondsUntilUndone(site: Site): Promise<number> {
  const { station } = site;
  const images = (): Promise<string> =>
    station.skep(
      "service",
      "inspect",
      "--format={{.Spec.TaskTemplate.ContainerSpec.Image}}",
      `${STACK}_web`,
      `${STACK}_worker`,
    );
  const goodImages = await images();
  const containers = await HostContainers.watch(station.clusterHosts, STACK);
  const starts = (): number[] => containers.running.map(({ startedAtMs }) => startedAtMs);
  const client = new AbortController();
  try {
    await Promise.race([
      containers.waitUntil(() => starts().length > 0, AbortSignal.timeout(LIMIT_MS)),
      station.deploy(site, "engine", client.signal),
    ]);
    client.abort();
    const badSinceMs = Math.min(...starts());
    const isUndone = async (): Promise<boolean> => {
      if ((await images()) !== goodImages) return false;
      const outcomes = await station.skep("history", "-p", STACK, "--format={{.Outcome}}");
      return outcomes.startsWith("succeeded");
    };
    await waitUntil(isUndone, LIMIT_MS, 5 * SECOND_MS);
    return (Math.max(...starts(), containers.lastEndAtMs) - badSinceMs) / SECOND_MS;
  } finally {
    client.abort();
    containers.close();
  }
}

async function underRequests(
  { clients, progress }: Site,
  name: string,
  release: () => Promise<void>,
): Promise<ClientsResult> {
  const result = await withClients(clients, async () => {
    await systemClock.sleep(GOOD_TRAFFIC_MS, NEVER);
    await release();
  });
  const kinds = [...new Set(result.failures.map(({ what }) => what))].join("; ");
  progress(`${name}: ${result.failures.length} of ${result.sent} requests failed ${kinds}`);
  return result;
}
