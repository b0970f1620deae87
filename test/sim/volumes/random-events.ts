/** What users, hosts and the network do in a run. The seed chooses the events and their objects. */
import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import {
  allOperations,
  allVolumes,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Volume } from "../../../shared/records/volume.js";
import { cutHost } from "../cluster/faults.js";
import { pick } from "../pick.js";
import { cutPower, FAULTS } from "../whole/faults.js";
import type { Backup } from "./facts.js";
import { type CallConditions, GOOD_CONDITIONS } from "./node-calls.js";
import type { Scene } from "./scene.js";
import type { VolumeHost } from "./volume-host.js";

export interface EventContext extends Scene {
  readonly random: Random;
  /** More often one that has a current copy, or runs an operation. */
  readonly host: VolumeHost;
  /** Ends a fault after a random time up to `ms`. */
  readonly repairWithin: (ms: number, repair: () => void) => void;
}

export type Events = Readonly<Record<string, (context: EventContext) => Promise<void> | void>>;

/** Long enough for a recovery. */
const OUTAGE_MS = 50_000;

export const REQUESTS: Events = {
  backup: request("backup", ({ policy }) => policy !== undefined),
  verify: request("verify", hasBackups),
  restore: request("restore", hasBackups, ({ backups }, { random, world }) => ({
    ...(random.below(2) === 0 && { snapshotId: pick(random, backups.snapshots).id }),
    ...(random.below(2) === 0 && { nodeId: pick(random, world.hosts).worker.nodeId }),
  })),
  move: request(
    "move",
    ({ copies }) => copies.length > 0,
    (_volume, { random, world }) => ({
      nodeId: pick(random, world.hosts).worker.nodeId,
      mayStop: true,
    }),
  ),
  revert: request(
    "revert",
    (volume) => keptIds(volume).length > 0,
    (volume, { random }) => ({
      copy: pick(random, keptIds(volume)),
    }),
  ),
  async cancel({ random, user, world }) {
    const keys = allOperations(world.view).flatMap(({ volumes }) => volumes);
    if (keys.length > 0) await user.cancel(pick(random, keys));
  },
  update({ random, user, world }) {
    const services = world.view.services().filter(({ frame }) => !isBackupHelper(frame));
    return user.forceUpdate(pick(random, services).id);
  },
};

export const DISTRIBUTED_REQUESTS: Events = {
  ...REQUESTS,
  restore: request("restore", hasBackups),
  "restore by id": request("restore", hasBackups, ({ backups }, { random }) => ({
    snapshotId: pick(random, backups.snapshots).id,
  })),
  revert: request("revert", ({ content }) => content?.keptId !== undefined),
  "restore beside": request("restore-beside", hasBackups),
  replace: request("restore", hasBackups, () => ({ usesRestoredCopy: true })),
  "remove the restored copies": ({ user }) => user.removeRestoredCopies(),
};

export const OUTAGES: Events = {
  ...Object.fromEntries(
    [
      "another leads",
      "leader killed",
      "leader cut off",
      "leader hangs",
      "connections reset",
      "agent killed",
      "a container dies",
    ].map((name) => [
      name,
      ({ random, repairWithin, world }: EventContext) => {
        const { begin, lastsMs } = FAULTS[name]!;
        repairWithin(lastsMs[1], begin(world.cluster, random));
      },
    ]),
  ),
  partition: ({ host, repairWithin, world }) =>
    repairWithin(OUTAGE_MS, cutHost(world.cluster, host.name)),
  reboot: ({ host, repairWithin }) => repairWithin(3_000, cutPower(host.worker)),
  "power failure": ({ host, repairWithin, world }) =>
    repairWithin(OUTAGE_MS, switchOff(world, host)),
  "calls fail": callsWith({ failedPercent: 25 }),
  "answers are lost": callsWith({ lostAnswersPercent: 25 }),
  "transfers are slow": callsWith({ transferMs: 25_000 }),
  "backups are incomplete": backupsAre("incomplete"),
  "backups are unusable": backupsAre("unusable"),
};

export const DRAINS: Events = {
  "drain with volumes": ({ host, user }) => user.drainWithVolumes(host),
};

export const ROTATIONS: Events = {
  "rotate the key": ({ user }) => user.rotateKey(),
  async "rotate the key during a backup"(context) {
    await REQUESTS["backup"]!(context);
    await context.user.rotateKey();
  },
};

export const NODE_CHANGES: Events = {
  drain: ({ host, user }) => user.setAvailability(host, "drain"),
  async maintenance({ host, repairWithin, user, world }) {
    await user.setAvailability(host, "drain");
    await world.advance(2_000);
    repairWithin(OUTAGE_MS, switchOff(world, host));
  },
  async activate({ user, world }) {
    for (const host of world.hosts) await user.setAvailability(host, "active");
  },
  "join again": ({ host, user }) => user.joinAgain(host),
  "remove former nodes": ({ user }) => user.removeFormerNodes(),
  "remove a node": ({ host, user }) => user.removeNode(host.worker.nodeId),
  async "replace a host"({ host, user, world }) {
    host.destroy();
    await world.until(
      () => world.view.node(host.worker.nodeId)?.status.state !== "ready",
      OUTAGE_MS,
    );
    await user.joinAgain(host);
  },
};

export const DISASTERS: Events = {
  "back up the state": ({ user }) => user.backUpState(),
  "restore the state": ({ user }) => user.restoreState(),
  "lose all hosts": loseAllHosts,
};

export async function loseAllHosts({ user, world }: Scene): Promise<void> {
  for (const host of world.hosts) host.destroy();
  await user.restoreState();
  for (const host of world.hosts) await user.joinAgain(host);
  // The restored state still has the lost nodes as ready.
  await world.advance(1_000);
  await user.removeFormerNodes();
}

/** Unlike in a reboot, nothing closes the host's connections. @returns a function that switches it on */
export function switchOff({ cluster }: Scene["world"], { name, worker }: VolumeHost): () => void {
  const repairs = [cutHost(cluster, name), cutPower(worker)];
  return () => repairs.forEach((repair) => repair());
}

function request(
  operation: OperationRequest["operation"],
  suits: (volume: Volume) => boolean,
  flags?: (volume: Volume, context: EventContext) => Partial<OperationRequest>,
): Events[string] {
  return async (context) => {
    const volumes = allVolumes(context.world.view).filter(suits);
    if (volumes.length === 0) return;
    const volume = pick(context.random, volumes);
    const wanted = { operation, volumes: [volume.key], ...flags?.(volume, context) };
    await context.user.begin(wanted as OperationRequest);
  };
}

function hasBackups({ backups }: Volume): boolean {
  return backups.snapshots.length > 0;
}

function keptIds({ copies }: Volume): readonly string[] {
  return copies.filter(({ role }) => role === "kept").map(({ id }) => id);
}

function callsWith(conditions: Partial<CallConditions>): Events[string] {
  return ({ repairWithin, world }) => {
    Object.assign(world.conditions, conditions);
    repairWithin(20_000, () => Object.assign(world.conditions, GOOD_CONDITIONS));
  };
}

function backupsAre(quality: Backup["quality"]): Events[string] {
  return ({ repairWithin, world: { repository } }) => {
    repository.quality = quality;
    repairWithin(20_000, () => (repository.quality = "good"));
  };
}
