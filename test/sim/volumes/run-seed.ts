/** Runs the simulation of volumes for one seed: a few workloads, random events, and the repair. */
import {
  allOperations,
  allVolumes,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { RaftConsensus } from "../agreement/raft-consensus.js";
import type { RunOptions, RunReport } from "../operation-seeds.js";
import { pick } from "../pick.js";
import { consensusPlanOf, settingsOf } from "../whole/consensus-plan.js";
import { hasMinimums } from "../whole/minimums.js";
import { checkStaysOpen } from "./checks/standby-check.js";
import { DIRECTORY_REQUESTS } from "./directory-events.js";
import {
  DISASTERS,
  DISTRIBUTED_REQUESTS,
  DRAINS,
  type Events,
  NODE_CHANGES,
  OUTAGES,
  REQUESTS,
  ROTATIONS,
} from "./random-events.js";
import { closeScene, openScene, type Scene } from "./scene.js";
import { HARMLESS_FAULTS, STANDBY_FAULTS, STANDBY_REQUESTS } from "./standbys/standby-events.js";
import { closeStandbyScene, FASTEST, openStandbyScene } from "./standbys/standby-scene.js";
import { trace } from "./trace.js";
import type { VolumeHost } from "./volume-host.js";
import {
  FIRST_DIRECTORY_SEED,
  FIRST_DISTRIBUTED_SEED,
  FIRST_DRAIN_SEED,
  FIRST_ROTATION_SEED,
  FIRST_STANDBY_SEED,
  type WorkloadName,
  workloadOf,
  WORKLOADS,
} from "./workloads.js";
import { World } from "./world.js";

const EVENTS = 36;
/** An operation takes about as long, so many events interrupt one. */
const PAUSE_MS_MAX = 5_000;
/** With the shorter one, most events interrupt a takeover or a switch. */
const STANDBY_PAUSES_MS = [4_000, 15_000];

interface EventPlan {
  readonly often: Events;
  readonly seldom: Events;
  readonly count: number;
  /** The longest time between two events. */
  readonly pauseMs: number;
}

export async function runSeed(seed: number, { only, print }: RunOptions = {}): Promise<RunReport> {
  if (seed >= FIRST_STANDBY_SEED && seed < FIRST_DIRECTORY_SEED)
    return await runStandbySeed(seed, { only, print });
  const random = seededRandom(`volumes ${seed}/plan`);
  const hasDirectories = seed >= FIRST_DIRECTORY_SEED && seed < FIRST_ROTATION_SEED;
  const hasRotations = seed >= FIRST_ROTATION_SEED && seed < FIRST_DRAIN_SEED;
  const hasDisasters = seed % 3 === 0;
  const isDistributed = seed >= FIRST_DISTRIBUTED_SEED && !hasMinimums(seed);
  const raft = hasDisasters ? undefined : consensusPlanOf(seed)?.settings;
  const world = new World({
    seed: `volumes ${seed}`,
    managers: 3,
    workers: 3 + random.below(2),
    ...(raft && { consensus: (context) => new RaftConsensus(context, raft) }),
  });
  if (print !== undefined) trace(world, print);
  const names = (Object.keys(WORKLOADS) as WorkloadName[]).filter(
    (name) =>
      workloadOf(name).hasStandby !== true &&
      (name === "quorum") === hasMinimums(seed) &&
      (workloadOf(name).hasDirectory === true) === hasDirectories &&
      (workloadOf(name).distributed !== undefined) === isDistributed,
  );
  const scene = await openScene(world, [
    ...new Set([names[seed % names.length]!, pick(random, names)]),
  ]);
  if (hasDisasters) await scene.user.backUpState();
  for (const { key } of allVolumes(world.view).filter(() => random.below(4) > 0))
    await scene.user.begin({ operation: "backup", volumes: [key] });
  const faults = {
    ...OUTAGES,
    ...(seed % 3 !== 1 && NODE_CHANGES),
    ...(hasDisasters && DISASTERS),
  };
  const hasDrains = seed >= FIRST_DRAIN_SEED && seed < FIRST_DISTRIBUTED_SEED;
  const requests = isDistributed
    ? DISTRIBUTED_REQUESTS
    : {
        ...REQUESTS,
        ...(hasDrains && DRAINS),
        ...(hasRotations && ROTATIONS),
        ...(hasDirectories && DIRECTORY_REQUESTS),
      };
  const events = { often: requests, seldom: faults, count: EVENTS, pauseMs: PAUSE_MS_MAX };
  await runEvents(scene, events, random, only);
  await closeScene(scene);
  return reportOf(seed, world);
}

/** Every fourth seed has only faults that must close no fence, one at a time. Every third has real Raft. */
async function runStandbySeed(seed: number, { only, print }: RunOptions): Promise<RunReport> {
  const random = seededRandom(`standbys ${seed}/plan`);
  const world = new World({
    seed: `standbys ${seed}`,
    managers: 3,
    workers: 2 + random.below(3),
    ...(seed % 3 === 0 && {
      consensus: (context) => new RaftConsensus(context, settingsOf(random)),
    }),
  });
  if (print !== undefined) trace(world, print);
  const rateOf = (): number => pick(random, [1, 1.03, FASTEST]);
  const scene = await openStandbyScene(world, rateOf, seed % 4 === 1 ? "apart" : "together");
  if (seed % 4 === 0) {
    checkStaysOpen(world);
    const events = {
      often: HARMLESS_FAULTS,
      seldom: HARMLESS_FAULTS,
      count: 8,
      pauseMs: PAUSE_MS_MAX,
    };
    await runEvents(scene, events, random, only);
  } else {
    const events = {
      often: STANDBY_FAULTS,
      seldom: STANDBY_REQUESTS,
      count: 24,
      pauseMs: pick(random, STANDBY_PAUSES_MS),
    };
    await runEvents(scene, events, random, only);
  }
  await closeStandbyScene(scene);
  return reportOf(seed, world);
}

function reportOf(seed: number, { cluster, ended, violation }: World): RunReport {
  const completed = ended
    .filter(({ result }) => result === "completed")
    .map(({ by, operation }) => (by === "recovery" ? by : operation));
  return {
    seed,
    violation,
    fingerprint: `${cluster.store.stateHash()} ${cluster.nowMs}`,
    completed,
  };
}

export function replayOf(seed: number): string {
  return `npm run sim -- --volumes --from ${seed} --seeds 1 --trace`;
}

/** All faults are repaired when it returns. */
async function runEvents(
  scene: Scene,
  { count, often, pauseMs, seldom }: EventPlan,
  plan: Random,
  only: RunOptions["only"],
): Promise<void> {
  const { world } = scene;
  const repairs = new Set<() => void>();
  for (let number = 0; number < count; number++) {
    const random = plan.fork(`event ${number}`);
    await world.advance(random.below(pauseMs));
    if (world.violation !== undefined || only?.includes(number) === false) continue;
    const [name, happen] = pick(random, Object.entries(random.below(5) < 3 ? often : seldom));
    const host = pickHost(scene, random);
    const repairWithin = (ms: number, repair: () => void): void => {
      const once = (): void => {
        if (!repairs.delete(once)) return;
        world.log(`event ${number} is repaired`);
        repair();
      };
      repairs.add(once);
      world.cluster.clock.after(random.below(ms), once);
    };
    world.log(`event ${number}: ${name} (${host.name})`);
    await happen({ ...scene, random, host, repairWithin });
  }
  for (const repair of repairs) repair();
}

function pickHost({ current, world }: Scene, random: Random): VolumeHost {
  const nodeIds = allOperations(world.view).map(({ nodeId }) => nodeId);
  const busy = world.hosts.filter(({ worker }) => nodeIds.includes(worker.nodeId));
  return pick(random, [
    ...world.hosts,
    ...busy,
    ...current.all.map(({ host }) => world.host(host)),
  ]);
}
