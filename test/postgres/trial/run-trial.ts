/** Injects faults into a running PostgreSQL recipe while all hosts write, and judges each one. */
import { setTimeout as sleep } from "node:timers/promises";

import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { eventually } from "../../e2e/eventually.js";
import { requestApi } from "../../setup/api-client.js";
import { patienceMs } from "../../setup/patience.js";
import { RunningDatabase } from "../running-database.js";
import type { Scene } from "./faults.js";
import { lostRows, silentWriters, worstGapMs } from "./judge.js";
import { describePlan, type PlannedFault } from "./plan.js";
import { inTime, POLL_MS, waitFor } from "./wait-for.js";
import { startWriters } from "./writers.js";

export interface TrialOptions {
  readonly stack: string;
  readonly faults: readonly PlannedFault[];
  /** The seed of the faults, which a failure names. */
  readonly seed: string;
}

interface Trial extends Pick<Scene, "lab" | "database" | "writers"> {
  readonly hosts: readonly string[];
}

/** Time for Skep's verdict and a promotion, also if the fault has not stopped any writer yet. */
const LASTS_MIN_MS = 8_000;
/** More than Patroni's lease. */
const AMBIGUOUS_MAX_MS = 25_000;
/** More than the limits of its waits, whose errors say more. A wait has no limit for a command that hangs. */
const FAULT_LIMIT_MS = patienceMs(1_200_000);

/**
 * Prints a line for each fault.
 * @param lab three managers with `data: "ext4"`
 * @throws at the first fault after which a row is lost, a member or a writer does not return, or a stall
 * has changed the primary
 */
export async function runTrial(lab: Laboratory, options: TrialOptions): Promise<void> {
  const { faults, seed, stack } = options;
  const hosts = lab.hosts.map(({ name }) => name);
  if (hosts.length !== 3) throw new Error(`a trial needs three hosts, not ${hosts.join(", ")}`);
  const database = new RunningDatabase(lab, { stack, manager: hosts[0]! });
  await using writers = await startWriters(lab.dir, database);
  const trial = { lab, database, writers, hosts };
  await recover(trial);
  // The engine does not sync the images that it stores. A real host has had them for longer.
  for (const host of hosts)
    await lab.exec(host, ["sync", "--file-system", lab.host(host).dockerData]);
  for (const plan of faults) {
    try {
      const seen = await inTime("a step of the fault", FAULT_LIMIT_MS, runFault(trial, plan));
      console.log(`${describePlan(plan)}: ${seen}`);
    } catch (cause) {
      throw new Error(`seed ${seed}, ${describePlan(plan)}: ${String(cause)}`, { cause });
    }
  }
}

/** @returns what was seen */
async function runFault(trial: Trial, plan: PlannedFault): Promise<string> {
  const { database, writers } = trial;
  const scene = await aim(trial, plan);
  const primaryBefore = await startAndTimeline(database);
  await beginUpdate(trial, plan);
  const beganMs = Date.now();
  const repair = await plan.fault.inject(scene);
  await endure(scene, plan);
  const repairedMs = Date.now();
  await repair();
  const update = await finishUpdate(trial, plan);
  await recover(trial);

  const record = writers.record();
  // An election of the managers ends a `skep exec`, which says nothing about the rows.
  const rows = await eventually("the stored rows", () => database.sql("select name from trial"));
  const lost = lostRows(record, rows.split("\n"));
  if (lost.length > 0)
    throw new Error(`${lost.length} acknowledged rows are lost, such as ${lost[0]}`);
  const mustStay = plan.fault.breaks === "nothing" && plan.update === undefined;
  if (mustStay && (await startAndTimeline(database)) !== primaryBefore)
    throw new Error("the primary was restarted or replaced");
  const elsewhere = record.filter(({ row }) => !row.startsWith(`${scene.target}/`));
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  return [
    `${scene.target} at ${new Date(beganMs).toISOString().slice(11, 19)} for ${seconds(repairedMs - beganMs)}`,
    `gap elsewhere ${seconds(worstGapMs(elsewhere, beganMs))}`,
    `whole ${seconds(Date.now() - repairedMs)} later`,
    ...(update === undefined ? [] : [`update ${update}`]),
    `primary on ${(await database.primary()).host}`,
    `all ${record.length} rows kept`,
  ].join(", ");
}

/** Changes with each restart and each promotion. */
function startAndTimeline(database: RunningDatabase): Promise<string> {
  const query = "select pg_postmaster_start_time(), left(pg_walfile_name(pg_current_wal_lsn()), 8)";
  return eventually("the primary's start and timeline", () => database.sql(query));
}

async function aim(trial: Trial, { aim: role, random }: PlannedFault): Promise<Scene> {
  const { database, hosts } = trial;
  const apartFrom = (host: string): [string, string] => {
    const [one, other] = hosts.filter((name) => name !== host) as [string, string];
    return random.below(2) === 0 ? [one, other] : [other, one];
  };
  const { host } = await database.primary();
  const target = role === "primary" ? host : apartFrom(host)[0];
  const others = apartFrom(target);
  database.manager = others[1];
  return { ...trial, random, target, others };
}

async function beginUpdate({ database }: Trial, { random, update }: PlannedFault): Promise<void> {
  if (update === undefined) return;
  const tasks = async (): Promise<string[]> =>
    (await database.members(update.service)).map(({ task }) => task.ID);
  const before = await tasks();
  await database.skep(
    "service",
    "update",
    "--detach",
    "--force",
    `${database.stack}_${update.service}`,
  );
  await waitFor(`the update reaches member ${update.members}`, async () => {
    const present = await tasks();
    return before.filter((id) => !present.includes(id)).length >= update.members;
  });
  await sleep(random.below(3_000));
}

/** @returns its last state. It pauses by design if the fault has ended one of its new tasks. */
async function finishUpdate(
  { database, lab }: Trial,
  { update }: PlannedFault,
): Promise<string | undefined> {
  if (update === undefined) return undefined;
  const path = `/services/${database.stack}_${update.service}`;
  let state: string | undefined;
  await waitFor("the update ends", async () => {
    const service = await requestApi<Service>(lab.host(database.manager).skepSocket, { path });
    state = service.UpdateStatus?.State;
    return state === "completed" || state === "paused";
  });
  return state;
}

/** Resolves when it is time for the repair. */
async function endure(
  { others, writers }: Scene,
  { briefMs, fault, update }: PlannedFault,
): Promise<void> {
  if (fault.breaks === "all" || fault.breaks === "nothing") return;
  const untilMs = Date.now() + AMBIGUOUS_MAX_MS;
  await sleep(briefMs ?? LASTS_MIN_MS);
  if (briefMs !== undefined) return;
  const sinceMs = Date.now();
  const haveResumed = (): boolean => silentWriters(writers.record(), others, sinceMs).length === 0;
  // An update has taken a second member away.
  if (fault.breaks === "verdict" || (fault.breaks === "host" && update === undefined))
    await waitFor(`the writers of ${others.join(" and ")} resume during the fault`, haveResumed);
  else while (!haveResumed() && Date.now() < untilMs) await sleep(POLL_MS);
}

async function recover({ database, hosts, writers }: Trial): Promise<void> {
  await database.whole();
  const sinceMs = Date.now();
  await waitFor("all writers resume", () => {
    const silent = silentWriters(writers.record(), hosts, sinceMs);
    if (silent.length > 0) throw new Error(`no acknowledgement for ${silent.join(", ")}`);
    return true;
  });
}
