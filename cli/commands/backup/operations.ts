/** `skep backup run`, `restore`, `verify` and `cancel`. The cluster carries them out, also if the command ends. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { ANY_ARGUMENTS, defineCommand, ONE_ARGUMENT } from "../../command.js";
import { confirm } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { unixTime } from "../../flags/unix-time.js";
import { follow, listBackups } from "./follow.js";

const LAST_MS = Date.UTC(9999, 0);

const DETACH = { detach: toggle("Do not wait for the result", { short: "d" }) } satisfies FlagSet;

const CHOICE = {
  at: text("Use the newest backup up to this time, or up to this duration ago"),
  id: text("Use the backup with this id"),
  node: text("Node for the volume (default: its own, or one with room if that is down)", {
    completion: namesOf("node"),
  }),
  ...DETACH,
} satisfies FlagSet;

export const runCommand = defineCommand({
  name: "run",
  summary:
    "Take backups now; without names, of all volumes with a policy and of the cluster's state",
  synopsis: "[OPTIONS] [VOLUME...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("volume"),
  flags: DETACH,
  async run(context, { args, flags }) {
    const { Volumes } = await listBackups(context.client);
    const all = [
      ...Volumes.flatMap(({ Name, ServiceID }) => (ServiceID ? Name : [])),
      CLUSTER_BACKUP,
    ];
    const failures: string[] = [];
    for (const volume of args.length > 0 ? args : all) {
      await operate(context, volume, "run", flags).catch((error: unknown) => {
        if (context.interrupted.aborted || !(error instanceof ClusterError)) throw error;
        failures.push(error.message);
      });
    }
    if (failures.length > 0) throw new PartialFailureError([...new Set(failures)]);
  },
});

export const restoreCommand = defineCommand({
  name: "restore",
  summary: "Replace a volume by a backup; its services are stopped meanwhile",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: { ...CHOICE, yes: toggle("Do not ask for confirmation in a terminal", { short: "y" }) },
  async run(context, { args: [volume = ""], flags }) {
    await listBackups(context.client);
    if (flags.yes !== true && context.input.isTerminal) {
      const question = `What was written to ${volume} since the backup will be lost. Continue?`;
      await confirm(context, question, "nothing was restored");
    }
    await operate(context, volume, "restore", flags);
  },
});

export const verifyCommand = defineCommand({
  name: "verify",
  summary: "Restore a backup to a scratch volume, and run the policy's check there",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: CHOICE,
  async run(context, { args: [volume = ""], flags }) {
    await listBackups(context.client);
    await operate(context, volume, "verify", flags);
  },
});

export const cancelCommand = defineCommand({
  name: "cancel",
  summary: "End the running backup, restore or verification of a volume",
  synopsis: "VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: {},
  async run({ client, stdout }, { args: [volume = ""] }) {
    await listBackups(client);
    await client.request("POST /skep/v1/backups/:id/cancel", { id: volume });
    printLine(stdout, volume);
  },
});

async function operate(
  context: CommandContext,
  volume: string,
  verb: "restore" | "run" | "verify",
  { at, detach, id, node }: FlagValues<typeof CHOICE>,
): Promise<void> {
  if (at !== undefined && id !== undefined)
    throw new UsageError("--at and --id are mutually exclusive");
  const seconds = at === undefined ? undefined : Number(unixTime("at", at, context.clock.wallMs()));
  const until =
    seconds === undefined
      ? undefined
      : new Date(Math.min(seconds * SECOND_MS, LAST_MS)).toISOString();
  const query = { node, snapshot: id, until };
  const begun = await context.client.request(`POST /skep/v1/backups/:id/${verb}`, {
    id: volume,
    query,
  });
  if (detach === true) printLine(context.stdout, volume);
  else await follow(context, volume, begun);
}
