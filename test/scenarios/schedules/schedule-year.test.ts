/**
 * A year of schedules, with elections at the moments of runs, outages and clocks that jump. The expected
 * times are computed here by arithmetic, without the library that the product uses.
 */
import { expect, onTestFinished, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { serviceName } from "../../../shared/model/service.js";
import { patienceMs } from "../../setup/patience.js";
import { byTier } from "../../setup/tier.js";
import { runCommand } from "../commands.js";
import { jobSpec } from "../service-options.js";
import { World } from "../world.js";

const START_MS = Date.UTC(2026, 0, 1);
const SUMMER = { fromMs: Date.UTC(2026, 2, 29, 1), untilMs: Date.UTC(2026, 9, 25, 1) };
const DAYS = Array.from({ length: 370 }, (_, day) => START_MS + day * DAY_MS);
/** Outages and jumps begin and end ten minutes after an hour, so no time is at their edge. */
const REST_MS = 10 * MINUTE_MS;

/** 02:30 in Berlin. In March it is left out, and comes at the change; in October the first counts. */
const NIGHTS = DAYS.map((dayMs) => {
  const [summerMs, winterMs] = [dayMs + 0.5 * HOUR_MS, dayMs + 1.5 * HOUR_MS];
  if (winterMs < SUMMER.fromMs || summerMs >= SUMMER.untilMs) return winterMs;
  return Math.max(summerMs, SUMMER.fromMs);
});
const THIRDS = DAYS.flatMap((dayMs) => [8, 16, 24].map((hour) => dayMs + hour * HOUR_MS));

const BERLIN = { "skep.schedule": "30 2 * * *", "skep.schedule.time-zone": "Europe/Berlin" };
const JOBS = [
  { name: "nightly", times: NIGHTS, maxDelayMs: Infinity, labels: BERLIN },
  {
    name: "punctual",
    times: NIGHTS,
    maxDelayMs: HOUR_MS,
    labels: { ...BERLIN, "skep.schedule.max-delay": "1h" },
  },
  { name: "often", times: THIRDS, maxDelayMs: Infinity, labels: { "skep.schedule": "@every 8h" } },
];

/** Lines `NAME TIME RESULT`, by the rules of the manual. */
class Expectation {
  readonly lines: string[] = [];
  #reachedMs: number;

  constructor(startMs: number) {
    this.#reachedMs = startMs;
  }

  /** @param how `at-once`: no leader saw the times between, so they give one run at most */
  reach(wallMs: number, how: "in-time" | "at-once"): void {
    for (const { maxDelayMs, name, times } of JOBS) {
      const due = times.filter((atMs) => atMs > this.#reachedMs && atMs <= wallMs);
      const late = how === "in-time" ? [] : due.filter((atMs) => wallMs - atMs > maxDelayMs);
      const started = how === "in-time" ? due : due.slice(late.length, late.length + 1);
      this.lines.push(
        ...late.slice(0, 1).map((atMs) => line(name, atMs, "skipped")),
        ...started.flatMap((atMs) => [line(name, atMs, "task"), line(name, atMs, "completed")]),
      );
    }
    this.#reachedMs = Math.max(this.#reachedMs, wallMs);
  }
}

function line(name: string, atMs: number | undefined, what: string): string {
  return `${name} ${new Date(atMs ?? 0).toISOString()} ${what}`;
}

/** A line for each task and for the end of each run. A run without its task in the same write has another. */
function recordRuns(world: World): string[] {
  const lines: string[] = [];
  world.store.watch(({ events }) => {
    for (const event of events) {
      if (event.type === "task" && event.before === undefined) {
        const { frame = {}, schedule } = world.view.service(event.after!.serviceId) ?? {};
        const run = schedule?.runs.find(({ number }) => number === event.after?.run);
        const isSameWrite = events.some(({ type }) => type === "service");
        lines.push(line(serviceName(frame), run?.dueAtMs, isSameWrite ? "task" : "late task"));
      }
      if (event.type !== "service" || event.after === undefined) continue;
      const known = event.before?.schedule?.runs.filter(({ state }) => state !== "running") ?? [];
      for (const { dueAtMs, number, state } of event.after.schedule?.runs ?? [])
        if (state !== "running" && !known.some((run) => run.number === number))
          lines.push(line(serviceName(event.after.frame), dueAtMs, state));
    }
  });
  return lines;
}

/** A year takes ten seconds, so the gate has only the weeks around the changes of the clocks. */
const PERIODS = byTier({
  gate: [
    { seed: 1, firstDay: 70, days: 30 },
    { seed: 2, firstDay: 280, days: 30 },
  ],
  release: [1, 2, 3, 4, 5].map((seed) => ({ seed, firstDay: 0, days: 365 })),
});

test.each(PERIODS)(
  "in $days days no run happens twice, and only a rule skips one (seed $seed)",
  async ({ days, firstDay, seed }) => {
    const world = await World.start(`year ${seed}`);
    onTestFinished(() => world.stop());
    await runCommand(world, "nodes 2");
    const { clock } = world;
    clock.shiftWall(firstDay * DAY_MS);
    const random = world.random.fork("faults");
    const hours = (max: number): number => (1 + random.below(max)) * HOUR_MS;
    const rest = (): Promise<void> => world.wait(HOUR_MS - ((clock.wallMs() - REST_MS) % HOUR_MS));
    const lines = recordRuns(world);
    const expected = new Expectation(clock.wallMs());
    for (const { labels, name } of JOBS) await world.createService(jobSpec(name, "once", labels));
    await rest();
    while (clock.wallMs() < START_MS + (firstDay + days) * DAY_MS) {
      const changes = Object.values(SUMMER).map((atMs) => atMs - clock.wallMs());
      // No outage or jump hides the runs of the nights in which the clocks change.
      const fault = changes.some((ms) => ms > -DAY_MS && ms < 3 * DAY_MS) ? 0 : random.below(8);
      if (fault === 5) {
        await world.stop();
        await world.wait(hours(50));
        await world.changeLeader();
      }
      if (fault === 6) clock.shiftWall(hours(50));
      if (fault === 7) clock.shiftWall(-hours(30));
      expected.reach(clock.wallMs(), "at-once");
      // The new leader comes before, while or after the run is stored, or while its task runs.
      const nextMs = [...NIGHTS, ...THIRDS].filter((atMs) => atMs > clock.wallMs());
      const offsetMs = [-1, 0, 1, 2, 3, 500][random.below(6)] ?? 0;
      await world.wait(Math.min(...nextMs) + offsetMs - clock.wallMs());
      if (random.below(2) === 0) world.loseProposals();
      await world.changeLeader();
      await rest();
      await world.wait(hours(24));
      expected.reach(clock.wallMs(), "in-time");
    }
    expect(lines.toSorted()).toEqual(expected.lines.toSorted());
    const atChanges = lines.filter((one) =>
      /^nightly 2026-(03-29T01:00|10-25T00:30).* completed/.test(one),
    );
    expect(atChanges).toHaveLength(days === 365 ? 2 : 1);
    expect(lines.filter((one) => one.endsWith("skipped"))).not.toEqual([]);
    expect(world.view.tasks()).toHaveLength(JOBS.length * 10);
  },
  patienceMs(60_000),
);
