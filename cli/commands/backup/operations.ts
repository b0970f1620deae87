/** `skep backup run`, `restore`, `verify` and `cancel`. The cluster carries them out, also if the command ends. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import type { Query } from "../../../shared/route-request.js";
import {
  ANY_ARGUMENTS,
  AT_LEAST_ONE_ARGUMENT,
  defineCommand,
  ONE_ARGUMENT,
} from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { toggle } from "../../flags/numbers.js";
import { unless } from "../../optional-answer.js";
import { chosenTime, TIME_FLAGS } from "./chosen-time.js";
import { DETACH_FLAG, findStatus, listBackups, printWarnings, report } from "./follow.js";
import { forEachGroup, type Group, inGroups } from "./groups.js";
import { DISCARD_FLAG, restoreBeside } from "./restored-copy.js";
import { warnOfLeftOut, warnOfShortNames, warnOfUnknownNames } from "./warnings.js";

const CHOICE = {
  ...TIME_FLAGS,
  id: text("Use the backup with this id"),
  node: text("Node for the volume (default: its own, or one with room if that is down)", {
    completion: namesOf("node"),
  }),
  ...DETACH_FLAG,
} satisfies FlagSet;

export const runCommand = defineCommand({
  name: "run",
  summary:
    "Take backups now; without names, of all volumes with a policy and of the cluster's state",
  synopsis: "[OPTIONS] [VOLUME...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("backup"),
  flags: { ...DETACH_FLAG, ...IGNORE_MINIMUM_FLAG },
  async run(context, { args, flags }) {
    const { Volumes } = await listBackups(context.client);
    const withPolicy = Volumes.filter(({ ServiceID }) => ServiceID).map(({ Name }) => Name);
    const all = [...withPolicy, CLUSTER_BACKUP];
    // The name of a volume also stands for the volumes of the other replicas.
    const named = args.flatMap((name) => {
      const keys = all.filter((key) => key === name || key.startsWith(`${name}@`));
      return keys.length > 0 ? keys : [name];
    });
    if (args.length === 0) await warnOfLeftOut(context, all);
    else warnOfShortNames(context, args, Volumes);
    await forEachGroup(
      context,
      inGroups(args.length > 0 ? named : all, Volumes),
      async ([id, ...others]) => {
        const begun = await context.client.request("POST /skep/v1/backups/:id/run", {
          id,
          query: { with: others, ignoreMinAvailable: flags["ignore-min-available"] },
        });
        await report(context, id, begun, flags);
        return begun;
      },
    );
  },
});

export const restoreCommand = defineCommand({
  name: "restore",
  summary: "Replace volumes and their groups by backups, and keep the present copies",
  synopsis: "[OPTIONS] VOLUME [VOLUME...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("backup"),
  destroys: true,
  flags: {
    ...CHOICE,
    beside: toggle(
      "Restore the archive or a dump into a new service, and leave the live data alone",
    ),
    ...DISCARD_FLAG,
    ...YES_FLAG,
  },
  async run(context, { args, flags }) {
    const { Volumes } = await listBackups(context.client);
    const query = await queryOf(context, flags, findStatus({ Volumes }, args[0] ?? ""));
    warnOfUnknownNames(context, args, Volumes);
    if (flags.beside === true) {
      await restoreBeside(context, args, query, flags);
      return;
    }
    const choice = { ...query, "discard-current": flags["discard-current"] };
    const groups = inGroups(args, Volumes);
    if (flags.id !== undefined && groups.length > 1)
      throw new UsageError("--id names one backup, and these volumes are not used together");
    const shown = shouldConfirm(context, flags)
      ? await confirmRestore(context, groups, choice)
      : [];
    await forEachGroup(context, groups, async ([id, ...others]) => {
      const begun = await context.client.request("POST /skep/v1/backups/:id/restore", {
        id,
        query: { ...choice, with: others },
      });
      const warnings = (begun.Warnings ?? []).filter((warning) => !shown.includes(warning));
      await report(context, id, { ...begun, Warnings: warnings }, flags);
      return begun;
    });
  },
});

export const verifyCommand = defineCommand({
  name: "verify",
  summary: "Restore a backup to a scratch volume, and run the policy's check there",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("backup"),
  flags: { ...CHOICE, archive: toggle("Restore the archive instead of a backup") },
  async run(context, { args: [volume = ""], flags }) {
    if (flags.archive === true && flags.id !== undefined)
      throw new UsageError("--archive and --id are mutually exclusive");
    const { Volumes } = await listBackups(context.client);
    warnOfUnknownNames(context, [volume], Volumes);
    const verb = flags.archive === true ? "verify-archive" : "verify";
    const begun = await context.client.request(`POST /skep/v1/backups/:id/${verb}`, {
      id: volume,
      query: await queryOf(context, flags, findStatus({ Volumes }, volume)),
    });
    await report(context, volume, begun, flags);
  },
});

export const cancelCommand = defineCommand({
  name: "cancel",
  summary: "End the running backup, restore or verification of a volume",
  synopsis: "VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("backup"),
  flags: {},
  async run({ client, stdout }, { args: [volume = ""] }) {
    await listBackups(client);
    await client.request("POST /skep/v1/backups/:id/cancel", { id: volume });
    printLine(stdout, volume);
  },
});

/** @returns the warnings that it has printed */
async function confirmRestore(
  context: CommandContext,
  groups: readonly Group[],
  choice: Query,
): Promise<string[]> {
  const planning = Promise.all(
    groups.map(([id, ...others]) =>
      context.client.request("GET /skep/v1/backups/:id/restore/plan", {
        id,
        query: { ...choice, with: others },
      }),
    ),
  );
  const plans = await unless("unknown-route", planning);
  const warnings = plans?.flatMap(({ Warnings }) => Warnings) ?? [];
  const names = (plans?.map(({ Volumes }) => Volumes) ?? groups).flat().join(", ");
  printWarnings(context, warnings);
  const effect =
    plans && choice["discard-current"] !== true
      ? `This restores ${names}. What was written since the backup stays only in kept copies.`
      : `What was written to ${names} since the backup will be lost.`;
  await confirm(context, `${effect} Continue?`, "nothing was restored");
  return warnings;
}

async function queryOf(
  context: CommandContext,
  { id, node, ...flags }: FlagValues<typeof CHOICE>,
  volume: BackupStatus | undefined,
): Promise<Query> {
  if (id !== undefined && (flags.at ?? flags["before-release"]) !== undefined)
    throw new UsageError(
      `--${flags.at === undefined ? "before-release" : "at"} and --id are mutually exclusive`,
    );
  return { node, snapshot: id, until: await chosenTime(context, flags, volume) };
}
