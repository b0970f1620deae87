/**
 * Services created and updated on three managers: Skep, Docker Swarm and Nomad, one after the other
 * on the same hosts.
 *
 * 64 writers run on the leader's host. Each creates a service or job without replicas, reads it and
 * updates it.
 *
 * To be faster, another thread on a free core could parse and validate requests.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { NOMAD_HTTP_PORT, NomadCluster } from "./nomad/nomad-cluster.js";
import { peerIf } from "./peer-cluster.js";
import type { Progress, Report } from "./report.js";
import { SwarmMode } from "./update/swarm-mode.js";

const LOAD = fileURLToPath(new URL("./writes/load-main.js", import.meta.url));
const MANAGERS = 3;
const TARGET = 2;

export async function benchWrites(progress: Progress): Promise<Report> {
  const dir = join(tmpdir(), `skep-writes-${process.pid}`);
  await using lab = await Laboratory.up({
    dir,
    hosts: MANAGERS,
    managers: MANAGERS,
    log: progress,
  });
  const load = async (who: string, host: string, ...target: readonly string[]): Promise<number> => {
    const perSecond = Number(
      await runProgram(lab.commandFor(host, [process.execPath, LOAD, ...target])),
    );
    progress(`${who}: ${perSecond.toFixed(0)} writes per second`);
    return perSecond;
  };
  const loadSwarm = async (): Promise<number> => {
    await using swarm = await SwarmMode.form(lab.hosts, MANAGERS);
    const host = await swarm.leader();
    return await load(swarm.name, host, "swarm", lab.host(host).dockerSocket);
  };
  const loadNomad = async (): Promise<number | undefined> => {
    await using nomad = await NomadCluster.form(lab, progress, { servers: MANAGERS });
    if (nomad === undefined) return undefined;
    const host = await nomad.leader();
    return await load(nomad.name, host, "nomad", `${lab.host(host).address}:${NOMAD_HTTP_PORT}`);
  };
  // The host that has created the cluster leads it.
  const value = await load("Skep", "host1", "swarm", lab.host("host1").skepSocket);
  for (const { name } of lab.hosts) await lab.kill(name, "skepd");
  const peers = [
    ...peerIf("Nomad", await loadNomad(), TARGET),
    ...peerIf("Docker Swarm", await loadSwarm(), TARGET),
  ];
  return { bench: "writes", figures: [{ name: "writes_per_s", value, unit: "/s", peers }] };
}
