/** What users, hosts and the network do to an application with a standby. */
import {
  allOperations,
  allVolumes,
} from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { isFromStandby } from "../../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import { LEASE_END_MS } from "../../../../shared/standby/lease-grantor.js";
import { cut, cutHost } from "../../cluster/faults.js";
import type { ProcessClock } from "../../cluster/process-clock.js";
import { pick } from "../../pick.js";
import {
  DRAINS,
  type EventContext,
  type Events,
  NODE_CHANGES,
  OUTAGES,
  REQUESTS,
  switchOff,
} from "../random-events.js";
import type { VolumeHost } from "../volume-host.js";
import type { World } from "../world.js";
import { awaitProtection, rolesOf } from "./standby-scene.js";

type Repair = () => void;

/** Long enough for a takeover, and for a standby to become too old. */
const OUTAGE_MS = 45_000;
const RESTART_MS = 2_000;

export const STANDBY_REQUESTS: Events = {
  ...chosen(REQUESTS, ["backup", "move", "cancel", "update"]),
  ...chosen(NODE_CHANGES, ["drain", "activate"]),
  ...DRAINS,
  // Without a standby nothing fences a lost host, so these two could give a volume a second writer.
  async "restore or revert"(context) {
    if (allVolumes(context.world.view).some(({ standby }) => standby?.node === undefined)) return;
    await REQUESTS[pick(context.random, ["restore", "revert"])]!(context);
  },
  async "start the standby"({ random, user, world }) {
    const { key } = pick(random, allVolumes(world.view));
    await user.begin({ operation: "revert", volumes: [key], fromStandby: true });
  },
  "set the line": ({ random, user }) => user.setStandbys(random.below(3) > 0),
  "wait for a standby": async ({ user, world }) => {
    await user.setStandbys(true);
    for (const host of world.hosts) await user.setAvailability(host, "active");
    await world.advance(10_000);
  },
};

export const STANDBY_FAULTS: Events = {
  ...chosen(OUTAGES, [
    "another leads",
    "leader killed",
    "leader cut off",
    "leader hangs",
    "a container dies",
    "partition",
    "reboot",
    "power failure",
    "calls fail",
    "answers are lost",
  ]),
  "cut in one direction": lasting(({ host, random, world }) => {
    const { managers, network } = world.cluster;
    const others = [...managers.map((one) => one.host), ...world.hosts.map(({ name }) => name)];
    const isOutward = random.below(2) === 0;
    return cut(
      others
        .filter((other) => other !== host.name && random.below(5) > 0)
        .map((other) =>
          isOutward ? network.link(host.name, other) : network.link(other, host.name),
        ),
    );
  }),
  "cut from the standby": lasting(({ world }) => {
    const { primary, standby = primary } = rolesOf(world);
    return cutBetween(world, [primary.name], [standby.name]);
  }),
  "cut from the managers": lasting(({ host, world }) => cutFromManagers(world, host)),
  "the standby is lost": lasting(loseStandby),
  "the quorum is lost": lasting(({ world }) => loseQuorum(world)),
  "skepd is paused": lasting(({ host }) => pauseProcess(host.worker.process)),
  "skepd is killed": lasting(({ host }) => killDaemon(host)),
  "the renewer is paused": lasting(({ world }) => pauseProcess(renewerOf(world).process)),
  "the renewer is killed": ({ world }) => renewerOf(world).kill(),
  "the primary hangs": lasting(({ world }) => {
    const processes = [rolesOf(world).primary.worker.process, renewerOf(world).process];
    const repairs = processes.map(pauseProcess);
    return () => repairs.forEach((repair) => repair());
  }),
  async "a fault follows the loss of the primary"(context) {
    const { random, repairWithin, world } = context;
    const { primary, standby = primary } = rolesOf(world);
    const lose = pick(random, [
      () => switchOff(world, primary),
      () => cutFromManagers(world, primary),
      () => pauseProcess(primary.worker.process),
    ]);
    const repair = lose();
    await world.until(() => allOperations(world.view).some(isFromStandby), OUTAGE_MS / 2);
    await world.advance(random.below(LEASE_END_MS));
    repairWithin(pick(random, [RESTART_MS, OUTAGE_MS]), repair);
    const next = pick(random, ["reboot", "another leads", "leader killed", "answers are lost"]);
    await OUTAGES[next]!({ ...context, host: standby });
  },
  async "a host shuts down"({ host, repairWithin, world }) {
    await shutDown(world, host);
    repairWithin(OUTAGE_MS, switchOff(world, host));
  },
};

