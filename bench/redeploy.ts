/**
 * What a developer waits for: `skep deploy` to three hosts after the edit of one file, and after no edit,
 * in turns with `docker compose up --build --wait` on the developer's own host.
 *
 * The project has a routed application with three replicas and a worker, and is deployed in three
 * rounds. The developer's host has Docker 29 and buildx. For `docker save`, its engine has another
 * loopback than `skep`, as in Docker Desktop. SSH has a round trip of 50 ms, and each command logs
 * in (1.1 s). `docker save` reads all layers, and alone takes 9 s for an image of 1 GB, whose size
 * `--mib` sets.
 *
 * For `edit_to_served`, a visitor at each router asks 20 times per second. `edit_to_live` ends 2 s
 * later, because the old containers stay for the assets of pages that they have sent. `edit_lines`
 * counts the lines that an edit prints without a terminal.
 *
 * By timestamps added for one round, the command starts in 0.5 s and builds in 0.5 s, and the
 * containers start in 1.3 s. The push takes 0.2 s, or 1.7 s through `docker save`, because Docker
 * has no way to export one layer.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import type { LabHost } from "../deploy/lab/layout.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { MINUTE_MS, SECOND_MS } from "../shared/core/time.js";
import { assert } from "../shared/errors/assert.js";
import { HostContainers } from "./host-containers.js";
import { Project, REPLICAS } from "./redeploy/project.js";
import { visitRouters } from "./redeploy/visitors.js";
import { type Way, Workstation } from "./redeploy/workstation.js";
import { type Figure, median, type Progress, type Report } from "./report.js";

const ROUNDS = 3;
/** The times to reach, as multiples of Compose's time. */
const TARGETS: Readonly<Record<Way, number>> = { engine: 1.2, archive: 1.6, ssh: 1.6 };
const LINES_TARGET = 15;
/** The default, for which `skep deploy` waits after the last new task. */
const MONITOR_S = 5;

interface Round {
  /** Until every router answers only with the new version. The old tasks then still serve their assets. */
  readonly servedS: number;
  /** Until the new version runs in all replicas, and the old one in none. */
  readonly liveS: number;
  readonly commandS: number;
  readonly unchangedS: number;
  /** What the edit prints without a terminal, on both streams. */
  readonly lines: number;
}

interface Deployer {
  readonly project: Project;
  readonly hosts: readonly LabHost[];
  readonly deploy: () => Promise<string>;
  /** Resolves to the time from which visitors get the edit. Compose has no routers. */
  readonly visit?: () => Promise<number>;
}

/** @param largeMib the further data of the large image; with 0, only the small one is measured */
export async function benchRedeploy(progress: Progress, largeMib: number): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), "skep-redeploy-"));
  try {
    await using lab = await Laboratory.up({ dir: join(folder, "lab"), hosts: 4, log: progress });
    using station = await Workstation.prepare(lab, folder);
    const [own, peers] = [new Project(folder, "skep"), new Project(folder, "compose")];
    const compose = {
      project: peers,
      hosts: [station.ownHost],
      deploy: () => station.compose(peers),
    };
    const figures: Figure[] = [];
    const measure = async (dataMib: number, ways: readonly Way[]): Promise<void> => {
      await station.buildBase(dataMib);
      for (const way of ways) {
        const skep = {
          project: own,
          hosts: station.clusterHosts,
          deploy: () => station.deploy(own, way),
          visit: () => visitRouters(lab, station.ownHost.name, own),
        };
        const suffix = `${way === "archive" ? "" : `_${way}`}${dataMib === 0 ? "" : "_large"}`;
        figures.push(...(await inTurns(skep, compose, { suffix, target: TARGETS[way] }, progress)));
      }
      const name = `docker_save${dataMib === 0 ? "" : "_large"}_s`;
      figures.push({ name, value: await station.timeSave(), unit: "s" });
    };
    await measure(0, ["archive", "ssh", "engine"]);
    if (largeMib > 0) await measure(largeMib, ["engine", "archive"]);
    return { bench: "redeploy", figures };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function inTurns(
  skep: Deployer,
  compose: Deployer,
  { suffix, target }: { readonly suffix: string; readonly target: number },
  progress: Progress,
): Promise<Figure[]> {
  // The two ways compress a layer differently, so the first push of each may send all of them.
  skep.project.edit();
  for (const { deploy } of [skep, compose]) await deploy();
  await runProgram(["sync"]);
  const [own, peers]: [Round[], Round[]] = [[], []];
  while (own.length < ROUNDS) {
    peers.push(await runRound(compose));
    own.push(await runRound(skep));
    progress(
      `skep${suffix} ${JSON.stringify(own.at(-1))}, Compose ${JSON.stringify(peers.at(-1))}`,
    );
  }
  const of = (rounds: readonly Round[], field: keyof Round): number =>
    median(rounds.map((round) => round[field]));
  const composeS = of(peers, "commandS");
  const figure = (name: string, field: keyof Round, peerS: number, extraS = 0): Figure => ({
    name: `${name}${suffix}_s`,
    value: of(own, field),
    unit: "s",
    peers: [
      { name: "Compose", value: peerS, target: Number((target + extraS / peerS).toFixed(2)) },
    ],
  });
  return [
    figure("edit_to_served", "servedS", composeS),
    figure("edit_to_live", "liveS", composeS),
    figure("edit_to_return", "commandS", composeS, MONITOR_S),
    figure("unchanged", "unchangedS", of(peers, "unchangedS")),
    {
      name: `edit_lines${suffix}`,
      value: Math.max(...own.map(({ lines }) => lines)),
      unit: "count",
      target: LINES_TARGET,
      note: `Compose prints ${of(peers, "lines")}`,
    },
  ];
}

async function runRound({ deploy, hosts, project, visit }: Deployer): Promise<Round> {
  const containers = await HostContainers.watch(hosts, project.name);
  try {
    project.edit();
    const editedMs = Date.now();
    // Visitors would slow the build down, so they begin with the first new container.
    const started = containers.waitUntil(
      () => containers.running.length > 0,
      AbortSignal.timeout(5 * MINUTE_MS),
    );
    const [output, visitedAtMs = 0] = await Promise.all([deploy(), started.then(() => visit?.())]);
    const lines = output.trimEnd().split("\n").length;
    const commandS = (Date.now() - editedMs) / SECOND_MS;
    const isReplaced = (): boolean => containers.running.length === REPLICAS;
    await containers.waitUntil(isReplaced, AbortSignal.timeout(MINUTE_MS));
    const starts = containers.running.map(({ startedAtMs }) => startedAtMs);
    const liveS = Math.round(Math.max(...starts, containers.lastEndAtMs) - editedMs) / SECOND_MS;
    const servedS = Math.round(Math.max(...starts, visitedAtMs) - editedMs) / SECOND_MS;
    const againMs = Date.now();
    await deploy();
    const isKept = containers.running.every(({ startedAtMs }) => startedAtMs < againMs);
    assert(isKept, "a deployment without a change replaces no container");
    return { servedS, liveS, commandS, lines, unchangedS: (Date.now() - againMs) / SECOND_MS };
  } finally {
    containers.close();
  }
}
