/** `skep swarm restore REPOSITORY`. The daemon reads the repository; this sends it the credentials. */
import { existsSync } from "node:fs";

import type { ShownSnapshot } from "../../../shared/docker-api/backups.js";
import type {
  RepositoryRestoreRequest,
  RestoredSwarm,
} from "../../../shared/docker-api/swarm-restore.js";
import type { Query } from "../../../shared/route-request.js";
import { shouldConfirm, type YES_FLAG } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { omitUndefined } from "../../omit-undefined.js";
import { unless } from "../../optional-answer.js";
import { humanSize } from "../../output/human.js";
import { printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";
import { confirmRestore, warnOfLaterHosts } from "./confirm-restore.js";
import { readPassword, readRepositoryFlags, REPOSITORY_FLAGS } from "./repository-flags.js";
import { timeOfAtFlag } from "./restore-time.js";

export const FROM_REPOSITORY_FLAGS = {
  ...REPOSITORY_FLAGS,
  at: text(`Use the repository's newest backup up to this time, such as "yesterday 9pm" or 2h`),
  id: text("Use the repository's backup with this id"),
  list: toggle("Only list the repository's backups of the state"),
  "skip-images": toggle("Do not restore the cluster's images from the repository"),
} satisfies FlagSet;

type Flags = FlagValues<typeof FROM_REPOSITORY_FLAGS & typeof YES_FLAG> & {
  readonly "key-file"?: string;
  readonly "passphrase-file"?: string;
};

const VIEW: ListView<ShownSnapshot> = {
  fields: {
    ID: { header: "ID", of: ({ ID }) => ID.slice(0, 8) },
    Time: { header: "TIME", of: timeOf },
    Size: { header: "SIZE", of: ({ Bytes }) => humanSize(Bytes) },
  },
  columns: ["ID", "Time", "Size"],
};

export const NEXT_STEPS = `
Next:
  1. Let the other hosts join ('skep swarm join-token manager'), and give them their labels.
  2. Remove the nodes that are lost for good: 'skep node ls', then 'skep node rm --force NODE'.
  3. Restore their volumes: 'skep backup ls', then 'skep backup restore VOLUME'. Their services wait until then.`;

export function isRepository(source: string, flags: Flags): boolean {
  if (Object.keys(flags).some((name) => name in FROM_REPOSITORY_FLAGS)) return true;
  return existsSync(source) ? existsSync(`${source}/snapshots`) : /^[a-z]\w+:/.test(source);
}

export async function listStates(
  context: CommandContext,
  repository: string,
  flags: Flags,
): Promise<void> {
  const body = await requestOf(context, repository, flags);
  const all = await supported(context.client.request("POST /skep/v1/swarm/restore/list", { body }));
  await printList(context.stdout, VIEW, all, { format: undefined, ids: "with-columns" });
}

export async function restoreRepository(
  context: CommandContext,
  repository: string,
  flags: Flags,
  query: Query,
): Promise<RestoredSwarm> {
  const { client, interrupted, stderr, stdout } = context;
  let body = await requestOf(context, repository, flags);
  printLine(stdout, "Reading the repository.");
  if (shouldConfirm(context, flags)) body = await confirmBackup(context, body);
  else warnOfLaterHosts(context);
  const restoring = client.request("POST /skep/v1/swarm/restore/repository", { body, query });
  const restored = await supported(restoring).catch((error: unknown) => {
    if (interrupted.aborted)
      printLine(stderr, "The restore goes on: 'skep info' shows whether it is still pending.");
    throw error;
  });
  const { Backup: backup } = restored;
  if (backup !== undefined)
    printLine(stdout, `Restored the backup ${backup.ID.slice(0, 8)} of ${timeOf(backup)}.`);
  return restored;
}

/** @returns a request for the backup to which the user has agreed, even if a newer one is stored meanwhile */
async function confirmBackup(
  context: CommandContext,
  body: RepositoryRestoreRequest,
): Promise<RepositoryRestoreRequest> {
  const planning = context.client.request("POST /skep/v1/swarm/restore/repository/plan", { body });
  const plan = await unless("unknown-route", planning);
  await confirmRestore(context, plan);
  return plan?.Backup === undefined ? body : { ...body, Snapshot: plan.Backup.ID };
}

async function requestOf(
  context: CommandContext,
  repository: string,
  flags: Flags,
): Promise<RepositoryRestoreRequest> {
  const { at, id, "passphrase-file": former } = flags;
  if (flags["password-file"] === undefined)
    throw new UsageError("a repository needs --password-file");
  if (flags["key-file"] !== undefined)
    throw new UsageError("--key-file is for a file of 'skep swarm backup', not for a repository");
  if (at !== undefined && id !== undefined)
    throw new UsageError("--at and --id are mutually exclusive");
  return omitUndefined({
    ...readRepositoryFlags(context, flags),
    Repository: repository,
    Passphrase: former === undefined ? undefined : readPassword(context, former),
    Snapshot: id,
    Until: at === undefined ? undefined : await timeOfAtFlag(context, at),
    SkipImages: flags["skip-images"],
  });
}

async function supported<T>(answer: Promise<T>): Promise<T> {
  const result = await unless("missing", answer);
  if (result !== undefined) return result;
  throw new UsageError("this host cannot restore from a repository yet: update its skepd");
}

function timeOf({ Time }: ShownSnapshot): string {
  return Time.replace(/\.\d+/, "");
}