/** Each of them must close no fence, if it happens alone. */
export const HARMLESS_FAULTS: Events = {
  "the quorum is lost": alone(OUTAGE_MS, ({ world }) => loseQuorum(world)),
  "the standby is lost": alone(OUTAGE_MS, loseStandby),
  "the standby is cut off": alone(OUTAGE_MS, ({ world }) =>
    cutHost(world.cluster, rolesOf(world).standby!.name),
  ),
  "skepd restarts": alone(RESTART_MS, ({ host }) => killDaemon(host)),
  "the renewer is killed": alone(RESTART_MS, ({ world }) => {
    renewerOf(world).kill();
    return () => undefined;
  }),
};

export function cutBetween(
  { cluster: { network } }: World,
  hosts: readonly string[],
  others: readonly string[],
): Repair {
  return cut(hosts.flatMap((a) => others.flatMap((b) => [network.link(a, b), network.link(b, a)])));
}

export function cutFromManagers(world: World, { name }: VolumeHost): Repair {
  const managers = world.cluster.managers.map(({ host }) => host);
  return cutBetween(world, [name], managers);
}

export function loseQuorum({ cluster }: World): Repair {
  const { managers } = cluster;
  const lost = managers.filter((manager, i) => i > 0 || manager === cluster.leader);
  for (const manager of lost) manager.kill();
  return () => {
    for (const manager of lost) manager.start();
    if (cluster.leader === undefined) cluster.elect(managers.length - 1);
  };
}

export function killDaemon({ worker }: VolumeHost): Repair {
  if (worker.process === undefined) return () => undefined;
  worker.kill();
  // A host without power starts no daemon.
  return () => {
    if (worker.engine.availability === "there") worker.start();
  };
}

export function pauseProcess(process: ProcessClock | undefined): Repair {
  process?.stop();
  return () => process?.resume();
}

/** What `skepd` does before its host goes off. */
export async function shutDown(world: World, { name, standby, worker }: VolumeHost): Promise<void> {
  if (worker.process?.state !== "awake") return;
  let hasEnded = false;
  void standby!.daemon.rounds.beforeShutdown().then(() => (hasEnded = true));
  await world.until(() => hasEnded, OUTAGE_MS);
  const { leader, network } = world.cluster;
  if (leader?.process?.state === "awake" && network.isOpen(name, leader.host))
    leader.hostShutsDown(name);
}

function loseStandby({ random, world }: EventContext): Repair {
  return switchOff(world, rolesOf(world).standby ?? pick(random, world.hosts));
}

function renewerOf(world: World) {
  return rolesOf(world).primary.standby!.renewer;
}

function lasting(begin: (context: EventContext) => Repair): Events[string] {
  return (context) => context.repairWithin(OUTAGE_MS, begin(context));
}

function alone(longestMs: number, begin: (context: EventContext) => Repair): Events[string] {
  return async (context) => {
    const { random, world } = context;
    const repair = begin(context);
    await world.advance(random.below(longestMs));
    repair();
    await world.until(() => world.hosts.every(({ connectedMs }) => connectedMs > 5_000), OUTAGE_MS);
    await awaitProtection(world);
  };
}

function chosen(events: Events, names: readonly string[]): Events {
  return Object.fromEntries(names.map((name) => [name, events[name]!]));
}
