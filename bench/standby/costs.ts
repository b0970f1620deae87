/**
 * What a standby costs, against the same applications with plain volumes on the same host.
 *
 * For `commit_rate`, one client commits one row after the other, so the rate shows the time of a
 * commit. The two kinds of volumes take turns. The hosts' disks are files, which slows down the
 * plain volume too, so a fast disk can give a lower ratio. Faster commits need fewer flushes of the
 * disk, which no tried option of btrfs gives. The idle CPU time is that of all processes of a host
 * during 20 s, without the kernel's own threads.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { SECOND_MS } from "../../shared/core/time.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { wholeHostSeconds } from "../cost/host-usage.js";
import type { Figure, Progress } from "../report.js";
import type { Application, Site, Stack } from "./site.js";

const PRIMARY = "host2";
const PEER = "plain volumes";
const DATABASES = ["mariadb", "sqlite"] as const;
/** Each stack goes first equally often. */
const TURNS: readonly Stack[] = ["plain", "standby", "standby", "plain"];
/** A turn has three rounds. */
const TURN_S = 6;
/** The work that a deployment or a removal causes ends within this time. */
const SETTLE_S = 5;
const IDLE_S = 20;

/** Deploys both stacks, and leaves only the stack `standby`. */
export async function measureCosts(site: Site, progress: Progress): Promise<Figure[]> {
  progress("deploying the applications with plain volumes");
  await site.deploy("plain", PRIMARY);
  const idleOfPlain = await idlePercents(site);

  progress("deploying the applications with a standby");
  await site.deploy("standby", PRIMARY);
  const { standby } = await site.waitForStandby(systemClock.wallMs());
  const rates: Rates[] = [];
  for (const database of DATABASES) rates.push(await commitRates(site, database, progress));

  progress("measuring the idle hosts");
  await site.skep("stack", "rm", "--detach=false", "plain");
  const idle = await idlePercents(site);
  const idleFigure = (name: string, host: string): Figure => ({
    name,
    value: idle.get(host) ?? Number.NaN,
    unit: "%",
    peers: [{ name: PEER, value: idleOfPlain.get(host) ?? Number.NaN }],
    note: "of a core, all processes of the host",
  });
  return [
    ...rateFigures(rates),
    idleFigure("idle_primary_cpu", PRIMARY),
    idleFigure("idle_standby_cpu", standby),
  ];
}

type Rates = Readonly<Record<Stack, number>> & { readonly database: Application };

async function commitRates(site: Site, database: Application, progress: Progress): Promise<Rates> {
  const commits = { plain: 0, standby: 0 };
  const seconds = { plain: 0, standby: 0 };
  for (const stack of TURNS) {
    const beganMs = systemClock.wallMs();
    const count = Number(await site.request(stack, database, "POST", `/commits?seconds=${TURN_S}`));
    const endedMs = systemClock.wallMs();
    commits[stack] += count;
    seconds[stack] += (endedMs - beganMs) / SECOND_MS;
    progress(`${database} of the stack ${stack}: ${count} commits in ${TURN_S} s`);
    // The last round of this turn would slow down the next one.
    if (stack === "standby") await site.waitForStandby(endedMs);
  }
  return {
    database,
    plain: commits.plain / seconds.plain,
    standby: commits.standby / seconds.standby,
  };
}

function rateFigures(rates: readonly Rates[]): Figure[] {
  const ratio = Math.min(...rates.map(({ plain, standby }) => standby / plain));
  return [
    { name: "commit_rate", value: ratio, unit: "x", target: 0.7, note: "the worse database" },
    ...rates.map(({ database, plain, standby }): Figure => ({
      name: `${database}_commits`,
      value: standby,
      unit: "/s",
      peers: [{ name: PEER, value: plain }],
    })),
  ];
}

/** The share of a core that each host uses. */
async function idlePercents({ lab }: Site): Promise<ReadonlyMap<string, number>> {
  await sleep(SETTLE_S * SECOND_MS);
  const percents = lab.hosts.map(async ({ name }) => {
    const beforeS = wholeHostSeconds(lab, name);
    await sleep(IDLE_S * SECOND_MS);
    return [name, (100 * (wholeHostSeconds(lab, name) - beforeS)) / IDLE_S] as const;
  });
  return new Map(await Promise.all(percents));
}
