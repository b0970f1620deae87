/** Reads the list of backups, and follows an operation on volumes. */
import type {
  BackupList,
  BackupStatus,
  BegunOperation,
  OperationStatus,
} from "../../../shared/docker-api/backups.js";
import { isBackupOperation } from "../../../shared/model/backup.js";
import { operationNoun } from "../../../shared/model/operation-noun.js";
import { REPLICATED_SUFFIX } from "../../../shared/model/volumes/volume-key.js";
import { asOperation } from "../../../shared/model/volumes/volume-operation-view.js";
import { printable } from "../../../shared/printable-text.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError, PartialFailureError, UsageError } from "../../errors.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { followOperation } from "../../operations/follow-operation.js";
import { unless } from "../../optional-answer.js";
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

/** The name of a volume also stands for the replicated data in it. */
export function findStatus(
  { Volumes }: Pick<BackupList, "Volumes">,
  volume: string,
): BackupStatus | undefined {
  return (
    Volumes.find(({ Name }) => Name === volume) ??
    Volumes.find(({ Name }) => Name === volume + REPLICATED_SUFFIX)
  );
}

/**
 * Prints the warnings of an operation, and follows it. Each line names all of its volumes.
 * @throws PartialFailureError if the operation has failed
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

/** The manager knows the operation neither as running nor as ended. */
export class VanishedOperationError extends UsageError {}

/**
 * Prints the steps and the result, unless `output` is `quiet`. After a first backup, it also
 * follows the verification of that backup.
 * @throws PartialFailureError if the operation or its verification has failed
 */
export async function follow(
  context: CommandContext,
  volume: string,
  { ID, Volumes = [volume] }: BegunOperation,
  output: "quiet" | "shown" = "shown",
): Promise<void> {
  const poller = new Poller(context);
  let kind: OperationStatus["Operation"] = "backup";
  const next: { verificationId?: string | undefined } = {};
  const ended = await followOperation(context, ID, {
    onInterrupt: "detach",
    keepsRows: true,
    showsRow: () => output === "shown",
    // These commands also work with the managers of earlier releases, which have no long poll.
    async read(client, id, lastStep) {
      await poller.wait();
      const status = await statusOf(client, volume, id);
      const step = "Step" in status ? status.Step : "";
      poller.adjustInterval({ hasChanged: step !== lastStep });
      kind = status.Operation;
      if ("Result" in status) next.verificationId = status.VerificationID;
      return { ...asOperation(status, Volumes), Version: step };
    },
    advice() {
      const command = isBackupOperation(kind) ? "backup" : "volume";
      return `The operation goes on. To end it: skep ${command} cancel ${Volumes[0] ?? volume}`;
    },
  });
  const { Message = "", State, Subject } = ended;
  if (State !== "succeeded")
    throw new PartialFailureError([
      printable(`${Subject}: the ${operationNoun(kind)} failed: ${Message}`),
    ]);
  if (output === "shown") printLine(context.stdout, printable(`${Subject}: ${Message}`));
  if (next.verificationId !== undefined)
    await followVerification(context, volume, { ID: next.verificationId, Volumes });
}

async function followVerification(
  context: CommandContext,
  volume: string,
  verification: BegunOperation,
): Promise<void> {
  try {
    await follow(context, volume, verification);
  } catch (error) {
    if (!(error instanceof VanishedOperationError)) throw error;
    printWarnings(context, [
      `the backup of ${volume} is not verified yet, because another operation or a change of its policy came between: see \`skep backup ls\``,
    ]);
  }
}

/** Managers of release 0.3 show their operations only in the list of backups. */
async function statusOf(client: Client, volume: string, id: string): Promise<OperationStatus> {
  try {
    return await client.request("GET /skep/v1/volume-operations/:id", { id });
  } catch (error) {
    // A manager requires the role admin for a route that it does not know, so other roles get
    // "permission-denied" instead of "not-found".
    const isUnknown =
      error instanceof DaemonResponseError &&
      ["not-found", "permission-denied"].includes(error.code);
    if (!isUnknown) throw error;
  }
  const { Volumes } = await listBackups(client);
  const { History = [], Running } = Volumes.find(({ Name }) => Name === volume) ?? {};
  const listed = [...History, Running].find((operation) => operation?.ID === id);
  if (listed === undefined)
    throw new VanishedOperationError(`the operation on ${volume} has ended without a result`);
  return listed;
}
