/**
 * Cuts the power of the primary, of the standby or of both, while visitors place orders.
 *
 * A cut also drops what the host has not synced. Of four cuts, two hit the primary, one the
 * standby, and one both, after which the standby boots first. After each cut, the databases check
 * themselves, and each row of an upload must have its whole file. The missing writes last from the
 * sending of the first lost order to the acknowledgement of the last.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { systemClock } from "../../shared/ports/system-clock.js";
import { type Figure, median, type Progress } from "../report.js";
import { APPLICATIONS, type Site } from "./site.js";
import { describeOutcome, type Outcome, Visitors } from "./visitors.js";

/** After a cut of both, only the standby returns at first. So a copy starts that has had a power cut. */
type Victim = "primary" | "standby" | "both";

const VICTIMS: readonly Victim[] = ["primary", "standby", "primary", "both"];
/** The cuts are spread over the time between two rounds. */
const ROUND_MS = 2_000;

interface Cut {
  readonly victim: Victim;
  readonly hasHitLeader: boolean;
  readonly outcomes: readonly Outcome[];
}

export async function measurePowerCuts(
  site: Site,
  count: number,
  progress: Progress,
): Promise<Figure[]> {
  const cuts: Cut[] = [];
  const { acknowledged } = await Visitors.during(site, async (visitors) => {
    await site.waitForStandby(systemClock.wallMs());
    for (let index = 0; index < count; index++) {
      const victim = VICTIMS[index % VICTIMS.length] ?? "primary";
      const delayMs = (ROUND_MS * index) / count;
      const log: Progress = (line) => progress(`cut ${index + 1} of ${count}: ${line}`);
      const cut = await cutPower(site, visitors, { victim, delayMs }, log);
      log(cut.outcomes.map(describeOutcome).join("; "));
      cuts.push(cut);
    }
  });
  return figuresOf(cuts, acknowledged);
}

async function cutPower(
  site: Site,
  visitors: Visitors,
  { delayMs, victim }: { readonly delayMs: number; readonly victim: Victim },
  log: Progress,
): Promise<Cut> {
  const fromMs = systemClock.wallMs();
  const { primary, standby } = await site.waitForStandby(fromMs);
  await visitors.waitUntilServed();
  const leader = await site.leader();
  await sleep(delayMs);

  const hosts = { primary: [primary], standby: [standby], both: [primary, standby] }[victim];
  log(
    `${hosts.join(" and ")} (primary ${primary}, standby ${standby}, leader ${leader ?? "none"})`,
  );
  await site.lab.cutPower(hosts);
  if (victim === "both") await site.lab.on(standby);
  await visitors.waitUntilServed();
  // The lost host stays off until the cluster has repaired all without it.
  await site.waitForStandby(systemClock.wallMs());
  await site.boot(victim === "standby" ? standby : primary);
  await visitors.waitUntilServed();
  const hasHitLeader = hosts.some((host) => host === leader);
  return { victim, hasHitLeader, outcomes: await visitors.judge(fromMs) };
}

function figuresOf(cuts: readonly Cut[], acknowledged: number): Figure[] {
  const cutsOf = (victim: Victim): Cut[] => cuts.filter((cut) => cut.victim === victim);
  const outcomes = cuts.flatMap((cut) => cut.outcomes);
  const ofPrimary = cutsOf("primary");
  const ofLeader = ofPrimary.filter(({ hasHitLeader }) => hasHitLeader);
  const figures: Figure[] = [
    {
      ...worstOf("outage_s", ofPrimary, "gapS"),
      target: 15,
    },
    { ...worstOf("lost_s", [...ofPrimary, ...cutsOf("both")], "lostS"), target: 5 },
    {
      name: "unsound_copies",
      value: outcomes.filter(({ faults }) => faults.length > 0).length,
      unit: "count",
      target: 0,
      note: `of ${outcomes.length} checks after ${cuts.length} cuts, with ${acknowledged} orders`,
    },
    ...APPLICATIONS.map((application) => {
      const own = ofPrimary.map((cut) => ({
        ...cut,
        outcomes: cut.outcomes.filter((outcome) => outcome.application === application),
      }));
      return worstOf(`${application}_outage_s`, own, "gapS");
    }),
    worstOf("leader_outage_s", ofLeader, "gapS"),
    worstOf("both_outage_s", cutsOf("both"), "gapS"),
    worstOf("standby_gap_s", cutsOf("standby"), "gapS"),
    { ...worstOf("standby_lost_s", cutsOf("standby"), "lostS"), target: 0 },
  ];
  // A short run lacks some kinds of cuts.
  return figures.filter(({ value }) => Number.isFinite(value));
}

/** The value of a cut is that of its worst application. */
function worstOf(name: string, cuts: readonly Cut[], field: "gapS" | "lostS"): Figure {
  const values = cuts.map(({ outcomes }) => Math.max(...outcomes.map((outcome) => outcome[field])));
  const note = `the worst of ${values.length} cuts; median ${median(values).toFixed(1)}`;
  return { name, value: Math.max(...values), unit: "s", note };
}
