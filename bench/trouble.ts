/**
 * How soon a person learns of a problem, and whether its remedy works. Each kind of problem is caused on
 * three small managers, while visitors use a healthy service beside it.
 *
 * The managers have 1 GiB each, and the healthy service gets 40 requests per second. `noticed_s`
 * lasts from the condition, such as the first crash or the start of the leak, until a webhook has
 * the notification. The benchmark then runs the commands of its remedy in a shell. It also does
 * what the remedy leaves to a person, such as starting a host or deleting the files that `du` has
 * listed. For a reboot it takes the steps of the guide, because these hosts have no SSH.
 *
 * `not_notified_once`, `not_closed` and `other_problems` count the problems that were missed or
 * repeated, that failed to close, and that were not meant to open. `elections` and
 * `failed_requests` cover a service that leaks on all three managers, under 120 requests per
 * second.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { formCluster } from "../deploy/lab/form-cluster.js";
import { Laboratory } from "../deploy/lab/laboratory.js";
import { SECOND_MS } from "../shared/core/time.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { importResticImage } from "../test/backups/restic-image.js";
import { PATH } from "../test/network/namespaces.js";
import { type Clients, withClients } from "../test/routes/clients.js";
import { importRouterImage } from "../test/routes/router-image.js";
import { commandLine } from "../test/setup/command-line.js";
import { probeNetwork } from "../worker/network/probe/capability.js";
import type { Figure, Progress, Report } from "./report.js";
import { failedRequests } from "./routes.js";
import { AGEING_HOST, formAgeingCluster } from "./trouble/ageing.js";
import { setUpRepository } from "./trouble/data.js";
import { trialFigures } from "./trouble/figures.js";
import { type Inbox, startInbox } from "./trouble/inbox.js";
import { KERNEL_WITHOUT_ESP } from "./trouble/networks.js";
import { NEED_REPOSITORY, selectRounds } from "./trouble/rounds.js";
import { LEAK } from "./trouble/services.js";
import { LIMIT_MS, NEVER, Site } from "./trouble/site.js";
import { Trial, type Trouble } from "./trouble/trial.js";
import { waitUntil } from "./wait-until.js";

const MANAGERS = ["host1", "host2", "host3"];
/** These limits keep the leak and the fillers away from this machine. */
const SMALL_HOSTS = { memory: 1024, data: "ext4", dataSize: 2 } as const;

type Round = readonly Trial[];

interface Run {
  readonly lab: Laboratory;
  readonly root: string;
  readonly inbox: Inbox;
  readonly progress: Progress;
}

export async function benchTrouble(progress: Progress, kinds?: readonly string[]): Promise<Report> {
  const rounds = selectRounds(kinds, await impossibleTroubles(progress));
  const root = mkdtempSync(join(tmpdir(), "skep-trouble-"));
  try {
    const hosts = MANAGERS.length + (rounds.ageing.length > 0 ? 1 : 0);
    await using lab = await Laboratory.up({
      dir: join(root, "lab"),
      hosts,
      log: progress,
      ...SMALL_HOSTS,
    });
    await importImages(lab);
    const inbox = await startInbox(lab);
    const run = { lab, root, inbox, progress };
    const trialsOf = (round: readonly Trouble[]): Round =>
      round.map((trouble) => new Trial(trouble, inbox, progress));
    const main = rounds.main.map(trialsOf);
    const ageing = rounds.ageing.map(trialsOf);
    const [leakFigures = []] = await Promise.all([
      runMainCluster(run, main).catch(failAll(main.flat())),
      runAgeingCluster(run, ageing).catch(failAll(ageing.flat())),
    ]);
    const trials = [...main, ...ageing].flat();
    await waitForLastNotifications(trials).catch(() => progress("not every end was notified"));
    return { bench: "trouble", figures: [...trialFigures(trials, inbox), ...leakFigures] };
  } finally {
    rmSync(root, { recursive: true });
  }
}

async function impossibleTroubles(progress: Progress): Promise<Trouble[]> {
  const capability = await probeNetwork(PATH);
  if (capability.kind === "available" && capability.encryptionProblem !== undefined) return [];
  progress("node.encryption is not caused on this machine: it needs a kernel without ESP");
  return [KERNEL_WITHOUT_ESP];
}

async function importImages({ hosts }: Laboratory): Promise<void> {
  for (const { dockerSocket } of hosts) {
    await importRouterImage(dockerSocket);
    await importResticImage(commandLine(["docker", "-H", `unix://${dockerSocket}`], process.env));
  }
}

/** @returns the figures of the leak, if it is among the rounds */
async function runMainCluster(
  { inbox, lab, progress, root }: Run,
  rounds: readonly Round[],
): Promise<Figure[] | undefined> {
  if (rounds.length === 0) return undefined;
  const wait = { clock: systemClock, signal: NEVER, timeoutMs: LIMIT_MS };
  await formCluster(lab.hosts.slice(0, MANAGERS.length), MANAGERS.length, wait);
  const site = new Site(lab, "host1", root);
  await createWebhook(site, inbox);
  const clients = await site.createWebApp("neighbour", MANAGERS.length);
  let figures: Figure[] | undefined;
  for (const round of rounds) {
    const isLeak = round.some(({ trouble }) => trouble === LEAK);
    // Other rounds switch the second or the third host off.
    const routers = isLeak ? MANAGERS : [site.manager];
    const measured = await measureRound(site, { ...clients, routers }, round, progress).catch(
      failAll(round),
    );
    if (isLeak) figures = measured;
  }
  return figures;
}

async function measureRound(
  site: Site,
  clients: Clients,
  round: Round,
  progress: Progress,
): Promise<Figure[]> {
  const before = await site.api.request("GET /skep/v1/swarm/raft");
  const requests = await withClients(clients, () => runRound(site, round));
  const after = await site.api.request("GET /skep/v1/swarm/raft");
  const elections = after.term - before.term;
  progress(`this round had ${elections} elections and ${requests.failures.length} failed requests`);
  for (const failure of new Set(requests.failures.map(({ what }) => what)))
    progress(`  ${failure}`);
  return [
    { name: "elections", value: elections, unit: "count", target: 0 },
    failedRequests("failed_requests", [requests]),
  ];
}

async function runAgeingCluster(
  { inbox, lab, root }: Run,
  rounds: readonly Round[],
): Promise<void> {
  if (rounds.length === 0) return;
  const site = new Site(lab, AGEING_HOST, root);
  await formAgeingCluster(site);
  await createWebhook(site, inbox);
  for (const round of rounds) await runRound(site, round);
}

async function createWebhook(site: Site, { url }: Inbox): Promise<void> {
  await site.run(`echo ${url} | skep webhook create --url-stdin bench`);
}

async function runRound(site: Site, round: Round): Promise<void> {
  const withRepository = round.filter(({ trouble }) => NEED_REPOSITORY.includes(trouble));
  if (withRepository.length > 0) await setUpRepository(site).catch(failAll(withRepository));
  await Promise.all(round.map((trial) => trial.run(site)));
}

/** The failure of a common step becomes the result of its trials, and the other trials go on. */
function failAll(trials: readonly Trial[]): (error: unknown) => undefined {
  return (error) => {
    for (const trial of trials) trial.fail(error);
  };
}

function waitForLastNotifications(trials: readonly Trial[]): Promise<void> {
  const closed = trials.filter(({ closedMs }) => closedMs !== undefined);
  const isNotified = (trial: Trial): boolean => trial.received("problem.closed").length > 0;
  return waitUntil(() => Promise.resolve(closed.every(isNotified)), LIMIT_MS, SECOND_MS);
}
