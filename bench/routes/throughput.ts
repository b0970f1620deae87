/**
 * Figures of `bench routes`: the requests per second and the CPU time of a router, against a Caddy that is
 * configured by hand. The machine's speed changes within seconds, so both get many short turns.
 *
 * They take 60 turns of a second each, with minimal requests over HTTP/1.1, and each goes first
 * equally often. Clients, routers and tasks share the cores, so single turns vary widely. The
 * published ratio is that of the two medians; the median of the ratios of the pairs was 0.85.
 * `routes-throughput` runs only this part.
 *
 * The router needs 1.3 times the other Caddy's CPU time. In its profile on a busy machine, the log
 * that counts requests takes 10 %, the check for a coming reload 6 %, and the lookup of tasks 1 %.
 * Requests over HTTP/2 skip that check. Without the log and the check, the router needs 0.94 times
 * the other's CPU time.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { DEFAULT_ROUTER_IMAGE, HTTPS_PORT, ROUTER_SERVICE } from "../../shared/model/router.js";
import { type Figure, median, type Progress } from "../report.js";
import { waitUntil } from "../wait-until.js";

interface RoutedSite {
  readonly lab: Laboratory;
  readonly folder: string;
  readonly progress: Progress;
  skep(...words: string[]): Promise<string>;
  run(host: string, program: string, ...words: string[]): Promise<string>;
}

/** A Caddy on `HOST`. */
interface Proxy {
  readonly port: number;
  readonly pid: string;
}

interface Turn {
  readonly requestsPerS: number;
  readonly cpuUsPerRequest: number;
}

interface Round {
  readonly router: Turn;
  readonly byHand: Turn;
}

const HOST = "host1";
const NAME = "fast.test";
const BY_HAND = "by-hand";
const BY_HAND_PORT = 8443;
const PEER = "Caddy configured by hand";
const ROUNDS = 60;
const TURN_S = 1;
const START_LIMIT_MS = 60_000;
/** A tick of `/proc/PID/stat` lasts this long on every Linux that Node supports. */
const TICK_US = 10_000;

/** @param from the host of the clients */
export async function throughput(site: RoutedSite, from: string): Promise<Figure[]> {
  await startByHand(site, await startTasks(site));
  await site.run(from, "sh", "-c", `echo ${site.lab.host(HOST).address} ${NAME} >>/etc/hosts`);
  const router = await findProxy(site, from, ROUTER_SERVICE, HTTPS_PORT);
  const byHand = await findProxy(site, from, BY_HAND, BY_HAND_PORT);
  // The heaps grow in the first turn, which does not count.
  for (const proxy of [router, byHand]) await takeTurn(site, from, proxy);
  const rounds: Round[] = [];
  while (rounds.length < ROUNDS) {
    // Each goes first equally often, so that a drift of the machine's speed favours neither.
    const isRouterFirst = rounds.length % 2 === 0;
    const first = await takeTurn(site, from, isRouterFirst ? router : byHand);
    const second = await takeTurn(site, from, isRouterFirst ? byHand : router);
    const round = isRouterFirst
      ? { router: first, byHand: second }
      : { router: second, byHand: first };
    rounds.push(round);
    site.progress(`requests/s: ${round.router.requestsPerS}, by hand ${round.byHand.requestsPerS}`);
  }
  await site.run(HOST, "docker", "rm", "--force", BY_HAND);
  await site.skep("service", "rm", "fast");
  return figuresOf(rounds);
}

/**
 * The tasks are Caddy too, because a slower server would hide the cost of the router.
 * @returns their addresses and ports, as a Caddyfile lists them
 */
async function startTasks(site: RoutedSite): Promise<string> {
  const respond = [DEFAULT_ROUTER_IMAGE, "caddy", "respond", "--listen=:3000", "hello"];
  const flags = ["--quiet", "--no-resolve-image", "--name=fast", "--network=app", "--replicas=3"];
  await site.skep("service", "create", ...flags, `--route=${NAME}:3000`, ...respond);
  const tasks = (await site.skep("service", "ps", "--quiet", "fast")).trim().split("\n");
  const cluster = `--host=unix://${site.lab.host(HOST).skepSocket}`;
  const format = "--format={{index (index .NetworksAttachments 0).Addresses 0}}";
  const addresses = await site.run(HOST, "docker", cluster, "inspect", format, ...tasks);
  return addresses.replace(/\/\d+\n/g, ":3000 ");
}

