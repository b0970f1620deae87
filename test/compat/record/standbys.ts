/**
 * Records two hosts after a release, a takeover and a switch of a volume with a standby. The manager is the
 * standby, so that opening its sample starts no fence. It needs a laboratory.
 */
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { BackupClient } from "../../backups/backup-client.js";
import type { TestCluster } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { type Manager, skep } from "../skep-line.js";
import { storedRecords } from "../stored-records.js";
import { managerOf, nodeIdOf, saveSample, settledState } from "./recording.js";

/** The archive beside the sample has the primary's pool, fence and moments. The volume has the file `text`. */
export const PRIMARY_SAMPLE = {
  archive: "standbys-primary.tar.gz",
  volume: "notes_data",
  text: "a note on bees",
};

function composeFile(version: number): string {
  return `name: notes
x-standby: { max_age: 5m }
services:
  web:
    image: skep/busybox:1
    command: [sleep, "1000000"]
    stop_signal: SIGKILL
    environment: { VERSION: "${version}" }
    volumes: ["data:/data"]
    deploy: { update_config: { monitor: 1s } }
volumes:
  data:
`;
}

/** @param cluster of two hosts, with one manager */
export async function recordStandbys(folder: string, cluster: TestCluster): Promise<void> {
  const { archive, text, volume } = PRIMARY_SAMPLE;
  const manager = managerOf(cluster);
  const deploy = async (version: number): Promise<void> => {
    const file = join(cluster.dir, "compose.yaml");
    writeFileSync(file, composeFile(version));
    await skep(manager, `deploy --resolve-image never --compose-file ${file}`);
  };
  await skep(manager, "swarm update --snapshot-interval 100 --log-entries-for-slow-followers 20");
  await skep(manager, "node update --availability pause host1");
  await deploy(1);
  await skep(manager, "node update --availability active host1");
  await new BackupClient(cluster).shell("notes_web", `echo ${text} > text`);
  await untilStandby(manager, "host1");
  await deploy(2);
  await cluster.lose("host2");
  await untilTakeOver(manager);
  await cluster.lab.mend("host2");
  await untilStandby(manager, "host2");
  await skep(manager, `volume move --stop --to host2 ${volume}`);
  await untilStandby(manager, "host1");
  // The sample lacks the primary, whose loss would change the records.
  await skep(manager, "swarm update --silence-limit 10m --session-limit 1h");

  const nodeId = await nodeIdOf(manager);
  const state = await settledState(manager);
  const records = await storedRecords(manager.socketPath);
  await cluster.lab.off("host1");
  await cluster.lab.off("host2");
  const files = ["pool/pool.btrfs", "worker/fence.json", "worker/moments.json"];
  const primary = cluster.lab.host("host2").skepData;
  execFileSync("fallocate", ["--dig-holes", join(primary, "pool", "pool.btrfs")]);
  execFileSync("tar", ["-czSf", join(folder, archive), "--numeric-owner", "-C", primary, ...files]);
  const dataDir = cluster.lab.host("host1").skepData;
  rmSync(join(dataDir, "pool"), { recursive: true });
  const host = { skepd: { dataDir }, name: "manager", args: [], nodeId };
  await saveSample(join(folder, "standbys"), [host], { state, records, engine: "docker" });
}

async function currentCopy(manager: Manager): Promise<ClusterVolume | undefined> {
  const copies = await manager.request<ClusterVolume[]>("/skep/v1/volumes?all=1");
  return copies.find(({ Key, Role }) => Key === PRIMARY_SAMPLE.volume && Role === "current");
}

function untilStandby(manager: Manager, Hostname: string): Promise<void> {
  return eventuallyPasses(async () => {
    expect((await currentCopy(manager))?.Standby).toMatchObject({ Hostname, State: "current" });
  });
}

function untilTakeOver(manager: Manager): Promise<void> {
  return eventuallyPasses(async () => {
    expect(await currentCopy(manager)).toMatchObject({ Hostname: "host1", Tasks: ["notes_web.1"] });
    const kinds = (await storedRecords(manager.socketPath)).map(({ kind }) => kind);
    expect(kinds).not.toContain("volume-operation");
  });
}
