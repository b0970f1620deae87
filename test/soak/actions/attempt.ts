/** Runs a command of the operator, and compares its exit status with what has happened. */
import type { CommandResult } from "../../setup/command-line.js";
import { SOME_HOST, type Traffic, withFailover } from "../evidence.js";
import { RECOVERY_MS, STUCK_MS } from "../limits.js";
import { type Command, lineOf } from "../site/operator.js";
import { holdsWithin, type Site } from "../site/site.js";
import { clockOf } from "../timeline.js";

export interface Attempt extends Command {
  /** It is called after exit status 0. @returns the fact that contradicts the success, if any */
  contradiction(): Promise<string | undefined> | string | undefined;
  /** The operation that the command begins and follows, as `KIND SUBJECT`. */
  readonly operation?: string;
  /** Errors that are right even without a fault. */
  readonly mayFailWith?: RegExp;
}

/** A scheduled backup may be running. */
const BUSY = /is running .*: wait for it/;

/** Resolves once the cluster has ended the command's operation, also if the command was killed. */
export async function attempt(site: Site, command: Attempt): Promise<CommandResult> {
  const { evidence, operator } = site;
  const fromMs = Date.now();
  const result = await operator.run(command);
  const wrong = (fact: string): number =>
    evidence.wrongResults.push(`\`${lineOf(command.words)}\` of ${clockOf(fromMs)} ${fact}`);
  if (result.code === 0) {
    const fact = await command.contradiction();
    if (fact !== undefined) wrong(`has exited with 0, but ${fact}`);
    return result;
  }
  const isExcused =
    result.code === null ||
    evidence.hadFaultSince(fromMs) ||
    command.mayFailWith?.test(result.stderr) === true;
  const hasEnded = await holdsWithin(fromMs + STUCK_MS - Date.now(), () => hasNoOperation(site));
  if (!hasEnded) wrong("has left an operation that does not end");
  else if (BUSY.test(result.stderr)) return attempt(site, command);
  if (!isExcused) wrong(`has failed without a fault: ${result.stderr.trim()}`);
  else if (result.code !== null && (await hasSucceededInReach(site, command, fromMs)))
    wrong(`has failed, although its operation has succeeded: ${result.stderr.trim()}`);
  return result;
}

/** A command outlasts the loss of one manager, so only a larger fault may hide a success from it. */
async function hasSucceededInReach(
  { evidence, managers }: Site,
  { operation }: Attempt,
  fromMs: number,
): Promise<boolean> {
  if (evidence.faults.some(({ hosts, untilMs }) => untilMs >= fromMs && hosts.length > 1))
    return false;
  const all = await managers.read("GET /skep/v1/operations", { query: { all: "1" } });
  const own = all.filter(
    ({ By, Kind, StartedAt, Subject }) =>
      `${Kind} ${Subject}` === operation &&
      Date.parse(StartedAt) > fromMs &&
      By.User !== "schedule",
  );
  return own.length > 0 && own.every(({ State }) => State === "succeeded");
}

/** A watch only observes, so it does not count. */
async function hasNoOperation({ managers }: Site): Promise<boolean> {
  const running = await managers.read("GET /skep/v1/operations");
  return running.every(({ Kind }) => Kind === "watch");
}

export interface PlannedOutage {
  /** These visitors may be refused. */
  readonly refuses?: readonly Traffic[];
  /** A host is out of service, or the members of the database restart in turn. */
  readonly takesHost?: string | true;
}

/** Records what the operator has accepted for the time of this work. */
export async function withOutage<T>(
  { evidence, observer }: Site,
  { refuses = [], takesHost }: PlannedOutage,
  work: () => Promise<T>,
): Promise<T> {
  const fromMs = Date.now();
  const result = await work();
  if (refuses.length > 0 || takesHost !== undefined) {
    const endedMs = Date.now();
    await holdsWithin(RECOVERY_MS, () => observer.lookedMs > endedMs && observer.isWhole);
  }
  evidence.excuse(refuses, "all", withFailover({ fromMs, untilMs: Date.now() }));
  const host = takesHost === true ? SOME_HOST : takesHost;
  if (host !== undefined)
    evidence.absences.push({ cause: "operator", host, fromMs, untilMs: Date.now() });
  return result;
}
