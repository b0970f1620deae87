/**
 * Probes from inside a task's network namespace, for `skep network trace`: the load-balancing rules
 * of a virtual address, and TCP connections.
 */
import { execFile } from "node:child_process";
import { isIP } from "node:net";
import { promisify } from "node:util";

import {
  PROBED_ADDRESSES_MAX,
  type ProbedConnection,
  type ProbeResponse,
} from "../../shared/docker-api/container-routes.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../shared/errors/cluster-error.js";
import { parsePort } from "./port-connection.js";

const run = promisify(execFile);

/** A connection without an answer in this time counts as lost. */
const PROBE_TIMEOUT_MS = 3_000;
/** This limit includes the start of Node.js on a busy host. */
const PROGRAM_TIMEOUT_MS = 30_000;

/** Run by Node.js inside the namespace. A refusal proves that packets get through, too. */
const CONNECT = `
const [port, limit, ...hosts] = process.argv.slice(1);
const probe = (host) => new Promise((resolve) => {
  const started = performance.now();
  const socket = require("node:net").connect(Number(port), host);
  const end = (Outcome) =>
    resolve({ Outcome, Ms: Math.round(performance.now() - started), From: socket.localAddress ?? "" });
  socket.on("connect", () => end("connected")).on("error", ({ code }) => end(code));
  setTimeout(() => end("timeout"), Number(limit));
});
Promise.all(hosts.map(probe)).then((all) => process.stdout.write(JSON.stringify(all), () => process.exit(0)));
`;

/**
 * @param pid of a process in the namespace; 0 if the container does not run
 * @param query of the request
 * @throws InvalidArgumentError, FailedPreconditionError
 */
export async function probeNamespace(pid: number, query: string): Promise<ProbeResponse> {
  const parameters = new URLSearchParams(query);
  const addresses = (parameters.get("addresses") ?? "")
    .split(",")
    .filter((address) => address !== "");
  const vip = parameters.get("vip");
  const port = parsePort(query)?.port;
  const isValid = [...addresses, vip ?? "::"].every((address) => isIP(address) !== 0);
  if (port === undefined || !isValid || addresses.length > PROBED_ADDRESSES_MAX)
    throw new InvalidArgumentError(`expected a port and up to ${PROBED_ADDRESSES_MAX} addresses`);
  if (pid === 0) throw new FailedPreconditionError("the container does not run");
  const limits = [String(port), String(PROBE_TIMEOUT_MS)];
  const [probed, backends] = await Promise.all([
    runInside(pid, [process.execPath, "-e", CONNECT, ...limits, ...addresses]),
    vip === null ? undefined : backendsOf(pid, vip),
  ]);
  return {
    ...(backends && { Backends: backends }),
    Connections: JSON.parse(probed) as ProbedConnection[],
  };
}

async function backendsOf(pid: number, vip: string): Promise<readonly string[] | undefined> {
  const list = ["nft", "-j", "list", "table", vip.includes(":") ? "ip6" : "ip", "skep_vip"];
  const text = await runInside(pid, list).catch(() => undefined); // there is no such table
  return text === undefined ? undefined : backendsIn(JSON.parse(text), vip);
}

async function runInside(pid: number, command: readonly string[]): Promise<string> {
  const args = ["--target", String(pid), "--net", "--", ...command];
  const env = { PATH: `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin` };
  try {
    return (await run("nsenter", args, { env, maxBuffer: Infinity, timeout: PROGRAM_TIMEOUT_MS }))
      .stdout;
  } catch (cause) {
    const { message, stderr = "" } = cause as Error & { readonly stderr?: string };
    const reason = stderr.trim() || message.split("\n", 1).join();
    throw new FailedPreconditionError(`cannot enter the container's network: ${reason}`, { cause });
  }
}

interface Listing {
  readonly nftables?: readonly {
    readonly map?: { readonly elem?: readonly unknown[] };
    readonly set?: { readonly elem?: readonly unknown[] };
  }[];
}

/**
 * Parses `nft -j list table`: the backends of the address; empty if connections are rejected;
 * undefined without a rule for it.
 */
export function backendsIn(listing: unknown, vip: string): readonly string[] | undefined {
  const { nftables = [] } = listing as Listing;
  const elements = nftables.flatMap(({ map }) => map?.elem ?? []) as [unknown, unknown][];
  const backends = elements
    .filter(([key]) => addressOfKey(key) === vip)
    .map(([, value]) => value)
    .filter((value) => typeof value === "string");
  const isRefused = nftables.some(({ set }) => set?.elem?.includes(vip) === true);
  return isRefused || backends.length > 0 ? backends : undefined;
}

/** Returns the address of a key such as `10.0.0.9 . 0`, and undefined for a key with one part. */
function addressOfKey(key: unknown): unknown {
  // Strings have a `concat` method too, so the type is checked first.
  if (typeof key === "string") return undefined;
  return (key as { concat?: unknown[] }).concat?.[0];
}
