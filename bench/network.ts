/**
 * Cost of the data plane: throughput of each path to a task, and the time to program a node's
 * kernel.
 *
 * To be faster, a change could stop recomputing the tables, names and state file of all 10,000
 * endpoints.
 */
import { spawnSync } from "node:child_process";

import { hasApt } from "../deploy/provision/apt.mjs";
import { ENGINE_PACKAGES, installMissing } from "../deploy/provision/packages.mjs";
import { PATH } from "../test/network/namespaces.js";
import { probeNetwork } from "../worker/network/probe/capability.js";
import { measureEncryption } from "./network/encryption.js";
import { measurePaths } from "./network/paths.js";
import { measureProgramming } from "./network/programming.js";
import type { Figure, Peer, Progress, Report } from "./report.js";

const LOCAL_TASKS = 30;
/** Programs that the measurement and the networks need. */
const PROGRAMS = ["wrk", "iperf3", "ip", "bridge", "nft", "nsenter", "conntrack"] as const;
const PACKAGES = [
  { name: "wrk", files: ["/usr/bin/wrk"] },
  { name: "iperf3", files: ["/usr/bin/iperf3"] },
  ...ENGINE_PACKAGES.filter(({ name }) => name !== "docker.io"),
];

export async function benchNetwork(progress: Progress): Promise<Report> {
  await providePrograms(progress);
  progress("programming a node with one task");
  const one = await measureProgramming(1);
  progress(`programming a node with ${LOCAL_TASKS} tasks`);
  const many = await measureProgramming(LOCAL_TASKS);
  const paths = await measurePaths(progress);
  const encryption = await encryptionFigures(progress);
  const straight = `straight: ${Math.round(paths.straightPerS)} requests/s`;
  const byHand = (value: number): Peer[] => [{ name: "rules made by hand", value, target: 0.95 }];
  return {
    bench: "network",
    figures: [
      {
        name: "ingress_local_ratio",
        value: paths.ingressLocal,
        unit: "x",
        target: 0.95,
        peers: byHand(paths.byHand.ingressLocal),
        note: straight,
      },
      {
        name: "ingress_remote_ratio",
        value: paths.ingressRemote,
        unit: "x",
        target: 0.72,
        peers: byHand(paths.byHand.ingressRemote),
      },
      { name: "vip_ratio", value: paths.vip, unit: "x", target: 0.93 },
      {
        name: "overlay_ratio",
        value: paths.overlay,
        unit: "x",
        target: 0.8,
        peers: byHand(paths.byHand.overlay),
        note: `underlay: ${paths.underlayGbitS.toFixed(1)} Gbit/s`,
      },
      ...encryption,
      {
        name: "program_1000_services_ms",
        value: one.wholeMs,
        unit: "ms",
        target: 500,
        note: "10,000 endpoints elsewhere, one task here",
      },
      { name: "program_1000_services_30_tasks_ms", value: many.wholeMs, unit: "ms" },
      { name: "program_one_change_ms", value: many.changeMs, unit: "ms", target: 100 },
    ],
  };
}

async function encryptionFigures(progress: Progress): Promise<Figure[]> {
  const capability = await probeNetwork(PATH);
  const problem =
    capability.kind === "available" ? capability.encryptionProblem : capability.reason;
  if (problem !== undefined) {
    progress(`the cost of encryption is not measured on this machine: ${problem}`);
    return [];
  }
  progress("an encrypted network against one in clear text");
  return await measureEncryption();
}

/** @throws Error with the names of missing programs */
async function providePrograms(progress: Progress): Promise<void> {
  if (process.getuid?.() !== 0)
    throw new Error("this benchmark creates network namespaces: run it as root");
  if (hasApt()) await installMissing(PACKAGES, progress);
  const missing = PROGRAMS.filter((program) => {
    return spawnSync(program, ["--version"], { env: { PATH } }).error !== undefined;
  });
  if (missing.length === 0) return;
  const packages = PACKAGES.map(({ name }) => name).join(", ");
  throw new Error(`${missing.join(", ")} not found: install ${packages} and util-linux`);
}
