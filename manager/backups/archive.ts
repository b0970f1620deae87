/** Calls the `archive` command of a policy: in a member of the service, or in a copy that it restores. */
import { MINUTE_MS } from "../../shared/core/time.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { printable } from "../../shared/printable-text.js";
import type { Archive } from "../../shared/records/backups.js";
import type { TaskContainer } from "../node-access/tunnels/task-exec.js";
import { parseArchiveReport } from "./archive-report.js";
import { standInTemplate, withOwnSocketFolders } from "./core/helper-templates.js";
import { commandsOf, type PolicyCommands } from "./core/policy-commands.js";
import { forArchive, restoredCopyName } from "./core/restored-copy.js";
import { shellCommand } from "./core/shell-command.js";
import type { ArchiveRestore, Member, Restored } from "./core/transfers.js";
import { dumpTask } from "./dump.js";
import { type HelperCommand, run, valuesToMask } from "./helper-commands.js";
import { createHelper, untilRunning } from "./helper-services.js";
import { within, type Work } from "./work.js";

const STATUS_LIMIT_MS = MINUTE_MS;
const TRY_LIMIT_MS = 2 * MINUTE_MS;
const NOTE_LENGTH_MAX = 200;

type MemberWork = Pick<Work, "clock" | "nodeId" | "signal" | "tunnels"> & {
  readonly store: Pick<Work["store"], "committed">;
};

/** @returns undefined if the archive is off */
export async function readArchive(work: MemberWork, member: Member): Promise<Archive | undefined> {
  const title = "reading the status of the archive";
  const output = await within(work, STATUS_LIMIT_MS, title, (limited) =>
    callMember(limited, member, ["status"], { title }),
  );
  return parseArchiveReport(output);
}

export async function flushArchive(work: MemberWork, member: Member): Promise<void> {
  await callMember(work, member, ["flush"], { title: "archiving the last commits" });
}

/** @param settings what the secret would have @param credentials no error quotes these */
export async function tryArchive(
  work: MemberWork,
  member: Member,
  { credentials, settings }: { readonly settings: string; readonly credentials: readonly string[] },
): Promise<void> {
  const input = [Buffer.from(settings)];
  const title = "trying the archive";
  await within(work, TRY_LIMIT_MS, title, (limited) =>
    callMember(limited, member, ["try"], { title, input, credentials }),
  );
}

/** The copy is a helper of the operation, and still runs when this resolves. */
export async function restoreArchive(work: Work, restore: ArchiveRestore): Promise<Restored> {
  const { key, purpose, span, untilMs } = restore;
  const { archive, check, service } = archiveCommands(work, key);
  const own = work.store.committed.revision(service.id, service.revision)?.template ?? {};
  const template = forArchive(withOwnSocketFolders(standInTemplate(own, work.nodeId, [])));
  const name = purpose === "keep" ? { name: restoredCopyName(service) } : {};
  work.onStep("starting a copy of the service");
  const spec = { key, purpose: "service", template, loginOf: service.id, ...name } as const;
  const serviceId = await createHelper(work, spec);
  const copy = { container: await untilRunning(work, serviceId, "the copy"), template };

  work.onStep("restoring the archive");
  const until = untilMs === undefined ? "latest" : new Date(untilMs).toISOString();
  // No commit follows the last of a span that has ended, so nothing shows that the time was reached.
  const words = ["restore", span.id, until, span.toMs === undefined ? "fail" : "accept"];
  const line = [archive.command, ...words].join(" ");
  const output = await call(work, copy, line, { title: "restoring the archive" });
  if (purpose === "check" && check !== undefined) {
    work.onStep("checking");
    await call(work, copy, check, { title: "the check" });
  }
  return { serviceId, note: printable(output.trim().slice(0, NOTE_LENGTH_MAX)) };
}

type Call = Pick<HelperCommand, "credentials" | "input" | "title">;

function callMember(
  work: MemberWork,
  { key, taskId }: Member,
  words: readonly string[],
  options: Call,
): Promise<string> {
  const { archive, service } = archiveCommands(work, key);
  const task = dumpTask(work.store.committed, service, key, { nodeId: work.nodeId, taskId });
  return call(work, task, [archive.command, ...words].join(" "), options);
}

function call(
  work: MemberWork,
  { container, template }: { readonly container: TaskContainer; readonly template: TaskSpec },
  line: string,
  options: Call,
): Promise<string> {
  const variables = valuesToMask(work, template, line);
  return run(work, container, { ...options, command: shellCommand(line), variables });
}

function archiveCommands(
  { nodeId, store }: MemberWork,
  key: string,
): PolicyCommands & Required<Pick<PolicyCommands, "archive">> {
  const commands = commandsOf(store.committed, key, nodeId);
  if (commands?.archive === undefined)
    throw new FailedPreconditionError("its archive command was removed");
  return { ...commands, archive: commands.archive };
}
