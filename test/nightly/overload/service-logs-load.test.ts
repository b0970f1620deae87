// 30 tasks on two hosts write 1,000 lines a second for a minute. They are followed through a third
// host, a manager that neither leads nor runs one of them. One of its readers stalls meanwhile.
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { join, managerAddress, nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { type LogAnswer, openLogs } from "../../setup/log-client.js";

const TASKS = 30;
const LINES_PER_SECOND = 34;
const SECONDS = Number(process.env["SKEP_E2E_LOG_SECONDS"] ?? 20);
const LINES = LINES_PER_SECOND * SECONDS;
/** Together the lines are larger than the limit of the manager's memory. */
const PADDING = 3_000;
const MEMORY_GROWTH_MAX_MB = 50;
/** The tasks take longer on a busy machine. */
const TIMEOUT_MS = 6 * 60_000;

const WRITE = `pad=$(printf '%${PADDING}s' | tr ' ' x); n=0
while [ $n -lt ${LINES} ]; do
  i=0
  while [ $i -lt ${LINES_PER_SECOND} ]; do i=$((i+1)); n=$((n+1)); echo "$n $pad"; done
  sleep 1
done
exec sleep 9999`;

/** The numbers of the received lines, as ranges by task: `1-2040` if none is lost or repeated. */
class ReceivedLines {
  readonly #ranges = new Map<string, [first: number, last: number][]>();
  count = 0;

  add(text: string): void {
    const [, task = "", number = ""] = /task\.id=(\w+) (\d+) x+\n$/.exec(text) ?? [];
    const ranges = this.#ranges.get(task) ?? [];
    const last = ranges.at(-1);
    if (last !== undefined && Number(number) === last[1] + 1) last[1]++;
    else ranges.push([Number(number), Number(number)]);
    this.#ranges.set(task, ranges);
    this.count++;
  }

  get ranges(): string[] {
    return [...this.#ranges.values()].map((ranges) =>
      ranges.map(([first, last]) => `${first}-${last}`).join(),
    );
  }
}

async function receiveAll({ frames }: LogAnswer): Promise<string[]> {
  const received = new ReceivedLines();
  while (received.count < TASKS * LINES) {
    const next = await frames.next();
    if (next.done === true) throw new Error(`ended after ${received.count} lines`);
    received.add(next.value.text);
  }
  return received.ranges;
}

function memoryMb({ pid }: SkepdProcess): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) / 1024;
}

const NAME = "no line is lost or repeated, and a stalled reader costs no memory";

test(NAME, { timeout: TIMEOUT_MS }, async () => {
  const [leader, reader, worker] = await Promise.all(
    ["host-a", "host-b", "host-c"].map((hostname) =>
      SkepdProcess.start({ engine: "process", hostname }),
    ),
  );
  await using a = leader!;
  await using b = reader!;
  await using c = worker!;
  // The tasks of a host that counts as down would be replaced, and would write again.
  await a.skep.output(["swarm", "init", "--silence-limit", "1m"]);
  const token = await a.skep.output(["swarm", "join-token", "--quiet", "manager"]);
  await b.skep.output(["swarm", "join", "--token", token, await managerAddress(a)]);
  await join(c, a);
  await a.skep.output(["node", "update", "--availability", "drain", "host-b"]);
  await eventuallyPasses(async () =>
    expect(await nodesOf(b)).toEqual([
      "Leader host-a Ready",
      "Reachable host-b Ready",
      "host-c Ready",
    ]),
  );
  const create = ["service", "create", "--detach", "--no-resolve-image", "--name", "talk"];
  await a.skep.output([...create, "--replicas", "0", "busybox", "sh", "-c", WRITE]);
  const path = "/services/talk/logs?follow=1&stdout=1&details=1";
  const [first, stalled] = [await openLogs(b.socketPath, path), await openLogs(b.socketPath, path)];
  const beforeMb = memoryMb(b);
  await a.skep.output(["service", "scale", "--detach", `talk=${TASKS}`]);
  const complete = Array.from({ length: TASKS }, () => `1-${LINES}`);
  expect(await receiveAll(first)).toEqual(complete);
  expect(memoryMb(b) - beforeMb).toBeLessThan(MEMORY_GROWTH_MAX_MB);
  expect(await receiveAll(stalled)).toEqual(complete);
  for (const answer of [first, stalled]) answer.close();
});
