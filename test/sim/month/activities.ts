/** What the operator of a healthy site does. Each activity makes the writes of its command. */
import { beginDrain } from "../../../manager/features/drain/drains.js";
import { updateReboot } from "../../../manager/features/reboot/update-reboot.js";
import { runningOperations } from "../../../manager/leader/operations/core/read-operations.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { newId } from "../../../shared/model/ids.js";
import type { Availability } from "../../../shared/model/node.js";
import { holdsResources } from "../../../shared/model/resources.js";
import type { Random } from "../../../shared/ports/random.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { pick } from "../pick.js";
import { nextVersion } from "../releases/versions.js";
import { cutPower } from "../whole/faults.js";
import { EDITS } from "../whole/specs.js";
import { become, update } from "../whole/user-requests.js";
import { REPLICATED_DATABASE } from "./services.js";
import type { Site } from "./site.js";

const BOOT_MS = { min: 40 * SECOND_MS, max: 150 * SECOND_MS };
const MAINTENANCE_MS_MAX = 5 * MINUTE_MS;
const ADMINISTRATOR = { User: "local", Role: "admin", Address: "", Agent: "" } as const;

export const ACTIVITIES = {
  deployment: deploy,
  "update of the database": updateDatabase,
  drain: maintainHost,
  reboot: (site, random) => reboot(site, pick(random, site.cluster.workers), random),
  "cluster reboot": rebootCluster,
} satisfies Record<string, (site: Site, random: Random) => Promise<void>>;

export type Activity = keyof typeof ACTIVITIES;

export function electAnother(cluster: SimCluster, random: Random): void {
  const { leader, managers } = cluster;
  const candidates = managers.filter(
    (manager) => manager !== leader && manager.process !== undefined,
  );
  cluster.elect(managers.indexOf(pick(random, candidates)));
}

/** @returns a function that starts the host again */
export function switchOff(cluster: SimCluster, worker: SimWorker, random: Random): () => void {
  const manager = cluster.managers.find(({ host }) => host === worker.name);
  if (manager === cluster.leader) electAnother(cluster, random);
  manager?.kill();
  const startWorker = cutPower(worker);
  return () => {
    manager?.start();
    startWorker();
  };
}

async function deploy(site: Site, random: Random): Promise<void> {
  site.version = { ...nextVersion(site.version, random), defect: undefined };
  await site.world.deployWithoutFaults(site.version);
}

async function updateDatabase(site: Site, random: Random): Promise<void> {
  await site.write((tx) => {
    const service = tx.view.serviceByName(REPLICATED_DATABASE)!;
    tx.apply(update(tx.view, service, (spec) => EDITS.force(spec, random), tx.atMs));
  });
}

/** `skep node drain --take-volumes`, and some work on the host. */
async function maintainHost(site: Site, random: Random): Promise<void> {
  const { cluster, world } = site;
  const worker = pick(random, cluster.workers);
  const origin = { id: newId(random), by: ADMINISTRATOR };
  await site.write((tx) =>
    beginDrain(tx, origin, [tx.view.node(worker.nodeId)!], { TakeVolumes: "single" }),
  );
  await site.awaitEnd(() =>
    runningOperations(cluster.view, "drain").map(({ operation }) => operation.ID),
  );
  await world.advance(random.below(MAINTENANCE_MS_MAX));
  await setAvailability(site, worker, "active");
}

/** `reboot` on the host: a leader hands over, and `skepd` reports the shutdown as its last act. */
async function reboot(site: Site, worker: SimWorker, random: Random): Promise<void> {
  const { cluster, world } = site;
  world.context.log(`${worker.name} reboots`);
  const switchOn = switchOff(cluster, worker, random);
  await world.advance(100);
  cluster.leader?.hostShutsDown(worker.name);
  await world.advance(BOOT_MS.min + random.below(BOOT_MS.max - BOOT_MS.min));
  switchOn();
  await site.awaitEnd(() =>
    cluster.view.node(worker.nodeId)?.status.state === "ready"
      ? []
      : [`${worker.name} is not ready`],
  );
}

/** The steps of `cli/cluster/reboot/host-turn.ts`, for each host. */
async function rebootCluster(site: Site, random: Random): Promise<void> {
  const { cluster } = site;
  const Holder = newId(random);
  await site.write((tx) => updateReboot(tx, { Holder, Action: "acquire", Version: 0 }));
  for (const worker of cluster.workers.toReversed()) {
    const Turn = { NodeID: worker.nodeId, Availability: "active", Ready: {} } as const;
    const Progress = { Done: [], Commands: {}, Turn };
    await site.write((tx) => updateReboot(tx, { Holder, Action: "renew", Progress }));
    await setAvailability(site, worker, "drain");
    await site.awaitEnd(() =>
      cluster.view
        .tasksOfNode(worker.nodeId)
        .filter(holdsResources)
        .map(({ id }) => `${id} has not ended`),
    );
    await reboot(site, worker, random);
    await setAvailability(site, worker, "active");
    await site.awaitEnd(() => incompleteServices(cluster));
  }
  await site.write((tx) => updateReboot(tx, { Holder, Action: "finish" }));
}

function incompleteServices({ view }: SimCluster): string[] {
  return view
    .services()
    .filter(
      ({ frame, id }) =>
        view.countTasksOfService(id).running < (frame.Mode?.Replicated?.Replicas ?? 0),
    )
    .map(({ id }) => `${id} lacks tasks`);
}

function setAvailability(
  site: Site,
  { nodeId }: SimWorker,
  availability: Availability,
): Promise<void> {
  return site.write((tx) => tx.apply(become(tx.view.node(nodeId)!, availability)));
}
