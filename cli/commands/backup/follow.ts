/** Reads the list of backups, and follows an operation on volumes. */
import type {
  BackupList,
  BegunOperation,
  OperationStatus,
  RunningOperation,
} from "../../../shared/docker-api/backups.js";
import { isBackupOperation } from "../../../shared/model/backup.js";
import { operationNoun } from "../../../shared/model/operation-noun.js";
import { printable } from "../../../shared/printable-text.js";
import type { ProgressRow } from "../../../shared/rollout/core/rows.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, PartialFailureError, UsageError } from "../../errors.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { unless } from "../../optional-answer.js";
import { humanSize } from "../../output/human.js";
import { createDisplay, NO_DISPLAY } from "../../output/progress/display.js";
import { Poller } from "../../output/progress/poller.js";

export const DETACH_FLAG = {
  detach: toggle("Do not wait for the result", { short: "d" }),
} satisfies FlagSet;

/** @throws UsageError if the daemon is of a release without backups */
export async function listBackups(client: Client): Promise<BackupList> {
  const list = await unless("missing", client.request("GET /skep/v1/backups"));
  if (list === undefined) throw new UsageError("this manager has no backups yet: update its skepd");
  return list;
}

/**
 * Prints the warnings of an operation, and follows it. Each line names all of its volumes.
 * @throws PartialFailureError the operation has failed
 */
export async function report(
  context: CommandContext,
  volume: string,
  begun: BegunOperation,
  { detach }: { readonly detach?: boolean | undefined },
): Promise<void> {
  printWarnings(context, begun.Warnings ?? []);
  if (detach !== true) await follow(context, volume, begun);
  else for (const key of begun.Volumes ?? [volume]) printLine(context.stdout, key);
}

export function printWarnings({ stderr }: CommandContext, warnings: readonly string[]): void {
  for (const warning of warnings) printLine(stderr, printable(`Warning: ${warning}`));
}

/**
 * Prints the steps and the result, unless `output` is `quiet`.
 * @throws PartialFailureError the operation has failed
 */
export async function follow(
  context: CommandContext,
  volume: string,
  { ID, Volumes = [volume] }: BegunOperation,
  output: "quiet" | "shown" = "shown",
): Promise<void> {
  const { client, interrupted, stderr, stdout } = context;
  const [poller, names] = [new Poller(context), Volumes.join(", ")];
  const display = output === "shown" ? createDisplay(stdout) : NO_DISPLAY;
  let last: RunningOperation | undefined;
  try {
    for (;;) {
      await poller.wait();
      const status = await poller.observe(() => statusOf(client, volume, ID));
      if (status === undefined) continue;
      if ("Result" in status) {
        if (status.Result === "failed")
          throw new PartialFailureError([
            printable(`${names}: the ${operationNoun(status.Operation)} failed: ${status.Message}`),
          ]);
        if (output === "shown") printLine(stdout, printable(`${names}: ${status.Message}`));
        return;
      }
      poller.adjustInterval(status.Step === last?.Step ? "same" : "changed");
      if (status.Step !== last?.Step) display.leave();
      if (status.Step !== "waiting") display.show([progressRow(names, status)]);
      last = status;
    }
  } catch (error) {
    const hasEnded = error instanceof PartialFailureError || error instanceof UsageError;
    const command = last && !isBackupOperation(last.Operation) ? "volume" : "backup";
    if (interrupted.aborted || !hasEnded)
      printLine(
        stderr,
        `The operation goes on. To end it: skep ${command} cancel ${Volumes[0] ?? volume}`,
      );
    throw error;
  }
}

/** Managers of release 0.3 show their operations only in the list of backups. */
async function statusOf(client: Client, volume: string, id: string): Promise<OperationStatus> {
  try {
    return await client.request("GET /skep/v1/volume-operations/:id", { id });
  } catch (error) {
    // A route that a manager does not know is for administrators.
    const isUnknown =
      error instanceof DaemonResponseError &&
      ["not-found", "permission-denied"].includes(error.code);
    if (!isUnknown) throw error;
  }
  const { Volumes } = await listBackups(client);
  const { History = [], Running } = Volumes.find(({ Name }) => Name === volume) ?? {};
  const listed = [...History, Running].find((one) => one?.ID === id);
  if (listed === undefined)
    throw new UsageError(`the operation on ${volume} has ended without a result`);
  return listed;
}

/** Without a terminal, there is one line for each tenth. */
function progressRow(id: string, { Progress, Step }: RunningOperation): ProgressRow {
  const step = printable(Step);
  if (!Progress?.TotalBytes) return { id, text: step };
  const { Bytes, TotalBytes } = Progress;
  const percent = Math.min(100, Math.floor((100 * Bytes) / TotalBytes));
  return {
    id,
    text: `${step}, ${humanSize(Bytes)} of ${humanSize(TotalBytes)} (${percent}%)`,
    plainText: `${step}, ${percent - (percent % 10)}%`,
  };
}
