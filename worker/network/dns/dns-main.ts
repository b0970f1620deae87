/**
 * The process of the DNS server and the IPv6 proxy. It outlives `skepd` and the engine, serves the
 * last state written to its state file, and exits when that file is deleted.
 *
 * Usage: `dns-main STATE-FILE [PREDECESSOR]`. The file's folder is watched; the file is replaced
 * atomically. The predecessor, a `ProcessIdentity` as JSON, gets `HAND_OVER` once this process
 * answers DNS queries everywhere.
 */
import { readFileSync, statSync, watch } from "node:fs";
import { dirname, join } from "node:path";

import { systemClock } from "../../../shared/ports/system-clock.js";
import { type ProcessIdentity, signalGroup } from "../../processes/process-identity.js";
import { PROXY_TARGET } from "../ipv6/core/proxied-ports.js";
import { Ipv6Proxy, proxyLimits } from "../ipv6/ipv6-proxy.js";
import { type DnsState, GATEWAY_PORT, parseDnsState, PROCESS_FILE } from "./core/dns-state.js";
import { DnsServer } from "./dns-server.js";
import { STATISTICS_SOCKET } from "./dns-statistics.js";
import { openSockets } from "./namespace-sockets.js";
import { TaskSockets } from "./task-sockets.js";

/**
 * How often the file is read if inotify is not available. Changes of names must take effect within
 * a second.
 */
const POLL_PERIOD_MS = 500;
/**
 * The file is read rarely while inotify works, which misses only a folder that was moved or
 * replaced.
 */
const WATCHED_POLL_PERIOD_MS = 10_000;
const DNS_PORT = 53;
const NEVER_ABORTED = new AbortController().signal;
const HOST_RESOLVERS = "/etc/resolv.conf";
/**
 * The process releases its ports, and exits after the last connection of its proxy. One of an
 * earlier release has no handler, and exits at once.
 */
const HAND_OVER = "SIGUSR2";

async function serve(path: string, predecessor: ProcessIdentity | undefined): Promise<never> {
  const server = new DnsServer({
    port: GATEWAY_PORT,
    resolverPort: DNS_PORT,
    hostResolversPath: HOST_RESOLVERS,
    clock: systemClock,
  });
  const taskSockets = new TaskSockets({
    server,
    open: openSockets,
    clock: systemClock,
    report: reportOnce("sockets of a task"),
  });
  const report = reportOnce("IPv6");
  const proxy = new Ipv6Proxy({
    ...proxyLimits(),
    target: PROXY_TARGET,
    clock: systemClock,
    report,
  });
  let replaced = predecessor;
  let isDraining = false;
  let state: DnsState | undefined;
  let last: string | undefined;
  const reload = (): void => {
    const version = versionOf(path);
    if (version === undefined || (isDraining && !proxy.hasConnections)) process.exit(0);
    if (version === last || isDraining) return;
    state = parseDnsState(readFileSync(path, "utf8"));
    server.update(state);
    // Queries of a new task that were redirected to this process would be lost when it ends.
    if (!hasSuccessor(dirname(path))) taskSockets.update(state.clients);
    if (replaced === undefined) proxy.update(state.ipv6Ports ?? []);
    last = version;
  };
  process.on(HAND_OVER, () => {
    isDraining = true;
    proxy.update([]);
    server.close();
    taskSockets.update([]);
    reload();
  });
  const folder = watchFolder(dirname(path), reload);
  reload();
  server.statistics.serve(join(dirname(path), STATISTICS_SOCKET));
  for (;;) {
    const isQuiet = folder.isWatched && replaced === undefined;
    await systemClock.sleep(isQuiet ? WATCHED_POLL_PERIOD_MS : POLL_PERIOD_MS, NEVER_ABORTED);
    reload();
    if (replaced === undefined || !taskSockets.isSettled) continue;
    await signalGroup(replaced, HAND_OVER);
    replaced = undefined;
    proxy.update(state?.ipv6Ports ?? []);
  }
}

/** Each problem is logged once, because the log is not rotated. */
function reportOnce(subject: string): (problem: string) => void {
  const reported = new Set<string>();
  return (problem) => {
    if (reported.has(problem)) return;
    reported.add(problem);
    console.error(`${new Date(systemClock.wallMs()).toISOString()} ${subject}: ${problem}`);
  };
}

function watchFolder(folder: string, onChange: () => void): { readonly isWatched: boolean } {
  const state = { isWatched: true };
  try {
    watch(folder, onChange).on("error", () => (state.isWatched = false));
  } catch {
    state.isWatched = false; // containers may have used up the host's inotify instances
  }
  return state;
}

/** A replaced file has a new inode; undefined if the file does not exist. */
function versionOf(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats && `${stats.ino} ${stats.mtimeMs}`;
}

/** Whether another process was started that ends this one. */
function hasSuccessor(folder: string): boolean {
  try {
    const text = readFileSync(join(folder, PROCESS_FILE), "utf8");
    const { predecessor } = JSON.parse(text) as { readonly predecessor?: ProcessIdentity };
    return predecessor?.pid === process.pid;
  } catch {
    return false; // not written yet
  }
}

const [first, second] = process.argv.slice(2);
if (first === undefined) {
  process.stderr.write("usage: dns-main STATE-FILE [PREDECESSOR]\n");
  process.exit(2);
}
void serve(first, second === undefined ? undefined : (JSON.parse(second) as ProcessIdentity));
