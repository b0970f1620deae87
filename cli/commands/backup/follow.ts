/** Reads the list of backups, and follows an operation in it. */
import type { BackupList, BegunOperation } from "../../../shared/docker-api/backups.js";
import { printable } from "../../../shared/printable-text.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";

/** @throws UsageError if the daemon is of a release without backups */
export async function listBackups(client: Client): Promise<BackupList> {
  const list = await unless("missing", client.request("GET /skep/v1/backups"));
  if (list === undefined) throw new UsageError("this manager has no backups yet: update its skepd");
  return list;
}

/**
 * Prints the steps and the result, unless `output` is `quiet`.
 * @throws PartialFailureError the operation has failed
 */
export async function follow(
  context: CommandContext,
  volume: string,
  { ID }: BegunOperation,
  output: "quiet" | "shown" = "shown",
): Promise<void> {
  const { client, interrupted, stderr, stdout } = context;
  const poller = new Poller(context);
  const print = (text: string): void => {
    if (output === "shown") printLine(stdout, printable(`${volume}: ${text}`));
  };
  try {
    for (let shown = "waiting"; ;) {
      await poller.wait();
      const list = await poller.observe(() => listBackups(client));
      if (list === undefined) continue;
      const { History = [], Running } = list.Volumes.find(({ Name }) => Name === volume) ?? {};
      const ended = History.find((one) => one.ID === ID);
      if (ended?.Result === "completed") {
        print(ended.Message);
        return;
      }
      if (ended !== undefined)
        throw new PartialFailureError([
          printable(`${volume}: the ${ended.Operation} failed: ${ended.Message}`),
        ]);
      if (Running?.ID !== ID)
        throw new UsageError(`the operation on ${volume} has ended without a result`);
      poller.adjustInterval(Running.Step === shown ? "same" : "changed");
      if (Running.Step !== shown) print(Running.Step);
      shown = Running.Step;
    }
  } catch (error) {
    if (interrupted.aborted)
      printLine(stderr, `The operation goes on. To end it: skep backup cancel ${volume}`);
    throw error;
  }
}
