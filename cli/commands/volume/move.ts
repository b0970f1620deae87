/** `skep volume move VOLUME [--to NODE]`. The cluster carries it out, also if the command ends. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { namesOf } from "../../flags/completion-sources.js";
import { type FlagSet, text } from "../../flags/flag.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { toggle } from "../../flags/numbers.js";
import { DETACH_FLAG, report } from "../backup/follow.js";
import { NODE_FLAG } from "./volume-arguments.js";

const FLAGS = {
  ...DETACH_FLAG,
  ...NODE_FLAG,
  ...IGNORE_MINIMUM_FLAG,
  stop: toggle(
    "Stop the tasks that use the volume for the last pass of the copy (not needed with a standby)",
  ),
  to: text("Node that gets the volume (default: its standby)", { completion: namesOf("node") }),
} satisfies FlagSet;

export const moveCommand = defineCommand({
  name: "move",
  summary: "Move a volume to another node, with its tasks and their other volumes",
  synopsis: "[OPTIONS] [--to NODE] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: FLAGS,
  async run(context, { flags: { detach, node, stop, to, ...flags }, args: [name = ""] }) {
    const begun = await explainMissingVolumeRoute(
      "move a volume",
      context.client.request("POST /skep/v1/volumes/:id/move", {
        id: name,
        query: { to, node, stop, ignoreMinAvailable: flags["ignore-min-available"] },
      }),
    );
    if (begun.ID === "")
      printLine(context.stdout, `volume ${name} is on ${to ?? "that node"} already`);
    else await report(context, name, begun, { detach });
  },
});
