/**
 * Time from the start of a `skepd` without a cluster to its first answer, in turns with Node.js
 * alone.
 *
 * There are 15 rounds. Measured once: compiling the bundle takes a third of the time, and loading
 * fastify and its routes a fifth. Stored bytecode would save the compiling, but needs a loader of
 * its own. Checking the kernel's features takes 10 ms, and a manager needs 50 ms per 16 MiB to read
 * its log.
 */
import { execFileSync } from "node:child_process";

import { BenchCluster, START_LIMIT_MS } from "./bench-cluster.js";
import { median, type Progress, type Report } from "./report.js";
import { waitUntil } from "./wait-until.js";

const ROUNDS = 15;
/** Each attempt takes CPU time from the start that it measures. */
const POLL_EVERY_MS = 10;

export async function benchStart(progress: Progress): Promise<Report> {
  const skepdMs: number[] = [];
  const nodeMs: number[] = [];
  // Node.js parses this file at each start, which can take longer than the start itself.
  delete process.env["NODE_EXTRA_CA_CERTS"];
  for (let round = 1; round <= ROUNDS; round++) {
    progress(`round ${round} of ${ROUNDS}`);
    skepdMs.push(await timeSkepd());
    nodeMs.push(timeNode());
  }
  const peers = [{ name: "Node.js alone", value: median(nodeMs) }];
  return {
    bench: "start",
    figures: [{ name: "first_answer", value: median(skepdMs), unit: "ms", peers }],
  };
}

async function timeSkepd(): Promise<number> {
  const startedMs = performance.now();
  const cluster = new BenchCluster(["host"], { kind: "process" });
  try {
    await waitUntil(() => cluster.first.responds(), START_LIMIT_MS, POLL_EVERY_MS);
    return performance.now() - startedMs;
  } finally {
    await cluster.end();
  }
}

function timeNode(): number {
  const startedMs = performance.now();
  execFileSync(process.execPath, ["--eval", "0"]);
  return performance.now() - startedMs;
}
