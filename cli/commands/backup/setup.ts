/** `skep backup setup`: gives the cluster its repository, and takes the first backup of its state. */
import type { RepositoryRequest } from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP, DEFAULT_RESTIC_IMAGE } from "../../../shared/model/backup.js";
import { DEFAULT_KEEP } from "../../../shared/model/settings/table/backup.js";
import { TIME_ZONE } from "../../../shared/model/settings/table/schedule.js";
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type Flag, type FlagSet, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { omitUndefined } from "../../omit-undefined.js";
import { readPassphrase } from "../swarm/backup-key.js";
import { follow, listBackups } from "./follow.js";

const file = (summary: string): Flag<string> => text(summary, { completion: { kind: "files" } });

const FLAGS = {
  cacert: file("PEM file with the authorities of the repository's server"),
  "env-file": file("File with restic's variables for the storage, such as AWS_ACCESS_KEY_ID"),
  image: text(`Image with restic (default ${DEFAULT_RESTIC_IMAGE})`),
  keep: text(`Backups of the cluster's state to keep (default "${DEFAULT_KEEP}")`),
  "known-hosts": file("File with the key of the SFTP server, from ssh-keyscan"),
  "password-file": file("File with the password of the repository (- for the standard input)"),
  remove: toggle("Stop taking backups, and forget the credentials; the repository stays"),
  schedule: text("When the cluster's state is backed up (default @hourly)"),
  "ssh-key": file("File with the private key for SFTP, without a passphrase"),
  timezone: text("Time zone of that schedule (default UTC)", { aliases: TIME_ZONE.aliases }),
} satisfies FlagSet;

export const setUpCommand = defineCommand({
  name: "setup",
  summary: "Set up the restic repository for backups, or change its settings",
  synopsis: "[OPTIONS] [s3:URL/BUCKET | sftp:USER@HOST:/PATH | /FOLDER]",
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
    const read = (path: string | undefined): string | undefined => path && context.readText(path);
    const [passwordFile, envFile] = [flags["password-file"], flags["env-file"]];
    const body: RepositoryRequest = omitUndefined({
      Repository: repository,
      Password: passwordFile === undefined ? undefined : readPassphrase(context, passwordFile),
      Env: envFile === undefined ? undefined : readVariables(context, envFile),
      SSHKey: read(flags["ssh-key"]),
      KnownHosts: read(flags["known-hosts"]),
      CACerts: read(flags.cacert),
      Image: flags.image,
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
    if (passwordFile !== undefined)
      printLine(
        stdout,
        "Keep the password outside the cluster: without it, no backup can be read.",
      );
  },
});

/** Such files are often written for a shell, so `export` and quotes are accepted. No message quotes a line. */
function readVariables(context: CommandContext, path: string): string[] {
  return (path && context.readText(path)).split("\n").flatMap((line, index) => {
    if (/^\s*(?:#|$)/.test(line)) return [];
    const [, name, value = ""] = /^(?:export\s+)?([a-z_]\w*)\s*=\s*(.*)$/i.exec(line.trim()) ?? [];
    if (name === undefined) throw new UsageError(`line ${index + 1} of ${path} is not NAME=VALUE`);
    return `${name}=${value.replace(/^(["'])(.*)\1$/, "$2")}`;
  });
}
