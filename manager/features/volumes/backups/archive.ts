/** Calls the `archive` command of a policy: in a member of the service, or in a copy that it restores. */
import { within } from "../../../../shared/async/time-limit.js";
import { MINUTE_MS } from "../../../../shared/core/time.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { printable } from "../../../../shared/printable-text.js";
import type { Archive } from "../../../../shared/records/backups.js";
import {
  type ContainerCommand,
  runCommand,
} from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { TaskContainer } from "../../../orchestration/own-services/core/helper-state.js";
import { parseArchiveReport } from "./archive-report.js";
import { serviceCopyTemplate, withOwnSocketFolders } from "./core/helper-templates.js";
import { commandsOf, type PolicyCommands } from "./core/policy-commands.js";
import { forArchive, restoredCopyName } from "./core/restored-copy.js";
import type { ArchiveRestore, Member, Restored } from "./core/transfers.js";
import { taskForCommand } from "./dump.js";
import type { JobContext } from "./job-context.js";
import { untilRunning } from "./operation-helpers.js";
import { policyCommand } from "./policy-command.js";
import { createServiceCopy } from "./service-copies.js";

const STATUS_LIMIT_MS = MINUTE_MS;
const TRY_LIMIT_MS = 2 * MINUTE_MS;
const NOTE_LENGTH_MAX = 200;

type MemberContext = Pick<JobContext, "clock" | "nodeId" | "signal" | "tunnels"> & {
  readonly store: Pick<JobContext["store"], "committed">;
};

/** @returns undefined if the archive is off */
export async function readArchive(
  context: MemberContext,
  member: Member,
): Promise<Archive | undefined> {
  const title = "reading the status of the archive";
  const output = await within(context, STATUS_LIMIT_MS, title, (limited) =>
    callMember(limited, member, ["status"], { title }),
  );
  return parseArchiveReport(output);
}

export async function flushArchive(context: MemberContext, member: Member): Promise<void> {
  await callMember(context, member, ["flush"], { title: "archiving the last commits" });
}

/**
 * Tries settings of the archive before they are stored.
 * @param settings the content that the archive's secret would have
 * @param credentials the values in the settings that no error may quote
 */
export async function tryArchive(
  context: MemberContext,
  member: Member,
  { credentials, settings }: { readonly settings: string; readonly credentials: readonly string[] },
): Promise<void> {
  const input = [Buffer.from(settings)];
  const title = "trying the archive";
  await within(context, TRY_LIMIT_MS, title, (limited) =>
    callMember(limited, member, ["try"], { title, input, credentials }),
  );
}

/** The copy is a helper of the operation, and still runs when this resolves. */
export async function restoreArchive(
  context: JobContext,
  restore: ArchiveRestore,
): Promise<Restored> {
  const { hasAllCommits, key, purpose, span, untilMs } = restore;
  const { archive, check, service } = archiveCommands(context, key);
  const original = context.store.committed.revision(service.id, service.revision)?.template ?? {};
  const template = forArchive(
    withOwnSocketFolders(serviceCopyTemplate(original, context.nodeId, [])),
  );
  const name = purpose === "keep" ? restoredCopyName(service) : undefined;
  context.onStep("starting a copy of the service");
  const serviceId = await createServiceCopy(context, { key, service, template, name });
  const copy = { container: await untilRunning(context, serviceId, "the copy"), template };

  context.onStep("restoring the archive");
  const until = untilMs === undefined ? "latest" : new Date(untilMs).toISOString();
  const ifNotReached = hasAllCommits ? "accept" : "fail";
  const line = [archive.command, "restore", span.id, until, ifNotReached].join(" ");
  const output = await call(context, copy, line, { title: "restoring the archive" });
  if (purpose === "check" && check !== undefined) {
    context.onStep("checking");
    await call(context, copy, check, { title: "the check" });
  }
  return { serviceId, note: printable(output.trim().slice(0, NOTE_LENGTH_MAX)) };
}

type CallOptions = Pick<ContainerCommand, "credentials" | "input" | "title">;

function callMember(
  context: MemberContext,
  { key, taskId }: Member,
  words: readonly string[],
  options: CallOptions,
): Promise<string> {
  const { archive, service } = archiveCommands(context, key);
  const task = taskForCommand(context.store.committed, service, key, {
    nodeId: context.nodeId,
    taskId,
  });
  return call(context, task, [archive.command, ...words].join(" "), options);
}

function call(
  context: MemberContext,
  { container, template }: { readonly container: TaskContainer; readonly template: TaskSpec },
  line: string,
  options: CallOptions,
): Promise<string> {
  const command = policyCommand(context.store.committed, { title: options.title, line, template });
  return runCommand(context, container, { ...options, ...command });
}

function archiveCommands(
  { nodeId, store }: MemberContext,
  key: string,
): PolicyCommands & Required<Pick<PolicyCommands, "archive">> {
  const commands = commandsOf(store.committed, key, nodeId);
  if (commands?.archive === undefined)
    throw new FailedPreconditionError("its archive command was removed");
  return { ...commands, archive: commands.archive };
}
