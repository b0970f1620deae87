/** One run of the simulation of releases: rounds of concurrent commands and faults, each followed by the final checks. */
import { stackContent } from "../../../manager/features/stacks/releases/core/stack-content.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { RaftConsensus } from "../agreement/raft-consensus.js";
import {
  type Fault,
  HARMLESS,
  LEADER_HANGS,
  LEADER_LOST,
  LOSE_ENGINE,
  LOSE_HOST,
} from "../cluster/faults.js";
import type { RunOptions, RunReport } from "../operation-seeds.js";
import { pick } from "../pick.js";
import { consensusPlanOf } from "../whole/consensus-plan.js";
import { cutPower, FAULTS } from "../whole/faults.js";
import { MANAGER_FAULTS } from "../whole/manager-faults.js";
import { FIRST_VERSION, nextVersion, STACK } from "./versions.js";
import { World } from "./world.js";

const ROUNDS = 2;
const NOTICED_WITHIN_MS = 2_000;
const EVENTS_PER_ROUND = 10;
const COMMANDS_PER_ROUND_MAX = 3;
/** A deployment takes about 20 s, so several events fall into each. */
const PAUSE_MS_MAX = 10_000;

/** Skep cannot tell containers that die on a healthy host from a release that crashes. */
const OUTAGES = [
  ...HARMLESS.filter(({ name }) => name !== "containers die"),
  ...LOSE_HOST,
  FAULTS["a host loses power"]!,
];

/** The groups are equally likely. */
type FaultGroups = Readonly<Record<"elections" | "engines" | "outages", readonly Fault[]>>;

export async function runSeed(seed: number, { only, print }: RunOptions = {}): Promise<RunReport> {
  const raft = consensusPlanOf(seed)?.settings;
  const world = await World.start({
    seed: `releases ${seed}`,
    print,
    ...(raft && { consensus: (context) => new RaftConsensus(context, raft) }),
  });
  const elections = raft
    ? Object.values(MANAGER_FAULTS)
    : [LEADER_LOST, LEADER_HANGS, FAULTS["another leads"]!];
  world.context.crashesWithoutDatabase = seed % 2 === 0;
  const run = new Run(world, { outages: OUTAGES, elections, engines: LOSE_ENGINE }, only);
  for (let round = 0; round < ROUNDS; round++)
    await run.playRound(round, seededRandom(`releases ${seed}/round ${round}`));
  // The cluster may not have noticed a fault that was the last event.
  await world.advance(NOTICED_WITHIN_MS);
  await world.checkStack();
  // The outage needs a good former version. A bad one that was never judged would not recover from it.
  for (const tag of [run.version.tag + 1, run.version.tag + 2])
    await world.deployWithoutFaults({ ...run.version, tag, defect: undefined });
  await run.loseOutsideDatabase(seededRandom(`releases ${seed}/outside`));
  const { cluster, ended, violation } = world;
  return {
    seed,
    violation,
    fingerprint: `${cluster.store.stateHash()} ${cluster.nowMs}`,
    completed: ended.map(({ Kind, State }) => `${Kind} (${State})`),
  };
}

export function replayOf(seed: number): string {
  return `npm run sim -- --releases --from ${seed} --seeds 1 --trace`;
}

class Run {
  /** The newest version that a client has tried to deploy. */
  version = FIRST_VERSION;
  readonly #world: World;
  readonly #faults: FaultGroups;
  readonly #only: RunOptions["only"];
  readonly #repairs = new Set<() => void>();

  constructor(world: World, faults: FaultGroups, only: RunOptions["only"]) {
    this.#world = world;
    this.#faults = faults;
    this.#only = only;
  }

  async playRound(round: number, plan: Random): Promise<void> {
    const world = this.#world;
    const laterCommands = Array.from({ length: plan.below(COMMANDS_PER_ROUND_MAX) }, () =>
      plan.below(EVENTS_PER_ROUND),
    );
    // Every other round loses a host until its operations have ended.
    const lossIndex = plan.below(2 * EVENTS_PER_ROUND);
    let returnHost: (() => void) | undefined;
    for (let index = 0; index < EVENTS_PER_ROUND; index++) {
      const number = round * EVENTS_PER_ROUND + index;
      const random = plan.fork(`event ${index}`);
      await world.advance(random.below(PAUSE_MS_MAX));
      if (world.violation !== undefined || this.#only?.includes(number) === false) continue;
      world.context.log(`event ${number}`);
      if (index === 0 || laterCommands.includes(index)) this.#command(random);
      else if (index === lossIndex) returnHost = this.#loseHost(random);
      else this.#fault(random, pick(random, Object.values(this.#faults)));
    }
    for (const repair of this.#repairs) repair();
    if (world.cluster.leader === undefined) world.cluster.elect(0);
    await world.awaitOperations();
    returnHost?.();
    await world.checkStack();
  }

  /**
   * Lets the database outside the cluster fail during the watch of a good release, with an election meanwhile.
   * An outage that ends during the undo looks like a release that the undo has cured, so none has that length.
   */
  async loseOutsideDatabase(random: Random): Promise<void> {
    const world = this.#world;
    const { cluster, context } = world;
    const live = stackContent(cluster.view, STACK).digest;
    const forMs = pick(random, [1_000, 120_000]) + random.below(25_000);
    await world.advance(random.below(20_000));
    context.log(`fault: the database outside the cluster is lost for ${forMs} ms`);
    context.isOutsideDatabaseUp = false;
    cluster.clock.after(forMs, () => void (context.isOutsideDatabaseUp = true));
    await world.advance(random.below(60_000));
    this.#fault(random, this.#faults.elections);
    await world.until(() => context.isOutsideDatabaseUp && this.#repairs.size === 0);
    if (cluster.leader === undefined) cluster.elect(0);
    await world.awaitOperations();
    if (world.violation === undefined && stackContent(cluster.view, STACK).digest !== live)
      context.reportViolation("no good release is undone", "it has not returned after the outage");
  }

  #command(random: Random): void {
    const { clients } = this.#world;
    if (this.version !== FIRST_VERSION && random.below(5) === 0) return clients.rollBack();
    this.version = nextVersion(this.version, random);
    const fate = random.below(10);
    clients.deploy(this.version, {
      ...(fate === 0 && { vanishesBeforeStart: true }),
      ...(fate >= 8 && { cancelsAfterMs: random.below(20_000) }),
    });
  }

  #loseHost(random: Random): () => void {
    const { context } = this.#world;
    const host = pick(random, context.workers);
    context.log(`fault: ${host.name} is lost`);
    return cutPower(host);
  }

  #fault(random: Random, faults: readonly Fault[]): void {
    const { cluster, context } = this.#world;
    const {
      begin,
      lastsMs: [leastMs, mostMs],
      name,
    } = pick(random, faults);
    const forMs = leastMs + random.below(mostMs - leastMs);
    context.log(`fault: ${name} for ${forMs} ms`);
    const repair = begin(cluster, random);
    const repairOnce = (): void => {
      if (this.#repairs.delete(repairOnce)) repair();
    };
    this.#repairs.add(repairOnce);
    cluster.clock.after(forMs, repairOnce);
  }
}
