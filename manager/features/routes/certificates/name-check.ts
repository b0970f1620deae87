/**
 * Tests a name as an ACME server would, so that no order is spent on a name that does not lead to
 * the routers. Users choose the names, so nothing of an answer is shown but its status.
 */
import { randomBytes } from "node:crypto";
import { lookup } from "node:dns/promises";
import { setMaxListeners } from "node:events";
import { BlockList, isIPv4, isIPv6 } from "node:net";

import { Limiter } from "../../../../shared/async/limiter.js";
import { abortable, childController } from "../../../../shared/async/signals.js";
import { CHALLENGE_PATH, HTTP_PORT, HTTPS_PORT } from "../../../../shared/model/router.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { type Answer, judgeAnswers, type Verdict } from "./core/check-verdict.js";
import { fetchChallenge, type Fetched } from "./fetch-challenge.js";

export interface NameCheckOptions {
  readonly clock: Clock;
  /** Tests set these. The defaults are the ports 80 and 443, and the system's resolver. */
  readonly httpPort?: number;
  readonly httpsPort?: number;
  readonly resolve?: (host: string) => Promise<readonly string[]>;
}

interface Check extends Required<NameCheckOptions> {
  readonly expected: string;
  readonly signal: AbortSignal;
}

/** Let's Encrypt follows as many (https://letsencrypt.org/docs/challenge-types/). */
const REDIRECTS_MAX = 10;
const ADDRESSES_MAX = 32;

/** Clouds serve the credentials of a host on these addresses. */
const FORBIDDEN = new BlockList();
FORBIDDEN.addSubnet("169.254.0.0", 16);
FORBIDDEN.addSubnet("fe80::", 10, "ipv6");
FORBIDDEN.addSubnet("fd00:ec2::", 32, "ipv6");

/**
 * A redirect chooses the path too, so it must not lead to what only the leader's host can reach.
 */
const LOOPBACK = new BlockList();
LOOPBACK.addSubnet("127.0.0.0", 8);
LOOPBACK.addSubnet("0.0.0.0", 8);
LOOPBACK.addSubnet("::", 127, "ipv6");

/** Node runs two lookups at once. Slow names must leave one for the addresses of other managers. */
const lookups = new Limiter(1);

export function isForbidden(address: string): boolean {
  return FORBIDDEN.check(address, isIPv6(address) ? "ipv6" : "ipv4");
}

export function entersLoopback(from: string, to: string): boolean {
  const isLoopback = (address: string): boolean =>
    LOOPBACK.check(address, isIPv6(address) ? "ipv6" : "ipv4");
  return isLoopback(to) && !isLoopback(from);
}

/** @throws the signal's reason */
export async function checkName(
  host: string,
  suffix: string,
  options: NameCheckOptions,
  signal: AbortSignal,
): Promise<Verdict> {
  const {
    clock,
    httpPort = HTTP_PORT,
    httpsPort = HTTPS_PORT,
    resolve = resolveBySystem,
  } = options;
  using requests = childController(signal);
  setMaxListeners(2 * ADDRESSES_MAX, requests.signal);
  const token = randomBytes(32).toString("base64url");
  const expected = `${token}.${suffix}`;
  const check = { clock, httpPort, httpsPort, resolve, expected, signal: requests.signal };
  const addresses = await addressesOf(host, check);
  if (typeof addresses === "string")
    return { problem: `${host} cannot be resolved (${addresses})` };
  const url = `http://${host}${CHALLENGE_PATH}${token}`;
  if (!URL.canParse(url)) return { problem: `${host} is not a valid host name`, isFinal: true };
  const answers = await Promise.all(
    addresses.map((address) => follow(new URL(url), address, check)),
  );
  signal.throwIfAborted();
  return judgeAnswers(host, httpPort, answers);
}

/** @returns the code of the error if the resolver fails */
async function addressesOf(host: string, { resolve, signal }: Check): Promise<string[] | string> {
  try {
    const addresses = await abortable(
      lookups.run(() => resolve(host), signal),
      signal,
    );
    return [...new Set(addresses)].sort().slice(0, ADDRESSES_MAX);
  } catch (cause) {
    signal.throwIfAborted();
    const { code = "no code" } = cause as NodeJS.ErrnoException;
    return code === "ENOTFOUND" ? [] : code;
  }
}

async function resolveBySystem(host: string): Promise<string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

/**
 * A redirect to the same name stays with the address, so that each address is tested to the end.
 */
async function follow(first: URL, address: string, check: Check): Promise<Answer> {
  const wrong = (detail: string): Answer => ({ address, kind: "wrong", detail });
  let fetched = await ask(first, address, check);
  for (let redirects = 0; fetched.kind === "redirect"; redirects++) {
    if (redirects === REDIRECTS_MAX) return wrong(`more than ${REDIRECTS_MAX} redirects`);
    const { url } = fetched;
    const refusal = refusalOf(url, check);
    if (refusal !== undefined) return wrong(`a redirect to ${refusal}`);
    fetched = await (url.hostname === first.hostname
      ? ask(url, address, check)
      : askOtherName(url, address, check));
    if (fetched.kind === "dead" || fetched.kind === "wrong")
      return wrong(`after a redirect to port ${portOf(url, check)}: ${fetched.detail}`);
  }
  return { address, ...fetched };
}

/**
 * Describes a redirect's target that Let's Encrypt would not follow. Returns undefined for other
 * targets.
 */
function refusalOf(url: URL, check: Check): string | undefined {
  if (!["http:", "https:"].includes(url.protocol)) return "neither HTTP nor HTTPS";
  if (![check.httpPort, check.httpsPort].includes(portOf(url, check)))
    return `a port other than ${HTTP_PORT} and ${HTTPS_PORT}`;
  return isIPv4(url.hostname) || url.hostname.startsWith("[") ? "an IP address" : undefined;
}

function portOf({ port, protocol }: URL, { httpPort, httpsPort }: Check): number {
  if (port !== "") return Number(port);
  return protocol === "https:" ? httpsPort : httpPort;
}

/** Tries one address of each family, as Let's Encrypt does. */
async function askOtherName(url: URL, from: string, check: Check): Promise<Fetched> {
  const addresses = await addressesOf(url.hostname, check);
  let fetched: Fetched = { kind: "dead", detail: "its name cannot be resolved" };
  if (typeof addresses === "string") return fetched;
  if (addresses.some((to) => entersLoopback(from, to)))
    return { kind: "wrong", detail: "loopback, not contacted" };
  for (const address of [addresses.find(isIPv6), addresses.find(isIPv4)])
    if (address !== undefined && fetched.kind === "dead") fetched = await ask(url, address, check);
  return fetched;
}

async function ask(url: URL, address: string, check: Check): Promise<Fetched> {
  if (isForbidden(address)) return { kind: "wrong", detail: "link-local, not contacted" };
  const { clock, expected, signal } = check;
  return await fetchChallenge({ url, address, port: portOf(url, check), expected }, clock, signal);
}
