/** `skep backup setup`: gives the cluster its repository, and takes the first backup of its state. */
import type { RepositoryRequest } from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { DEFAULT_KEEP } from "../../../shared/model/settings/table/backup.js";
import { TIME_ZONE } from "../../../shared/model/settings/table/schedule.js";
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { omitUndefined } from "../../omit-undefined.js";
import { readRepositoryFlags, REPOSITORY_FLAGS } from "../swarm/repository-flags.js";
import { follow, listBackups } from "./follow.js";

const FLAGS = {
  ...REPOSITORY_FLAGS,
  keep: text(`Backups of the cluster's state to keep (default "${DEFAULT_KEEP}")`),
  remove: toggle("Stop taking backups, and forget the credentials; the repository stays"),
  schedule: text("When the cluster's state is backed up (default @hourly)"),
  timezone: text("Time zone of that schedule (default UTC)", { aliases: TIME_ZONE.aliases }),
} satisfies FlagSet;

export const setUpCommand = defineCommand({
  name: "setup",
  summary: "Set up the restic repository for backups, or change its settings",
  synopsis: "[OPTIONS] [s3:URL/BUCKET | sftp:USER@HOST:/PATH | /DIRECTORY]",
  arguments: AT_MOST_ONE_ARGUMENT,
  flags: FLAGS,
  async run(context, { args: [repository], flags: { remove, ...flags } }) {
    const { client, stdout } = context;
    const before = await listBackups(client);
    const hasSettings = repository !== undefined || Object.keys(flags).length > 0;
    if (remove === true) {
      if (hasSettings) throw new UsageError("--remove takes no repository and no settings");
      await client.request("DELETE /skep/v1/backup-repository");
      printLine(stdout, `No backups are taken any more. Those in ${before.Repository ?? ""} stay.`);
      return;
    }
    const body: RepositoryRequest = omitUndefined({
      Repository: repository,
      ...readRepositoryFlags(context, flags),
      Schedule: flags.schedule,
      TimeZone: flags.timezone,
      Keep: flags.keep,
    });
    await follow(
      context,
      CLUSTER_BACKUP,
      await client.request("POST /skep/v1/backup-repository", { body }),
    );
    const state = (await listBackups(client)).Volumes.find(({ Name }) => Name === CLUSTER_BACKUP);
    if (state?.Snapshots.length === 0 && state.Running === undefined) {
      await follow(
        context,
        CLUSTER_BACKUP,
        await client.request("POST /skep/v1/backups/:id/run", { id: CLUSTER_BACKUP }),
      );
    }
    if (body.Password !== undefined)
      printLine(
        stdout,
        "Keep the password outside the cluster: without it, no backup can be read.",
      );
  },
});
