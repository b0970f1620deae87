/**
 * `skep backup archive` turns on recovery to a point in time, and waits until the archive has been
 * restored once. The archive consists of spans, which are periods in which any time can be restored.
 * The open span has no end yet, and receives the database's new commits.
 */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP, DEFAULT_ARCHIVE_DAYS } from "../../../shared/model/backup.js";
import { printable } from "../../../shared/printable-text.js";
import { defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle, uint } from "../../flags/numbers.js";
import { omitUndefined } from "../../omit-undefined.js";
import { Poller } from "../../output/progress/poller.js";
import { waitForServices } from "../file/rotate.js";
import { readRepositoryFlags, REPOSITORY_FLAGS } from "../swarm/repository-flags.js";
import { findStatus, follow, listBackups, VanishedOperationError } from "./follow.js";

// `--image` names the image of restic, which does not write the archive.
const { image: _image, ...ACCESS_FLAGS } = REPOSITORY_FLAGS;

const FLAGS = {
  ...ACCESS_FLAGS,
  "keep-days": uint(`Days that can be restored (default ${DEFAULT_ARCHIVE_DAYS})`),
  remove: toggle("Stop archiving; what is in the archive stays"),
} satisfies FlagSet;

export const archiveCommand = defineCommand({
  name: "archive",
  summary: "Keep a WAL archive of a database, so that it can be restored to any second",
  synopsis: "[OPTIONS] VOLUME [s3:URL/BUCKET | sftp:USER@HOST:/PATH]",
  arguments: { min: 1, max: 2 },
  completion: { kind: "positions", sources: [namesOf("backup")] },
  flags: FLAGS,
  async run(context, { args: [id = "", address], flags: { remove, ...flags } }) {
    const { client, stdout } = context;
    if (remove === true) {
      if (address !== undefined || Object.keys(flags).length > 0)
        throw new UsageError("--remove takes no address and no settings");
      const { Services } = await client.request("DELETE /skep/v1/backups/:id/archive", { id });
      await waitForServices(context, Services, "quiet");
      await backUpClusterState(context);
      printLine(stdout, "The database is no longer archived. What is in the archive stays.");
      return;
    }
    if (address === undefined) throw new UsageError("name the address of the archive");
    const body = omitUndefined({
      ...readRepositoryFlags(context, flags),
      Repository: address,
      KeepDays: flags["keep-days"],
    });
    const { Address, Services } = await client.request("POST /skep/v1/backups/:id/archive", {
      id,
      body,
    });
    printLine(stdout, `The archive ${Address} can be written. The members restart in turn.`);
    await waitForServices(context, Services, "quiet");
    await backUpClusterState(context);
    printLine(stdout, "Waiting for the first full backup.");
    await untilRestored(context, id, Address);
    printLine(
      stdout,
      "Keep the password outside the cluster: without it, the archive cannot be read.",
    );
  },
});

/**
 * Waits until the archive has been restored once as a test, which the cluster does by itself for
 * each new span.
 * @throws PartialFailureError
 */
async function untilRestored(
  context: CommandContext,
  volume: string,
  address: string,
): Promise<void> {
  const poller = new Poller(context);
  for (;;) {
    const status = findStatus(await listBackups(context.client), volume);
    if (status === undefined) throw new UsageError(`the policy of ${volume} was removed`);
    const { Problem, Spans = [] } = status.Archive?.Address === address ? status.Archive : {};
    if (Problem !== undefined)
      throw new PartialFailureError([printable(`the archive is turned on, but fails: ${Problem}`)]);
    const openSpan = Spans.find(({ To }) => To === undefined);
    const verificationId = openSpan && verificationSince(status, openSpan.From);
    if (verificationId !== undefined) {
      try {
        await follow(context, status.Name, { ID: verificationId });
        return;
      } catch (error) {
        // The verification has made way for a user's operation, and the cluster repeats it afterwards.
        if (!(error instanceof VanishedOperationError)) throw error;
      }
    }
    await poller.wait();
    poller.backOff();
  }
}

function verificationSince({ History, Running }: BackupStatus, time: string): string | undefined {
  return [Running, ...History].find(
    (operation) =>
      operation?.Operation === "verify-archive" &&
      Date.parse(operation.StartedAt) >= Date.parse(time),
  )?.ID;
}

/**
 * Backs up the cluster's state, so that a cluster that is restored after a disaster has the archive's
 * new settings. A backup that is already running may have begun before they changed.
 */
async function backUpClusterState(context: CommandContext): Promise<void> {
  const running = findStatus(await listBackups(context.client), CLUSTER_BACKUP)?.Running;
  if (running !== undefined) await follow(context, CLUSTER_BACKUP, running, "quiet");
  const begun = await context.client.request("POST /skep/v1/backups/:id/run", {
    id: CLUSTER_BACKUP,
  });
  await follow(context, CLUSTER_BACKUP, begun, "quiet");
}
