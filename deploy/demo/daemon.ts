/** Runs `skepd` as a child process, for the demo and for benchmarks. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";

import {
  API_VERSION,
  Client,
  type RequestArguments,
  withOptions,
} from "../../cli/daemon/client.js";
import type { JsonRoute, ResponseOf } from "../../shared/api-routes.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { SKEPD } from "../lab/built-programs.js";
import { DemoFailure } from "./demo-failure.js";

/** This many lines are enough to show why the daemon exited. */
const TAIL_LINES = 15;

/** Calls take milliseconds; the timeout is for a daemon that hangs. */
const CALL_TIMEOUT_MS = 10_000;

export type DaemonEngine =
  | { readonly kind: "docker"; readonly socket: string }
  | { readonly kind: "process" };

export interface DaemonOptions {
  /** Hostname in the cluster. */
  readonly name: string;
  /** The folder of the daemon's state, socket and log. */
  readonly folder: string;
  readonly engine: DaemonEngine;
  readonly signal: AbortSignal;
}

export class Daemon {
  readonly name: string;
  readonly pid: number;
  readonly dataDir: string;
  readonly socket: string;
  /** Rejects when the process exits. */
  readonly ended: Promise<never>;
  readonly #api: Client;
  readonly #logPath: string;

  /** @throws Error if the process cannot be started. */
  constructor({ name, folder, engine, signal }: DaemonOptions) {
    this.name = name;
    this.dataDir = join(folder, name);
    this.socket = join(folder, `${name}.sock`);
    this.#logPath = join(folder, `${name}.log`);
    mkdirSync(this.dataDir, { recursive: true });
    const child = this.#spawn(engine);
    if (child.pid === undefined) throw new Error(`${name} could not be started`);
    this.pid = child.pid;
    this.ended = new Promise((_resolve, reject) => {
      child.once("exit", (code, signalName) => {
        reject(new DemoFailure(`${name} exited unexpectedly (${code ?? signalName ?? "unknown"})`));
      });
    });
    this.ended.catch(() => undefined); // callers that wait on it handle the rejection
    const target = { kind: "unix", socketPath: this.socket } as const;
    const endpoint = { address: `unix://${this.socket}`, target };
    this.#api = new Client({ endpoint, apiVersion: API_VERSION, signal });
  }

  /** @throws DemoFailure if the call failed or timed out. */
  async request<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    const timeout = AbortSignal.timeout(CALL_TIMEOUT_MS);
    try {
      return await this.#api.request(route, ...withOptions<R>(options, { signal: timeout }));
    } catch (cause) {
      const call = `${route} on ${this.name}`;
      if (timeout.aborted) {
        throw new DemoFailure(`${call} timed out after ${CALL_TIMEOUT_MS / 1000} s`, { cause });
      }
      if (cause instanceof ClusterError)
        throw new DemoFailure(`${call} failed: ${cause.message}`, { cause });
      throw cause;
    }
  }

  async responds(): Promise<boolean> {
    try {
      const { Version } = await this.request("GET /version");
      return Version !== "";
    } catch (error) {
      if (error instanceof DemoFailure) return false; // not yet
      throw error;
    }
  }

  /** The last lines of the daemon's log. */
  logTail(): string {
    const lines = readFileSync(this.#logPath, "utf8").trimEnd().split("\n");
    return lines.slice(-TAIL_LINES).join("\n");
  }

  #spawn(engine: DaemonEngine): ChildProcess {
    const log = openSync(this.#logPath, "a");
    const options: Record<string, string> = {
      "data-dir": this.dataDir,
      socket: this.socket,
      hostname: this.name,
      engine: engine.kind,
      // Several daemons share this host, and the demo leaves its network configuration alone.
      networks: "off",
      ...(engine.kind === "docker" && { "engine-socket": engine.socket }),
    };
    const args = Object.entries(options).flatMap(([flag, value]) => [`--${flag}`, value]);
    // The daemon has a session of its own, so that Ctrl-C reaches only the demo, which stops its
    // daemons in order.
    return spawn(process.execPath, [SKEPD, ...args], {
      detached: true,
      stdio: ["ignore", log, log],
    });
  }
}
