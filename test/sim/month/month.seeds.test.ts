import { describe, expect, test } from "vitest";

import {
  openProblems,
  problemKey,
} from "../../../manager/monitoring/problems/core/read-problems.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { areRunTimesSupported } from "../../../shared/settings/core/run-times.js";
import { patienceMs } from "../../setup/patience.js";
import { byTier } from "../../setup/tier.js";
import { runningTasks } from "../releases/stack-state.js";
import { DATABASE } from "../releases/versions.js";
import { electAnother, switchOff } from "./activities.js";
import { playRound, replayOf, runSeed } from "./run-seed.js";
import { Site } from "./site.js";

const JOBS = areRunTimesSupported() ? ["job"] : [];

describe("healthy operation opens no problem", () => {
  test("on the day of the first deployment", async () => {
    const site = await Site.start("day");
    for (const activity of ["reboot", "cluster reboot", "drain"] as const)
      await playRound(site, activity, seededRandom(`day/${activity}`));
    expect(site.world.violation).toBeUndefined();
    expect(site.completed).toEqual(
      expect.arrayContaining(["backup", "verify", "election", ...JOBS]),
    );
  });

  test.each(byTier({ gate: [], release: [1] }))(
    "in a month (seed %i)",
    async (seed) => {
      const { completed, violation } = await runSeed(seed);
      expect(violation, replayOf(seed)).toBeUndefined();
      const count = (kind: string): number => completed.filter((other) => other === kind).length;
      // Two volumes and the state have four backups a day.
      expect(count("backup")).toBeGreaterThanOrEqual(3 * 4 * 30);
      for (const kind of ["deployment", "move", "reboot", "cluster reboot", "election", ...JOBS])
        expect(count(kind), kind).toBeGreaterThan(0);
    },
    patienceMs(15 * MINUTE_MS),
  );
});

test("a power cut fails the simulation, with one problem that an election does not repeat", async () => {
  const { cluster, world } = await Site.start("power cut");
  const { clock, random } = cluster;
  const host = world.context.worker(runningTasks(world.context, DATABASE)[0]!.nodeId)!;
  const open = () => openProblems(cluster.view, clock.wallMs());
  const switchOn = switchOff(cluster, host, random);
  await clock.advance(MINUTE_MS);
  expect(open().map(problemKey)).toEqual([`node.down/${host.name}`]);

  electAnother(cluster, random);
  await clock.advance(MINUTE_MS);
  expect(open()[0]?.Effects.join()).toContain(DATABASE);
  switchOn();
  await clock.advance(MINUTE_MS);
  expect(open()).toEqual([]);
  expect(world.context.violations).toMatchObject([
    { property: "healthy operation opens no problem" },
  ]);
});
