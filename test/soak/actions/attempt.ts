/** Runs a command of the operator, and compares its exit status with what has happened. */
import type { CommandResult } from "../../setup/command-line.js";
import { overlap } from "../evidence.js";
import { type Command, lineOf } from "../site/operator.js";
import { holdsWithin, type Site } from "../site/site.js";
import { clockOf } from "../timeline.js";

/** The users of the operations that no command has begun. */
const SKEP_ITSELF = ["schedule", "recovery", "standby"];

export interface Attempt extends Command {
  /** It is called after a success. @returns the fact that contradicts the success, if any */
  contradiction(): Promise<string | undefined> | string | undefined;
  /** The operation that the command begins and follows, as `KIND SUBJECT`. One volume stands for its group. */
  readonly operation?: string;
  /** The command should fail, so it needs no excuse for that. */
  readonly shouldFail?: boolean;
  /** Any fault excuses a failure, and not only that of a host. */
  readonly needsRepository?: boolean;
}

/** Resolves once the cluster has ended the command's operation, also if the command was killed. */
export async function attempt(site: Site, command: Attempt): Promise<CommandResult> {
  const { evidence } = site;
  const fromMs = Date.now();
  const result = await runWhenFree(site, command);
  const wrong = (fact: string): number =>
    evidence.wrongResults.push(`\`${lineOf(command.words)}\` of ${clockOf(fromMs)} ${fact}`);
  const verify = async (report: string): Promise<void> => {
    const fact = await command.contradiction();
    if (fact !== undefined) wrong(`${report}, but ${fact}`);
  };
  if (result.code === 0) {
    await verify("has exited with 0");
    return result;
  }

  // A killed command has not failed, and a later fault can still hit its operation.
  const failedMs = result.code === null ? undefined : Date.now();
  if (!(await operationsEnd(site, fromMs))) wrong("has left an operation that does not end");
  const faults = evidence.faults.filter((fault) =>
    overlap(fault, { fromMs, untilMs: failedMs ?? Date.now() }),
  );
  const outcome = await outcomeOfOperation(site, command, fromMs);
  const mayFail =
    command.shouldFail === true ||
    faults.some(({ hosts }) => hosts.length > 0 || command.needsRepository === true);
  const error = result.stderr.trim();
  if (result.code === null) {
    if (outcome === "succeeded") await verify("was killed, and its operation has succeeded");
    if (outcome === "failed" && !mayFail)
      wrong("was killed, and its operation has failed without a fault");
  } else if (outcome === "succeeded") {
    // A command outlasts the loss of one manager, so only a larger fault may hide a success from it.
    if (faults.every(({ hosts }) => hosts.length <= 1))
      wrong(`has failed, although its operation has succeeded: ${error}`);
  } else if (!mayFail) {
    wrong(`has failed without a fault: ${error}`);
  }
  return result;
}

/** If the command is refused because of another operation, it waits for that, as the error advises. */
export async function runWhenFree(site: Site, command: Command): Promise<CommandResult> {
  for (;;) {
    const result = await site.operator.run(command);
    if (!isBusy(result) || !(await operationsEnd(site, Date.now()))) return result;
  }
}

/** A scheduled backup may be running. */
export function isBusy({ stderr }: CommandResult): boolean {
  return /is running .*: wait for it/.test(stderr);
}

/**
 * A watch only observes, so it does not count. Neither does what a schedule begins meanwhile:
 * slow backups of several volumes can overlap without end, although each of them ends.
 */
export function operationsEnd({ evidence, managers }: Site, fromMs: number): Promise<boolean> {
  const waitsFromMs = Date.now();
  return holdsWithin(evidence.untilStuckMs(fromMs), async () =>
    (await managers.read("GET /skep/v1/operations")).every(
      ({ By, Kind, StartedAt }) =>
        Kind === "watch" || (By.User === "schedule" && Date.parse(StartedAt) > waitsFromMs),
    ),
  );
}

async function outcomeOfOperation(
  { managers }: Site,
  { operation }: Attempt,
  fromMs: number,
): Promise<"none" | "succeeded" | "failed"> {
  const all = await managers.read("GET /skep/v1/operations", { query: { all: "1" } });
  const own = all
    .filter(({ Kind, Subject }) =>
      Subject.split(", ").some((name) => `${Kind} ${name}` === operation),
    )
    .filter(
      ({ By, StartedAt }) => Date.parse(StartedAt) > fromMs && !SKEP_ITSELF.includes(By.User),
    );
  if (own.length === 0) return "none";
  return own.every(({ State }) => State === "succeeded") ? "succeeded" : "failed";
}
