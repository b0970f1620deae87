/**
 * `skep volume move` switches large volumes to their standby and back, while visitors place orders.
 *
 * `switch_s` lasts from the start of the command until it has returned and each application has
 * taken an order. That includes the start of the applications, and the removal of the former
 * copies.
 */
import { MIB } from "../../shared/core/bytes.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { assert } from "../../shared/errors/assert.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import type { Figure, Progress } from "../report.js";
import type { Site } from "./site.js";
import { describeOutcome, type Outcome, Visitors } from "./visitors.js";

const SWITCHES = 3;
const LARGE_FILE = "/data/large";

interface Switch {
  /** From the start of the command until it has returned, and each application has taken a new order. */
  readonly durationS: number;
  readonly outcomes: readonly Outcome[];
}

export async function measureSwitches(
  site: Site,
  sizeMib: number,
  progress: Progress,
): Promise<Figure[]> {
  progress(`adding ${sizeMib} MiB to the uploads`);
  const blocks = ["bs=1M", `count=${sizeMib}`, "iflag=fullblock"];
  await inUploads(site, "dd", "if=/dev/urandom", `of=${LARGE_FILE}`, ...blocks);
  progress("waiting until the standby has them");
  await site.waitForStandby(systemClock.wallMs());

  const switches: Switch[] = [];
  const { acknowledged } = await Visitors.during(site, async (visitors) => {
    while (switches.length < SWITCHES) {
      const { durationS, outcomes } = await switchOnce(site, visitors);
      const results = outcomes.map(describeOutcome).join("; ");
      progress(`the switch took ${durationS.toFixed(1)} s; ${results}`);
      const bytes = Number(await inUploads(site, "stat", "-c", "%s", LARGE_FILE));
      assert(bytes === sizeMib * MIB, "the large file has moved along");
      switches.push({ durationS, outcomes });
    }
  });
  return figuresOf(switches, sizeMib, acknowledged);
}

function inUploads(site: Site, ...command: readonly string[]): Promise<string> {
  return site.skep("exec", "standby_uploads", ...command);
}

async function switchOnce(site: Site, visitors: Visitors): Promise<Switch> {
  const fromMs = systemClock.wallMs();
  const { standby } = await site.waitForStandby(fromMs);
  await visitors.waitUntilServed();
  const beganMs = systemClock.wallMs();
  await site.skep("volume", "move", "standby_uploads");
  const endedMs = systemClock.wallMs();
  await visitors.waitUntilServed();
  const { primary } = await site.waitForStandby(endedMs);
  assert(primary === standby, "all volumes have switched to their standby");
  const outcomes = await visitors.judge(fromMs);
  const faults = outcomes.flatMap((outcome) => outcome.faults);
  assert(faults.length === 0, `the data is sound after a switch: ${faults.join("; ")}`);
  return { durationS: (visitors.servedAtMs(endedMs) - beganMs) / SECOND_MS, outcomes };
}

function figuresOf(switches: readonly Switch[], sizeMib: number, acknowledged: number): Figure[] {
  const worst = (name: string, values: readonly number[]): Figure => ({
    name,
    value: Math.max(...values),
    unit: "s",
    note: `${sizeMib} MiB; the worst of ${values.map((value) => value.toFixed(1)).join(", ")}`,
  });
  const gaps = switches.map(({ outcomes }) => Math.max(...outcomes.map(({ gapS }) => gapS)));
  const durations = switches.map(({ durationS }) => durationS);
  const outcomes = switches.flatMap((one) => one.outcomes);
  return [
    { ...worst("switch_s", durations), target: 5 },
    {
      name: "switch_lost_rows",
      value: outcomes.reduce((sum, { lostRows }) => sum + lostRows, 0),
      unit: "count",
      target: 0,
      note: `of ${acknowledged} acknowledged orders`,
    },
    worst("switch_gap_s", gaps),
  ];
}
