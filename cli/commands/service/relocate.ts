/** `skep service relocate`: chooses another host for services that wait for the host of their data. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, text } from "../../flags/flag.js";

const FLAGS = {
  ...YES_FLAG,
  from: text("Relocate only the replicas whose data is on this node", {
    completion: namesOf("node"),
  }),
  to: text("Node on which the tasks start, and then stay", { completion: namesOf("node") }),
} satisfies FlagSet;

export const relocateCommand = defineCommand({
  name: "relocate",
  summary: "Start services on another node, with the files that its directories have",
  synopsis: "[OPTIONS] --to NODE SERVICE [SERVICE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("service"),
  destroys: true,
  flags: FLAGS,
  async run(context, { flags, args }) {
    const { from = "", to } = flags;
    if (!to) throw new UsageError("--to is required: the node on which the tasks start");
    if (shouldConfirm(context, flags))
      await confirm(
        context,
        `Skep copies no data. Start ${args.join(", ")} on ${to}, with the files that it has now?`,
      );
    const { Warnings } = await explainMissingVolumeRoute(
      "relocate a service",
      context.client.request("POST /skep/v1/services/relocate", {
        body: { Services: [...args], To: to, From: from },
      }),
    );
    for (const warning of Warnings) printLine(context.stderr, warning);
    for (const reference of args) printLine(context.stdout, reference);
  },
});
