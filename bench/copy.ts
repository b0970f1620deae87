/**
 * `docker cp` of 1 GB, to and from a task on another host: through a manager and straight to that
 * host's engine, in turns.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { assert } from "../shared/errors/assert.js";
import { memoryGrowthMb } from "./process-memory.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { waitUntil } from "./wait-until.js";

const FILE_MB = 1_000;
const ROUNDS = 3;
const START_LIMIT_MS = 30_000;
const IMAGE = "skep/busybox:1";
const TICKS_PER_S = 100;
const DAEMONS = ["host1", "host2"] as const;

type Direction = "up" | "down";

interface Copies {
  readonly viaEngineS: number[];
  readonly viaManagerS: number[];
  /** Processor time of both `skepd`, for a copy through the manager. */
  readonly daemonsS: number[];
  readonly managerMb: number[];
}

export async function benchCopy(progress: Progress): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), "skep-copy-"));
  try {
    const dir = join(folder, "lab");
    await using lab = await Laboratory.up({ dir, hosts: 2, managers: 1, log: progress });
    return { bench: "copy", figures: await measure(lab, folder, progress) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function measure(lab: Laboratory, folder: string, progress: Progress): Promise<Figure[]> {
  const container = await startTask(lab);
  const sent = join(folder, "sent");
  await runProgram(["dd", "if=/dev/urandom", `of=${sent}`, "bs=1M", `count=${FILE_MB}`]);
  const received = join(folder, "received");
  const words = {
    up: [sent, `${container}:/file`],
    down: [`${container}:/file`, received],
  } as const;
  const figures: Figure[] = [];
  for (const direction of ["up", "down"] as const) {
    const ofDirection = figuresOf(direction, await compare(lab, words[direction]));
    progress(`${direction}: ${String(ofDirection[0]?.value.toFixed(2))} of the engine's speed`);
    figures.push(...ofDirection);
  }
  await runProgram(["cmp", sent, received]);
  return figures;
}

/** @returns its container's id */
async function startTask(lab: Laboratory): Promise<string> {
  const docker = (...words: string[]): Promise<string> =>
    runProgram(["docker", "-H", `unix://${lab.host("host1").skepSocket}`, ...words]);
  const place = ["--constraint", "node.hostname==host2", "--name", "files"];
  const flags = ["--detach", "--no-resolve-image", ...place];
  await docker("service", "create", ...flags, IMAGE, "sleep", "100000");
  let id = "";
  await waitUntil(async () => {
    id = await docker("inspect", "--format", "{{.Id}}", "files.1").catch(() => "");
    return id !== "";
  }, START_LIMIT_MS);
  return id.trim();
}

async function compare(lab: Laboratory, words: readonly string[]): Promise<Copies> {
  const copies: Copies = { viaEngineS: [], viaManagerS: [], daemonsS: [], managerMb: [] };
  const pids = DAEMONS.map((host) => {
    const pid = lab.daemonsOf(host).pidOf("skepd");
    assert(pid !== undefined, "skepd runs");
    return pid;
  });
  const [manager = 0] = pids;
  for (let round = 0; round < ROUNDS; round++) {
    copies.viaEngineS.push(await copy(lab.host("host2").dockerSocket, words));
    const cpuS = processorS(pids);
    const throughManager = async (): Promise<number> =>
      copies.viaManagerS.push(await copy(lab.host("host1").skepSocket, words));
    copies.managerMb.push(await memoryGrowthMb(manager, throughManager));
    copies.daemonsS.push(processorS(pids) - cpuS);
  }
  return copies;
}

/** @returns its duration (s) */
async function copy(socket: string, words: readonly string[]): Promise<number> {
  const beganMs = performance.now();
  await runProgram(["docker", "-H", `unix://${socket}`, "cp", ...words]);
  return (performance.now() - beganMs) / 1000;
}

function figuresOf(direction: Direction, copies: Copies): Figure[] {
  const engineS = median(copies.viaEngineS);
  const managerS = median(copies.viaManagerS);
  const note = `${managerS.toFixed(1)} s through a manager, ${engineS.toFixed(1)} s to the engine`;
  const engine = { name: "the engine's socket", value: FILE_MB / engineS };
  return [
    { name: `${direction}_ratio`, value: engineS / managerS, unit: "x", note },
    { name: `${direction}_mb_per_s`, value: FILE_MB / managerS, unit: "/s", peers: [engine] },
    { name: `${direction}_daemons_cpu_s`, value: median(copies.daemonsS), unit: "s" },
    {
      name: `${direction}_manager_memory`,
      value: Math.max(...copies.managerMb),
      unit: "MB",
      target: 50,
      note: "growth during a copy",
    },
  ];
}

function processorS(pids: readonly number[]): number {
  const ticks = pids.map((pid) => {
    const [, fields = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
    const [user, system] = fields.split(" ").slice(11, 13);
    return Number(user) + Number(system);
  });
  return ticks.reduce((sum, one) => sum + one, 0) / TICKS_PER_S;
}
