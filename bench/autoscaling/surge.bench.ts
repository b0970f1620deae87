/**
 * A routed service whose tasks each serve four requests at a time gets ten times its load at once. It scales by
 * its requests in flight, up and down again. The limit is the same service, scaled by hand at that moment.
 *
 * Three routers serve 2 to 12 replicas, whose target is two requests in flight. A request takes 100
 * ms. POST requests arrive at random times over HTTP/2, first 20 per second and then 200, and a
 * client does not wait for one answer before it sends the next request. By hand, `service scale`
 * sets 12 replicas.
 *
 * The published rounds took 12, 9 and 11 s, and the first increase of the replicas came within 2.5
 * s. The third round added two more after 16 s.
 */
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { AutoscalingStatus } from "../../shared/docker-api/autoscaling-status.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { runDuring, type Visit } from "../../test/routes/clients.js";
import { createApp } from "../../test/routes/routed-app.js";
import { type Figure, median, type Progress, type Report } from "../report.js";
import { type Site, withSite } from "../routes.js";
import { waitUntil } from "../wait-until.js";

const ARRIVALS = fileURLToPath(new URL("./arrivals-main.js", import.meta.url));
const ROUTERS = ["host1", "host2", "host3"];
const CLIENT = "host4";
const SERVICE = "surge";
const NAME = "surge.test";
const ROUNDS = 3;
const MIN = 2;
const MAX = 12;
const CALM_PER_SECOND = 20;
const SURGE_PER_SECOND = 10 * CALM_PER_SECOND;
const CALM_MS = 8 * SECOND_MS;
const SURGE_MS = 25 * SECOND_MS;
const NEVER = new AbortController().signal;

/** Each request takes 100 ms. It has no handler for SIGTERM, so a stop would cut off the requests under way. */
const APPLICATION = `
const waiting = [];
let free = 4;
const serveNext = () => {
  if (free === 0 || waiting.length === 0) return;
  const response = waiting.shift();
  free--;
  setTimeout(() => { response.end("ok"); free++; serveNext(); }, 100);
};
http.createServer((request, response) => { request.resume(); waiting.push(response); serveNext(); }).listen(3000);`;

const AUTOSCALED = [
  `--autoscale-min=${MIN}`,
  `--autoscale-max=${MAX}`,
  "--autoscale-requests=2",
  "--autoscale-down-after=10s",
];

interface Round {
  readonly recoveredS: number;
  readonly visits: readonly Visit[];
}

export async function bench(progress: Progress): Promise<Report> {
  const figures = await withSite(progress, async (site) => {
    const automatic: Round[] = [];
    const byHand: Round[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      automatic.push(await surge(site, "autoscaled"));
      byHand.push(await surge(site, "by hand"));
    }
    return figuresOf(automatic, byHand);
  });
  return { bench: "surge", figures };
}

async function surge(site: Site, scaling: "autoscaled" | "by hand"): Promise<Round> {
  const flags = ["--network=app", `--route=${NAME}:3000`, "--stop-signal=SIGKILL"];
  const size = scaling === "autoscaled" ? AUTOSCALED : [`--replicas=${MIN}`];
  await site.skep(...createApp(SERVICE, [...flags, ...size], APPLICATION));
  writeFileSync(site.rootFile, await site.skep("route", "ca"));
  for (const host of ROUTERS) await waitUntil(() => site.answers(NAME, host), MINUTE_MS, 200);
  const addresses = ROUTERS.map((host) => site.lab.host(host).address);
  const program = [process.execPath, ARRIVALS, NAME, site.rootFile, ...addresses] as const;
  let surgeAtMs = 0;
  const visits = (await runDuring(site.lab.commandFor(CLIENT, program), async (send) => {
    send(String(CALM_PER_SECOND));
    await systemClock.sleep(CALM_MS, NEVER);
    surgeAtMs = systemClock.wallMs();
    send(String(SURGE_PER_SECOND));
    if (scaling === "by hand") await site.skep("service", "scale", "--detach", `${SERVICE}=${MAX}`);
    await systemClock.sleep(surgeAtMs + SURGE_MS - systemClock.wallMs(), NEVER);
    send(String(CALM_PER_SECOND));
    if (scaling === "autoscaled") await waitUntil(() => hasShrunk(site), 5 * MINUTE_MS, SECOND_MS);
  })) as Visit[];

  const recoveredS = recoveryS(visits, surgeAtMs);
  const failures = visits.filter(hasFailed).map(({ outcome }) => outcome);
  site.progress(
    `${scaling}: recovered after ${recoveredS} s; failures: ${failures.join() || "none"}`,
  );
  if (scaling === "autoscaled") site.progress(await describeChanges(site, surgeAtMs));
  await site.skep("service", "rm", SERVICE);
  return { recoveredS, visits };
}

/** The calm load is at the target of one task, but its noise may keep one above the minimum. */
async function hasShrunk(site: Site): Promise<boolean> {
  const states = await site.skep("service", "ps", "--format={{.CurrentState}}", SERVICE);
  return (states.match(/^Running/gm) ?? []).length <= MIN + 1;
}

async function describeChanges(site: Site, surgeAtMs: number): Promise<string> {
  const explained = await site.skep(
    "service",
    "explain",
    "--format={{json .Autoscaling}}",
    SERVICE,
  );
  const { Changes } = JSON.parse(explained) as AutoscalingStatus;
  const lines = Changes.map(({ At, From, Reason, To }) => {
    const seconds = ((Date.parse(At) - surgeAtMs) / SECOND_MS).toFixed(1);
    return `  after ${seconds} s from ${From} to ${To}: ${Reason}`;
  });
  return lines.join("\n");
}

/** The end of the last second of the surge whose requests had more than twice the former 95th percentile. */
function recoveryS(visits: readonly Visit[], surgeAtMs: number): number {
  const sentBetween = (fromMs: number, toMs: number): Visit[] =>
    visits.filter(({ atMs }) => atMs >= surgeAtMs + fromMs && atMs < surgeAtMs + toMs);
  // The first requests open their connections.
  const formerMs = percentile95(sentBetween(-CALM_MS + 2 * SECOND_MS, 0));
  for (let endMs = SURGE_MS; endMs > 0; endMs -= SECOND_MS)
    if (percentile95(sentBetween(endMs - SECOND_MS, endMs)) > 2 * formerMs)
      return endMs / SECOND_MS;
  return 0;
}

function percentile95(visits: readonly Visit[]): number {
  const times = visits.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  return times[Math.ceil(0.95 * times.length) - 1] ?? Infinity;
}

function hasFailed({ outcome }: Visit): boolean {
  return outcome !== "200";
}

function figuresOf(automatic: readonly Round[], byHand: readonly Round[]): Figure[] {
  const times = automatic.map(({ recoveredS }) => recoveredS);
  const visits = automatic.flatMap((round) => round.visits);
  const slowestS = visits.reduce((most, { tookMs }) => Math.max(most, tookMs), 0) / SECOND_MS;
  return [
    {
      name: "recovered_s",
      value: Math.max(...times),
      unit: "s",
      target: 15,
      peers: [
        { name: "scaled by hand", value: Math.max(...byHand.map(({ recoveredS }) => recoveredS)) },
      ],
      note: `the worst of ${ROUNDS}; median ${median(times)} s`,
    },
    {
      name: "failed_requests",
      value: visits.filter(hasFailed).length,
      unit: "count",
      target: 0,
      note: `of ${visits.length}, on the way up and down; the slowest took ${slowestS.toFixed(1)} s`,
    },
  ];
}
