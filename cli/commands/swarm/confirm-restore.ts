/** Tells the user, before a restore of the state acts, what the restored cluster cannot know. */
import type { RestorePlan } from "../../../shared/docker-api/swarm-restore.js";
import { confirm } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { humanDuration } from "../../output/human.js";

/** Follows a sentence that says which hosts a cluster cannot wait for. */
export const OLDER_COPY = `If data has moved to such a host,
its service starts on the older copy, and stops for your choice once that host has joined again.`;

export const LATER_HOSTS = `The restored cluster cannot wait for a host that joined after the backup. ${OLDER_COPY}
To prevent that, use a newer backup, or keep skepd stopped on a host of the backup until the later hosts have joined again.`;

/** A script is not asked, so the backup is not read twice for it. */
export function warnOfLaterHosts({ stdout }: CommandContext): void {
  printLine(stdout, LATER_HOSTS);
}

/**
 * @param plan undefined if the daemon is of an earlier release
 * @throws UsageError unless the user agrees
 */
export async function confirmRestore(
  context: CommandContext,
  plan: RestorePlan | undefined,
): Promise<void> {
  if (plan !== undefined) printLine(context.stdout, describePlan(plan, context.clock.wallMs()));
  warnOfLaterHosts(context);
  await confirm(context, "Restore this backup?");
}

function describePlan({ Backup, Hosts, Time }: RestorePlan, nowMs: number): string {
  const subject = Backup === undefined ? "The last change in this backup" : "This backup";
  const age = humanDuration(nowMs - Date.parse(Time)).toLowerCase();
  return `${subject} is from ${Time.replace(/\.\d+/, "")} (${age} ago). It knows these hosts: ${Hosts.join(", ")}.`;
}
