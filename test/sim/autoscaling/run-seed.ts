/**
 * A week of a service whose load follows the time of day, with noise. Meanwhile it is deployed and rolled back,
 * leaders change, hosts are lost, and the load surges.
 */
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { replicaCount } from "../../../shared/model/scaling.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { RunOptions, RunReport } from "../operation-seeds.js";
import { pick } from "../pick.js";
import type { Violation } from "../whole/check-context.js";
import { SERVICE } from "./simulated-load.js";
import { HOSTS, Site, type Target } from "./site.js";

const MIN = 2;
const MAX = 30;
const DOWN_AFTER_MS = 5 * MINUTE_MS;
const NIGHT_DEMAND = 1;
const NOON_DEMAND = 12;
/** Each measurement differs from the demand by up to this share. */
const NOISE = 0.25;
const SURGE = 2;
/** Each round has one event, and then enough time for the number to settle. */
const ROUND_MS = 30 * MINUTE_MS;
const TARGET_KINDS: readonly Target[] = ["cpu", "requests", "cmd"];

export function replayOf(seed: number): string {
  return `npm run sim -- --scaling --from ${seed} --seeds 1 --trace`;
}

export async function runSeed(
  seed: number,
  { only, print }: RunOptions = {},
  durationMs = 7 * DAY_MS,
): Promise<RunReport> {
  const target = TARGET_KINDS[seed % TARGET_KINDS.length]!;
  const labels = { "skep.min-available": "1" };
  await using site = await Site.start({ target, min: MIN, max: MAX, labels, seed: `week ${seed}` });
  const week = new Week(site, seededRandom(`week ${seed}`), print);
  for (let round = 0; round < durationMs / ROUND_MS && week.violation === undefined; round++)
    await week.playRound(round, only?.includes(round) !== false);
  const fingerprint = site.world.store.stateHash();
  return { seed, violation: week.violation, fingerprint, completed: week.completed };
}

class Week {
  violation: Violation | undefined;
  readonly completed: string[] = [];
  readonly #site: Site;
  readonly #random: Random;
  readonly #print: RunOptions["print"];
  #factor = 1;
  #version = 0;
  #electedMs = 0;
  /** The last time at which a surge began, a host was lost or a release crashed. More replicas may then be right. */
  #disturbedMs = -Infinity;
  #last: { readonly atMs: number; readonly isIncrease: boolean } | undefined;

  readonly #events = {
    deployment: () => this.#site.deploy(`app-${++this.#version}`),
    "failed deployment": () => this.#site.deploy("missing"),
    rollback: async () => {
      await this.#events.deployment();
      await this.#site.world.wait(this.#random.below(5 * MINUTE_MS));
      await this.#site.world.rollBack(SERVICE);
    },
    canaries: async () => {
      await this.#site.deploy(`app-${++this.#version}`, { "skep.canary": "1" });
      await this.#site.world.wait(this.#random.below(10 * MINUTE_MS));
      await this.#site.deploy(`app-${this.#version}`, { "skep.canary": "0" });
    },
    election: async () => {
      await this.#site.elect();
      this.#electedMs = this.#site.world.clock.nowMs();
    },
    "lost host": async () => {
      const host = pick(this.#random, HOSTS);
      this.#disturbedMs = this.#site.world.clock.nowMs();
      await this.#site.loseHost(host);
      await this.#site.world.wait(this.#random.below(10 * MINUTE_MS));
      await this.#site.returnHost(host);
    },
    surge: async () => {
      this.#disturbedMs = this.#site.world.clock.nowMs();
      this.#factor = SURGE;
      await this.#site.world.wait(MINUTE_MS);
      if (this.#site.ready < this.#demand() * 0.75)
        this.#fail("a surge is met within a minute", `${this.#site.ready} tasks are ready`);
      this.#factor = 1;
    },
  };

  constructor(site: Site, random: Random, print: RunOptions["print"]) {
    this.#site = site;
    this.#random = random;
    this.#print = print;
    const noise = random.fork("noise");
    site.load.demand = () => this.#demand() * (1 + NOISE * (noise.below(2_001) / 1_000 - 1));
    site.load.hasBacklog = true;
    site.load.startUpMs = 20 * SECOND_MS;
    site.world.store.watch(({ events }) => {
      for (const { after, before, type } of events)
        if (type === "service" && before?.frame.Name === SERVICE && after !== undefined)
          this.#checkChange(replicaCount(before.frame), after.version !== before.version);
    });
  }

  async playRound(round: number, hasEvent: boolean): Promise<void> {
    const { world } = this.#site;
    const event = pick(this.#random, Object.keys(this.#events)) as "surge";
    await world.wait(this.#random.below(5 * MINUTE_MS) + MINUTE_MS);
    if (hasEvent) {
      this.#log(`round ${round}: ${event}`);
      await this.#events[event]();
      this.completed.push(event);
    }
    await world.wait((round + 1) * ROUND_MS - world.clock.nowMs());
    const { findings, ready, replicas } = this.#site;
    const demand = this.#demand();
    if (ready < demand / 1.25 || replicas > Math.max(MIN, demand * 1.25 + 1.5))
      this.#fail("the number follows the load", `${ready} of ${replicas} are ready for ${demand}`);
    if (findings.length > 0) this.#fail("a healthy service has no problem", findings[0]!.cause);
  }

  /** The simulation begins in the morning, when the load rises fastest. */
  #demand(): number {
    const timeOfDay = (this.#site.world.clock.nowMs() + 4 * HOUR_MS) / DAY_MS;
    const share = (1 - Math.cos(2 * Math.PI * timeOfDay)) / 2;
    return this.#factor * (NIGHT_DEMAND + share * (NOON_DEMAND - NIGHT_DEMAND));
  }

  #checkChange(from: number, isUpdate: boolean): void {
    const { replicas: to, service, world } = this.#site;
    const atMs = world.clock.nowMs();
    if (to < MIN || to > MAX) this.#fail("the number stays within its bounds", `${to}`);
    if (to === from) return;
    const change = `${from} to ${to}: ${service.scaling?.changes.at(-1)?.reason ?? ""}`;
    this.#log(change);
    if (isUpdate) this.#fail("updates and rollbacks keep the number", `${from} to ${to}`);
    const isIncrease = to > from;
    const isReversal =
      this.#last?.isIncrease === !isIncrease && atMs - this.#last.atMs < DOWN_AFTER_MS;
    const hasCause = isIncrease && atMs - this.#disturbedMs < MINUTE_MS;
    if (isReversal && !hasCause) this.#fail("no change is reversed within its window", change);
    if (!isIncrease && atMs - this.#electedMs < DOWN_AFTER_MS)
      this.#fail("a new leader removes no replica", change);
    this.#last = { atMs, isIncrease };
    this.completed.push(isIncrease ? "increase" : "decrease");
  }

  #fail(property: string, detail: string): void {
    this.#log(`VIOLATED: ${property}: ${detail}`);
    this.violation ??= { property, detail };
  }

  #log(line: string): void {
    const minutes = this.#site.world.clock.nowMs() / MINUTE_MS;
    this.#print?.(
      `${minutes.toFixed(2).padStart(9)} min  demand ${this.#demand().toFixed(1)}  ${line}`,
    );
  }
}