async function startByHand(site: RoutedSite, upstreams: string): Promise<void> {
  const caddyfile = join(site.folder, "Caddyfile");
  const options = "{\nadmin off\nauto_https disable_redirects\nskip_install_trust\n}";
  const proxy = `${NAME}:${BY_HAND_PORT} {\ntls internal\nreverse_proxy ${upstreams}\n}`;
  writeFileSync(caddyfile, `${options}\n${proxy}\n`);
  const flags = [
    "--detach",
    `--name=${BY_HAND}`,
    "--network=host",
    `--volume=${caddyfile}:/Caddyfile`,
  ];
  await site.run(HOST, "docker", "run", ...flags, DEFAULT_ROUTER_IMAGE, "caddy", "run");
}

/** Resolves once the proxy answers. @param name a part of its container's name */
async function findProxy(
  site: RoutedSite,
  from: string,
  name: string,
  port: number,
): Promise<Proxy> {
  const curl = [
    "curl",
    "--fail",
    "--insecure",
    "--noproxy",
    "*",
    `https://${NAME}:${port}/`,
  ] as const;
  await waitUntil(async () => (await site.lab.exec(from, curl)).status === 0, START_LIMIT_MS, 200);
  const id = await site.run(HOST, "docker", "ps", "--quiet", `--filter=name=${name}`);
  const pid = await site.run(HOST, "docker", "inspect", "--format={{.State.Pid}}", id.trim());
  return { port, pid: pid.trim() };
}

async function takeTurn(site: RoutedSite, from: string, { pid, port }: Proxy): Promise<Turn> {
  const beforeUs = await cpuTimeUs(site, pid);
  const url = `https://${NAME}:${port}/`;
  const printed = await site.run(from, "wrk", "-t1", "-c32", `-d${TURN_S}s`, url);
  const usedUs = (await cpuTimeUs(site, pid)) - beforeUs;
  if (/Non-2xx|Socket errors/.test(printed)) throw new Error(`wrk said: ${printed}`);
  return {
    requestsPerS: Number(/Requests\/sec:\s*([\d.]+)/.exec(printed)?.[1]),
    cpuUsPerRequest: usedUs / Number(/(\d+) requests in/.exec(printed)?.[1]),
  };
}

/** The fields 14 and 15 of proc(5) have the time in the program and in the kernel. */
async function cpuTimeUs(site: RoutedSite, pid: string): Promise<number> {
  const ticks = await site.run(HOST, "awk", "{ print $14 + $15 }", `/proc/${pid}/stat`);
  return Number(ticks) * TICK_US;
}

function figuresOf(rounds: readonly Round[]): Figure[] {
  const medianOf = (proxy: keyof Round, measure: keyof Turn): number =>
    median(rounds.map((round) => round[proxy][measure]));
  const ratios = rounds
    .map(({ byHand, router }) => router.requestsPerS / byHand.requestsPerS)
    .sort((a, b) => a - b);
  const quartile = (number: number): string =>
    (ratios[Math.floor((ratios.length * number) / 4)] ?? Number.NaN).toFixed(2);
  return [
    {
      name: "router_requests",
      value: medianOf("router", "requestsPerS"),
      unit: "/s",
      peers: [{ name: PEER, value: medianOf("byHand", "requestsPerS"), target: 0.9 }],
    },
    {
      name: "router_ratio",
      value: median(ratios),
      unit: "x",
      note: `the median of ${ROUNDS} pairs of turns; half are from ${quartile(1)} to ${quartile(3)}`,
    },
    {
      name: "router_cpu_per_request",
      value: medianOf("router", "cpuUsPerRequest"),
      unit: "us",
      peers: [{ name: PEER, value: medianOf("byHand", "cpuUsPerRequest") }],
    },
  ];
}
