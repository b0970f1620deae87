/** `skep volume revert VOLUME`: makes a kept copy the current one, and keeps the one that it replaces. */
import type { RevertPlan } from "../../../shared/docker-api/volume.js";
import { printable } from "../../../shared/printable-text.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import type { CommandContext } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagValues } from "../../flags/flag.js";
import { unless } from "../../optional-answer.js";
import { DETACH_FLAG, printWarnings, report } from "../backup/follow.js";
import { COPY_FLAG, NODE_FLAG } from "./volume-arguments.js";

const CHOICE = { ...COPY_FLAG, ...NODE_FLAG };

export const revertCommand = defineCommand({
  name: "revert",
  summary: "Return a volume and its group to kept copies, by default the last replaced",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  destroys: true,
  flags: { ...CHOICE, ...DETACH_FLAG, ...YES_FLAG },
  async run(context, { flags, args: [name = ""] }) {
    const plan = shouldConfirm(context, flags)
      ? await confirmRevert(context, name, flags)
      : undefined;
    // The request names the copy that the user has agreed to, although another may be the last by now.
    const query = {
      copy: plan?.Copy?.ID ?? plan?.Backup?.ID ?? flags.copy,
      node: plan?.Copy?.NodeID ?? flags.node,
    };
    const begun = await explainMissingVolumeRoute(
      "revert a volume",
      context.client.request("POST /skep/v1/volumes/:id/revert", { id: name, query }),
    );
    const warnings = (begun.Warnings ?? []).filter((warning) => !plan?.Warnings.includes(warning));
    await report(context, name, { ...begun, Warnings: warnings }, flags);
  },
});

/** @returns undefined if the manager's release has no plans of reverts */
async function confirmRevert(
  context: CommandContext,
  name: string,
  { copy, node }: FlagValues<typeof CHOICE>,
): Promise<RevertPlan | undefined> {
  const plan = await unless(
    "unknown-route",
    context.client.request("GET /skep/v1/volumes/:id/revert/plan", {
      id: name,
      query: { copy, node },
    }),
  );
  printWarnings(context, plan?.Warnings ?? []);
  const effect = printable(describeRevert(name, plan));
  await confirm(context, `${effect} Continue?`, "nothing was reverted");
  return plan;
}

function describeRevert(name: string, plan: RevertPlan | undefined): string {
  const { Backup, Copy, Volumes = [name] } = plan ?? {};
  const names = Volumes.join(", ");
  if (Copy !== undefined)
    return `This stops the tasks of ${names}, and starts them on the copy ${Copy.Name} on ${Copy.Hostname}. What was written since stays only in kept copies.`;
  if (Backup !== undefined)
    return `This overwrites ${names} for all of its tasks with the backup of ${Backup.Time}. What was written since stays only in a kept backup.`;
  return `This returns ${names} to earlier content. If its data is replicated, this manager's release does so for all members.`;
}
