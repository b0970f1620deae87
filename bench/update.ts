/**
 * Duration of a rolling update to another image: thirty replicas on three hosts, parallelism ten,
 * monitor period one second. Skep and Docker Swarm alternate on the same engines, timed by the
 * engines' events, and with the raw limit. Nomad follows them.
 *
 * The raw limit gives the engines the same containers directly, as many at a time. Nomad's jobs are
 * spread over the hosts, and its update continues as soon as a task runs, as in the others. In runs
 * other than the published one, Skep took 0.8 to 1.0 times as long as Docker Swarm.
 *
 * Stopping and starting containers occupies both cores, so overlapping more steps would gain
 * nothing. A task could inherit its predecessor's network namespace, as in a Kubernetes pod. But
 * `docker inspect` would then show no networks, which breaks programs that find tasks that way.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { EngineRelease } from "../deploy/lab/host-settings.js";
import { Laboratory } from "../deploy/lab/laboratory.js";
import { EngineCalls } from "./engine-calls.js";
import { HostContainers } from "./host-containers.js";
import { NomadCluster } from "./nomad/nomad-cluster.js";
import { AHEAD, peerIf } from "./peer-cluster.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { measureNomadUpdate } from "./update/nomad-update.js";
import { measureRawUpdate } from "./update/raw-update.js";
import { RollingUpdate, type UpdateRound } from "./update/rolling-update.js";
import { SwarmMode } from "./update/swarm-mode.js";
import { NEW_IMAGE, OLD_IMAGE } from "./update/updated-service.js";

const HOSTS = 3;
/** Each round measures each once. */
const ROUNDS = 5;
const NOMAD_ROUNDS = 3;

export async function benchUpdate(progress: Progress, engine: EngineRelease): Promise<Report> {
  const folder = join(tmpdir(), `skep-update-${process.pid}`);
  const lab = await Laboratory.up({
    dir: folder,
    hosts: HOSTS,
    managers: 1,
    engine,
    log: progress,
  });
  try {
    await tagNewImage(lab);
    await using swarm = await SwarmMode.form(lab.hosts);
    const skep = new EngineCalls(lab.host("host1").skepSocket);
    try {
      const { Version } = await swarm.api.call<{ Version: string }>("GET", "/version");
      const figures = await compare({ lab, skep, swarm: swarm.api, progress });
      return {
        bench: engine === "installed" ? "update" : `update with Docker ${Version}`,
        figures,
      };
    } finally {
      skep.close();
    }
  } finally {
    await lab.down();
  }
}

interface Setup {
  readonly lab: Laboratory;
  readonly skep: EngineCalls;
  readonly swarm: EngineCalls;
  readonly progress: Progress;
}

async function compare({ lab, skep, swarm, progress }: Setup): Promise<readonly Figure[]> {
  for (const [name, api] of Object.entries({ skep, swarm })) {
    progress(`to warm up: ${name} ${formatRound(await updateOnce(lab, api, `${name}-0`))}`);
  }
  const ours: UpdateRound[] = [];
  const swarms: UpdateRound[] = [];
  const raws: number[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const turns = [
      async () => ours.push(await updateOnce(lab, skep, `skep-${round}`)),
      async () => raws.push(await measureRawUpdate(lab.hosts, `raw-${round}`)),
      async () => swarms.push(await updateOnce(lab, swarm, `swarm-${round}`)),
    ];
    // Alternates the order, because each run leaves load for the next one.
    for (const turn of round % 2 === 1 ? turns : turns.reverse()) await turn();
    progress(
      `round ${round}: Skep ${formatRound(ours.at(-1))}; Docker Swarm ${formatRound(swarms.at(-1))}; raw ${String(raws.at(-1)?.toFixed(2))} s`,
    );
  }
  return figuresOf(ours, swarms, median(raws), await updateNomad(lab, progress));
}

/** It starts only now, so that its agents take no processor time from the others. */
async function updateNomad(lab: Laboratory, progress: Progress): Promise<number | undefined> {
  await using nomad = await NomadCluster.form(lab, progress);
  if (nomad === undefined) return undefined;
  const rounds: number[] = [];
  for (let round = 1; round <= NOMAD_ROUNDS; round++) {
    const tookS = await measureNomadUpdate(lab.hosts, nomad, `nomad-${round}`);
    progress(`round ${round}: Nomad ${tookS.toFixed(2)} s`);
    rounds.push(tookS);
  }
  return median(rounds);
}

/** Nothing else runs on the engines meanwhile. */
async function updateOnce(lab: Laboratory, api: EngineCalls, run: string): Promise<UpdateRound> {
  const containers = await HostContainers.watch(lab.hosts, run);
  try {
    const update = new RollingUpdate(api, containers, run);
    const round = await update.measure();
    await update.remove();
    return round;
  } finally {
    containers.close();
  }
}

/** Tags the same image with a second name. */
async function tagNewImage(lab: Laboratory): Promise<void> {
  const [repo = "", tag = ""] = NEW_IMAGE.split(":");
  for (const { dockerSocket } of lab.hosts) {
    const engine = new EngineCalls(dockerSocket);
    await engine.call("POST", `/images/${OLD_IMAGE}/tag?repo=${repo}&tag=${tag}`);
    engine.close();
  }
}

function figuresOf(
  ours: readonly UpdateRound[],
  swarms: readonly UpdateRound[],
  raw: number,
  nomad: number | undefined,
): readonly Figure[] {
  const skep = median(ours.map(({ replacedS }) => replacedS));
  const swarm = median(swarms.map(({ replacedS }) => replacedS));
  const skepCompleted = median(ours.map(({ completedS }) => completedS));
  const swarmCompleted = median(swarms.map(({ completedS }) => completedS));
  return [
    {
      name: "skep_s",
      value: skep,
      unit: "s",
      peers: [
        { name: "straight to the engines", value: raw, target: 1.05 },
        { name: "Docker Swarm", value: swarm, target: AHEAD },
        ...peerIf("Nomad", nomad, AHEAD),
      ],
    },
    {
      name: "skep_completed_s",
      value: skepCompleted,
      unit: "s",
      peers: [{ name: "Docker Swarm", value: swarmCompleted, target: AHEAD }],
      note: "monitor period included",
    },
  ];
}

function formatRound({ replacedS, completedS }: Partial<UpdateRound> = {}): string {
  return `${String(replacedS?.toFixed(2))} s (completed ${String(completedS?.toFixed(2))} s)`;
}
