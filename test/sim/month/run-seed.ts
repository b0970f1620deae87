/**
 * A month of healthy operation. Every six hours an activity begins, shortly before the backups and the job
 * are due. Once the site is at rest, the wall clock skips to the next round.
 */
import { DAY_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { RunOptions, RunReport } from "../operation-seeds.js";
import { pick } from "../pick.js";
import { ACTIVITIES, type Activity, electAnother } from "./activities.js";
import { ROUND_MS } from "./services.js";
import { Site } from "./site.js";

const ROUNDS = (30 * DAY_MS) / ROUND_MS;
const ROUNDS_PER_WEEK = (7 * DAY_MS) / ROUND_MS;
const DAILY_WORK: readonly Activity[] = [
  "deployment",
  "deployment",
  "update of the database",
  "drain",
  "reboot",
];
/** The leader's loops notice within this time that the wall clock has skipped. */
const LEAD_MS = MINUTE_MS;
const ELECTION_WITHIN_MS = 3 * MINUTE_MS;

export async function runSeed(seed: number, { only, print }: RunOptions = {}): Promise<RunReport> {
  const site = await Site.start(`month ${seed}`, print);
  const { cluster, completed, world } = site;
  for (let round = 0; round < ROUNDS && world.violation === undefined; round++) {
    if (only?.includes(round) === false) continue;
    const random = seededRandom(`month ${seed}/round ${round}`);
    const activity = round % ROUNDS_PER_WEEK === 1 ? "cluster reboot" : pick(random, DAILY_WORK);
    world.context.log(`round ${round}: ${activity}`);
    await playRound(site, activity, random);
  }
  const fingerprint = `${cluster.store.stateHash()} ${cluster.nowMs}`;
  return { seed, violation: world.violation, fingerprint, completed };
}

export function replayOf(seed: number): string {
  return `npm run sim -- --month --from ${seed} --seeds 1 --trace`;
}

export async function playRound(site: Site, activity: Activity, random: Random): Promise<void> {
  const { cluster, completed, world } = site;
  const { clock } = cluster;
  const dueMs = Math.ceil(clock.wallMs() / ROUND_MS) * ROUND_MS;
  clock.shiftWall(dueMs - LEAD_MS - clock.wallMs());
  // A new leader begins every wait again, which could hide a false alarm. So most rounds have no election.
  if (random.below(3) === 0)
    clock.after(random.below(ELECTION_WITHIN_MS), () => {
      world.context.log("another manager leads");
      electAnother(cluster, random.fork("election"));
      completed.push("election");
    });
  await world.advance(random.below(1.5 * LEAD_MS));
  await ACTIVITIES[activity](site, random);
  await world.until(() => clock.wallMs() > dueMs);
  await site.awaitRest();
  completed.push(activity);
}
