/**
 * Three etcd members on loopback, from Debian's package, under the same load. Clients run in their
 * own processes and write to the leader, without TLS, which ours use.
 */
import { type ChildProcess, fork, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { LabError } from "../../deploy/lab/lab-error.js";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { askProcess, endProcess, freePorts } from "../child-processes.js";
import { EtcdConnection } from "./etcd-call.js";
import type { EtcdLoadRequest, EtcdLoadResult } from "./etcd-messages.js";
import { summary } from "./load.js";
import type { LoadFigures, LoadRequest } from "./member-messages.js";

const PACKAGES = { name: "etcd-3.5", suite: "trixie", packages: ["etcd-server"] };
const INSTALLED = "/usr/bin/etcd";
const CLIENTS_PROGRAM = fileURLToPath(new URL("./etcd-client-process.js", import.meta.url));
/**
 * One per core of the reference machine, because a single client process would be the bottleneck.
 */
const CLIENT_PROCESSES = 2;
const NAMES = ["one", "two", "three"] as const;
const FETCH_TIMEOUT_MS = 60_000;
const LEADER_WITHIN_MS = 15_000;
const POLL_EVERY_MS = 100;
const NEVER = new AbortController().signal;
/** Linux's `USER_HZ` is 100. */
const CPU_TICK_MS = 10;

/** @returns undefined if etcd is not installed and cannot be downloaded */
export async function startEtcd(log: (line: string) => void): Promise<EtcdMembers | undefined> {
  const members = new EtcdMembers();
  try {
    await members.start(await provideEtcd(log));
    return members;
  } catch (error) {
    await members[Symbol.asyncDispose]();
    if (!(error instanceof LabError)) throw error;
    log(`no etcd to compare with: ${error.message}`);
    return undefined;
  }
}

async function provideEtcd(log: (line: string) => void): Promise<string> {
  if (existsSync(INSTALLED)) return INSTALLED;
  const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS);
  return join(await provideDebianPackages(PACKAGES, { log, signal }), "usr/bin/etcd");
}

class EtcdMembers implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-bench-etcd-"));
  readonly #members: ChildProcess[] = [];
  readonly #clients: ChildProcess[] = [];
  #leader = "";

  async start(program: string): Promise<void> {
    const ports = await freePorts(2 * NAMES.length);
    const members = NAMES.map((name, i) => ({
      name,
      client: `127.0.0.1:${ports[2 * i] ?? 0}`,
      peer: `http://127.0.0.1:${ports[2 * i + 1] ?? 0}`,
    }));
    const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(",");
    for (const { name, client, peer } of members) {
      const args = [
        ...["--name", name, "--data-dir", join(this.#folder, name), "--log-level", "error"],
        ...["--listen-client-urls", `http://${client}`],
        ...["--advertise-client-urls", `http://${client}`],
        ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
        ...["--initial-cluster", cluster],
      ];
      // The kernel kills a member when this process ends, in whatever way.
      const argv = ["--pdeathsig", "KILL", program, ...args];
      this.#members.push(spawn("setpriv", argv, { stdio: ["ignore", "inherit", "inherit"] }));
    }
    for (let i = 0; i < CLIENT_PROCESSES; i++) {
      this.#clients.push(fork(CLIENTS_PROGRAM, { stdio: ["ignore", "inherit", "inherit", "ipc"] }));
    }
    this.#leader = await findLeader(members.map(({ client }) => client));
  }

  async load(order: Omit<LoadRequest, "kind">): Promise<LoadFigures> {
    const { inFlight, warmUpMs, durationMs } = order;
    const clients = this.#clients.slice(0, Math.min(inFlight, CLIENT_PROCESSES));
    const share = inFlight / clients.length;
    const request: EtcdLoadRequest = {
      ...order,
      kind: "load",
      inFlight: share,
      address: this.#leader,
    };
    const beforeMs = this.#cpuMs();
    const answers = await Promise.all(
      clients.map(async (client) => (await askProcess(client, { ...request })) as EtcdLoadResult),
    );
    const cpuMs = this.#cpuMs() - beforeMs;
    const latenciesMs = answers.flatMap((answer) => answer.latenciesMs);
    // Scales the CPU time to the measured period, assuming equal load during the warm-up.
    const counted = ((durationMs / (warmUpMs + durationMs)) * 1_000) / latenciesMs.length;
    return {
      ...summary(latenciesMs, durationMs),
      cpuUs: cpuMs * counted,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#clients, ...this.#members].map(endProcess));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** The members' CPU time, without the clients. */
  #cpuMs(): number {
    return this.#members.reduce((total, { pid }) => total + cpuMsOf(pid), 0);
  }
}

function cpuMsOf(pid: number | undefined): number {
  assert(pid !== undefined, "etcd is running");
  // The program's name may contain spaces; utime and stime are fields 14 and 15.
  const [, fields = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
  const [user, system] = fields.split(" ").slice(11, 13).map(Number);
  return ((user ?? 0) + (system ?? 0)) * CPU_TICK_MS;
}

async function findLeader(addresses: readonly string[]): Promise<string> {
  const untilMs = performance.now() + LEADER_WITHIN_MS;
  for (;;) {
    for (const address of addresses) {
      const connection = new EtcdConnection(address);
      const leads = await connection.isLeader().catch(() => false); // not up yet
      connection.close();
      if (leads) return address;
    }
    assert(performance.now() < untilMs, "the etcd members elected no leader");
    await systemClock.sleep(POLL_EVERY_MS, NEVER);
  }
}
