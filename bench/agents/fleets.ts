/** Agents spread over several processes. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { askProcess, endProcess } from "../child-processes.js";
import type { FleetReport, FleetRequest, FleetResponse } from "./fleet-messages.js";

const PROGRAM = fileURLToPath(new URL("./fleet.js", import.meta.url));

export class Fleets {
  /** In memory if possible, because real hosts have a disk each. */
  readonly folder = mkdtempSync(
    join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "skep-fleets-"),
  );
  readonly #niceness: number;
  readonly #nodeFlags: readonly string[];
  readonly #children: ChildProcess[] = [];
  readonly #stopped: ChildProcess[] = [];

  /** @param niceness as for `nice`: 10 leaves the processors to the managers first */
  constructor(niceness = 0, nodeFlags: readonly string[] = []) {
    this.#nodeFlags = nodeFlags;
    this.#niceness = niceness;
  }

  /** Resolves once all have joined the cluster; they may not have a session yet. */
  async join(order: Omit<FleetRequest, "folder" | "name">, processes: number): Promise<void> {
    const agents = Math.ceil(order.agents / processes);
    await Promise.all(
      Array.from({ length: processes }, async (_, number) => {
        // The kernel kills it when this process ends, also while it is stopped.
        const args = [
          "--pdeathsig",
          "KILL",
          "nice",
          `-n${this.#niceness}`,
          process.execPath,
          ...this.#nodeFlags,
          PROGRAM,
        ];
        const child = spawn("setpriv", args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
        this.#children.push(child);
        await ask(child, { ...order, agents, folder: this.folder, name: `fleet${number}` });
      }),
    );
  }

  async report(): Promise<FleetReport> {
    const answers = await Promise.all(this.#children.map((child) => ask(child, "report")));
    const reports = answers.flatMap((answer) => (answer.kind === "report" ? [answer.report] : []));
    const sum = (of: (report: FleetReport) => number): number =>
      reports.reduce((total, report) => total + of(report), 0);
    return {
      connected: sum(({ connected }) => connected),
      heartbeatAgesMs: reports.flatMap(({ heartbeatAgesMs }) => heartbeatAgesMs),
      running: sum(({ running }) => running),
      started: sum(({ started }) => started),
      longestPauseMs: Math.max(...reports.map(({ longestPauseMs }) => longestPauseMs)),
    };
  }

  /** The agents of one process fall silent, like lost hosts, and are left out of later reports. */
  stopOne(): void {
    const child = this.#children.pop();
    if (child?.kill("SIGSTOP") === true) this.#stopped.push(child);
  }

  async end(): Promise<void> {
    await Promise.all([...this.#children, ...this.#stopped].map(endProcess));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

async function ask(child: ChildProcess, question: FleetRequest | "report"): Promise<FleetResponse> {
  return (await askProcess(child, question)) as FleetResponse;
}
