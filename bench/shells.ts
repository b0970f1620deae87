/**
 * The latency of `service ls` on a manager that relays a hundred shells and the logs of twenty tasks of
 * another host, compared with the same manager before.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { IMAGE } from "../deploy/provision/image.mjs";
import { assert } from "../shared/errors/assert.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { EngineCalls } from "./engine-calls.js";
import { median, type Progress, type Report } from "./report.js";

const TASKS = 20;
const SHELLS = 100;
const LISTS = 100;
const LIST_EVERY_MS = 50;
const START_LIMIT_MS = 120_000;
const TICKING = ["sh", "-c", "while echo tick; do sleep 1; done"];
const NEVER = new AbortController().signal;

export async function benchShells(progress: Progress): Promise<Report> {
  const dir = join(tmpdir(), `skep-shells-${process.pid}`);
  await using lab = await Laboratory.up({ dir, hosts: 2, managers: 1, log: progress });
  const { skepSocket } = lab.host("host1");
  const host = ["--host", `unix://${skepSocket}`];
  const flags = ["--name=web", `--replicas=${TASKS}`, "--constraint=node.hostname==host2"];
  const create = ["service", "create", "--no-resolve-image", ...flags, IMAGE, ...TICKING];
  await runProgram(["docker", ...host, ...create]);
  const beforeMs = await timeLists(skepSocket);
  const task = (index: number): string => `web.${(index % TASKS) + 1}`;
  const clients = [
    ...Array.from({ length: SHELLS }, (_, i) => ["exec", "--tty", task(i), ...TICKING]),
    ...Array.from({ length: TASKS }, (_, i) => ["logs", "--follow", task(i)]),
  ].map((words) => spawn("docker", [...host, ...words], { stdio: ["ignore", "pipe", "inherit"] }));
  try {
    await Promise.all(clients.map(firstOutput));
    const duringMs = await timeLists(skepSocket);
    assert(
      clients.every(({ exitCode }) => exitCode === null),
      "all shells and logs are still open",
    );
    const figures = Object.entries({ median, worst: (all: number[]) => Math.max(...all) }).map(
      ([name, of]) => {
        const peers = [{ name: "without shells and logs", value: of(beforeMs) }];
        return {
          name: `list_${name}_ms`,
          value: of(duringMs),
          unit: "ms",
          target: 100,
          peers,
        } as const;
      },
    );
    return { bench: "shells", figures };
  } finally {
    for (const client of clients) client.kill("SIGKILL");
  }
}

/** Waits for the client's first output, or for its end, which fails the benchmark later. */
async function firstOutput(client: ChildProcess): Promise<void> {
  assert(client.stdout !== null, "the output is a pipe");
  const signal = AbortSignal.timeout(START_LIMIT_MS);
  await Promise.race([once(client.stdout, "data", { signal }), once(client, "exit")]);
}

async function timeLists(socket: string): Promise<number[]> {
  const api = new EngineCalls(socket);
  const tookMs: number[] = [];
  for (let list = 0; list < LISTS; list++) {
    const beganMs = performance.now();
    await api.call("GET", "/services?status=true");
    tookMs.push(performance.now() - beganMs);
    await systemClock.sleep(LIST_EVERY_MS, NEVER);
  }
  api.close();
  return tookMs;
}
