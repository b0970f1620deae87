/** The calm after a storm, in which a janitor runs the remedies that `skep status` prints. */
import { setTimeout as sleep } from "node:timers/promises";

import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { runWhenFree } from "./actions/attempt.js";
import { withOutage } from "./actions/planned-outage.js";
import { commandsIn, stopsNothing } from "./remedies.js";
import { readKeptCopies } from "./site/kept-copies.js";
import { nameOf } from "./site/observer.js";
import { lineOf } from "./site/operator.js";
import { holdsWithin, type Site } from "./site/site.js";
import { STACKS } from "./site/stacks.js";

export const CALM_MS = 3 * MINUTE_MS;
const ROUND_MS = 10 * SECOND_MS;
/** A problem whose condition has returned several times closes this long after its end, at the latest. */
const CLOSING_MS = 15 * MINUTE_MS;

export async function runCalm(site: Site): Promise<void> {
  const { evidence, observer } = site;
  evidence.note("soak", "the calm begins");
  evidence.calmBeganMs = Date.now();
  const untilMs = evidence.calmBeganMs + CALM_MS;
  await readKeptCopies(site);
  const treated = new Set<string>();
  while (Date.now() < untilMs) {
    const problem = (await readProblems(site)).find(
      ({ ID, Recovering }) => Recovering !== true && !treated.has(ID),
    );
    const leftMs = Math.max(0, untilMs - Date.now());
    if (problem === undefined) await sleep(Math.min(ROUND_MS, leftMs));
    else {
      treated.add(problem.ID);
      await treat(site, problem);
    }
  }
  const isClosing = (): boolean =>
    observer.problems.length > 0 &&
    observer.problems.every(({ Recovering }) => Recovering === true);
  await holdsWithin(CLOSING_MS, () => !isClosing());
  evidence.note("soak", "the calm has ended");
}

async function readProblems({ evidence, operator }: Site): Promise<readonly Problem[]> {
  const { stderr, stdout } = await operator.run({
    words: ["status", "--format=json"],
    isQuiet: true,
  });
  const { Problems } = JSON.parse(stdout || "{}") as { Problems?: Problem[] };
  if (Problems === undefined)
    evidence.failedRemedies.push(
      `\`skep status\` has printed no list of problems: ${stdout}${stderr}`,
    );
  return Problems ?? [];
}

async function treat(site: Site, problem: Problem): Promise<void> {
  const { evidence } = site;
  evidence.note("operator", `the remedy of ${nameOf(problem)} is: ${problem.Remedy}`);
  const stopping = STACKS.filter(
    ({ name, stopsFirst }) => stopsFirst && problem.Stacks.includes(name),
  );
  for (const words of commandsIn(problem.Remedy)) {
    const refuses = stopsNothing(words) ? [] : stopping.map(({ traffic }) => traffic);
    const { code, stderr } = await withOutage(site, { refuses }, () =>
      runWhenFree(site, { words }),
    );
    if (code !== 0)
      evidence.failedRemedies.push(`\`${lineOf(words)}\` has failed: ${stderr.trim()}`);
  }
}
