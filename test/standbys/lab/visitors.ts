/** A visitor on each host of a laboratory, who stores a note at its own host's published port again and again. */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";

import type { TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventually } from "../../e2e/eventually.js";
import { patienceMs } from "../../setup/patience.js";

/** All hosts of a laboratory have the same clock. */
export interface Write {
  readonly note: string;
  /** The visitor's host. */
  readonly from: string;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
  /** The host of the task that has acknowledged the note. */
  readonly storedOn?: string;
  readonly failure?: string;
}

export const PORT = 8080;
const PERIOD_MS = 300;

/** It prints each write when that has ended, so a power cut loses no record. It ends with its input. */
const PROGRAM = `
const from = process.argv[1];
process.stdin.resume().on("end", () => process.exit());
setInterval(() => {
  const sentAtMs = Date.now();
  const note = from + "-" + sentAtMs;
  const end = (result) => console.log(JSON.stringify({ note, from, sentAtMs, endedAtMs: Date.now(), ...result }));
  const options = { agent: false, signal: AbortSignal.timeout(${patienceMs(10_000)}) };
  const request = require("http").get("http://" + from + ":${PORT}/cgi-bin/add?" + note, options, (response) => {
    const storedOn = response.resume().headers["stored-on"];
    end(storedOn ? { storedOn } : { failure: "status " + response.statusCode });
  });
  request.on("error", (error) => request.res || end({ failure: error.code }));
}, ${PERIOD_MS});
`;

export class Visitors {
  /** In the order of their ends. */
  readonly writes: Write[] = [];
  readonly #cluster: TestCluster;
  readonly #processes: ChildProcess[] = [];

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  get acknowledged(): Write[] {
    return this.writes.filter(({ storedOn }) => storedOn !== undefined);
  }

  /** A visitor ends with its host, so call this again after a boot. */
  start(host: string): void {
    const { lab } = this.#cluster;
    const [program, ...args] = lab.commandFor(host, [process.execPath, "-e", PROGRAM, host]);
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    createInterface(child.stdout).on("line", (line) => this.writes.push(JSON.parse(line) as Write));
    this.#processes.push(child);
  }

  stop(): void {
    for (const child of this.#processes.splice(0)) child.stdin?.destroy();
  }

  /** Resolves once each of these hosts has had a new note acknowledged. */
  async served(hosts: readonly string[]): Promise<void> {
    const sinceMs = Date.now();
    const isServed = (host: string): boolean =>
      this.acknowledged.some(({ from, sentAtMs }) => from === host && sentAtMs > sinceMs);
    await eventually(`an acknowledged note from each of ${hosts.join(", ")}`, () =>
      Promise.resolve(hosts.every(isServed) || undefined),
    );
  }

  failuresSince(sinceMs: number): Write[] {
    return this.writes.filter(({ failure, sentAtMs }) => sentAtMs > sinceMs && failure);
  }

  /** The longest time since then in which no note was acknowledged. */
  outageSince(sinceMs: number): number {
    const later = this.acknowledged.map(({ endedAtMs }) => endedAtMs).filter((ms) => ms > sinceMs);
    const times = [sinceMs, ...later.toSorted((a, b) => a - b)];
    return Math.max(...times.map((ms, index) => (times[index + 1] ?? Date.now()) - ms));
  }
}
