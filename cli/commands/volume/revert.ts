/** `skep volume revert VOLUME`: makes a kept copy the current one, and keeps the one that it replaces. */
import { formatDuration } from "../../../shared/core/format-duration.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { RevertPlan } from "../../../shared/docker-api/volume.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { printable } from "../../../shared/printable-text.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import type { CommandContext } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagValues } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { unless } from "../../optional-answer.js";
import { DETACH_FLAG, printWarnings, report } from "../backup/follow.js";
import { COPY_FLAG, NODE_FLAG } from "./volume-arguments.js";

const CHOICE = {
  ...COPY_FLAG,
  ...NODE_FLAG,
  standby: toggle("Start the standby of a volume whose node is down, however old it is"),
};

export const revertCommand = defineCommand({
  name: "revert",
  summary: "Return a volume and its group to kept copies, by default the last replaced",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  destroys: true,
  flags: { ...CHOICE, ...DETACH_FLAG, ...YES_FLAG },
  async run(context, { flags, args: [name = ""] }) {
    const isConfirmed = shouldConfirm(context, flags);
    const plan = isConfirmed || flags.standby ? await readPlan(context, name, flags) : undefined;
    // A manager of an earlier release would ignore the choice, and return to a kept copy.
    if (flags.standby && plan?.Standby === undefined)
      throw new FailedPreconditionError("the manager's release has no standbys: upgrade it first");
    printWarnings(context, plan?.Warnings ?? []);
    if (isConfirmed)
      await confirm(
        context,
        `${printable(describeRevert(name, plan))} Continue?`,
        "nothing was reverted",
      );
    // The request names the copy that the user has agreed to, although another may be the last by now.
    const query = {
      copy: plan?.Copy?.ID ?? plan?.Backup?.ID ?? flags.copy,
      node: plan?.Copy?.NodeID ?? flags.node,
      standby: flags.standby,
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
async function readPlan(
  context: CommandContext,
  name: string,
  { copy, node, standby }: FlagValues<typeof CHOICE>,
): Promise<RevertPlan | undefined> {
  return await unless(
    "unknown-route",
    context.client.request("GET /skep/v1/volumes/:id/revert/plan", {
      id: name,
      query: { copy, node, standby },
    }),
  );
}

function describeRevert(name: string, plan: RevertPlan | undefined): string {
  const { Backup, Copy, Standby, Volumes = [name] } = plan ?? {};
  const names = Volumes.join(", ");
  if (Standby !== undefined) {
    const { AgeSeconds: seconds, Hostname: host } = Standby;
    const age = seconds === undefined ? "a few seconds" : formatDuration(seconds * SECOND_MS);
    return `This starts the tasks of ${names} on the standby on ${host}, which is ${age} old. What was written since stays only on the node that is down.`;
  }
  if (Copy !== undefined)
    return `This stops the tasks of ${names}, and starts them on the copy ${Copy.Name} on ${Copy.Hostname}. What was written since stays only in kept copies.`;
  if (Backup !== undefined)
    return `This overwrites ${names} for all of its tasks with the backup of ${Backup.Time}. What was written since stays only in a kept backup.`;
  return `This returns ${names} to earlier content. If its data is replicated, this manager's release does so for all members.`;
}
