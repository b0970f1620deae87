/** `skep node rm`: removes nodes that are down from the swarm. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { toggle } from "../../flags/numbers.js";
import { forEachReference } from "../../operations/for-each.js";
import { volumeEffects } from "../volume/node-effects.js";

const FLAGS = {
  ...IGNORE_MINIMUM_FLAG,
  ...YES_FLAG,
  force: toggle("Force remove a node from the swarm", { short: "f" }),
} satisfies FlagSet;

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove one or more nodes from the swarm",
  synopsis: "[OPTIONS] NODE [NODE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: FLAGS,
  async run(context, { flags, args }) {
    const { client, stderr, stdout } = context;
    const query = {
      force: flags.force === true ? true : undefined,
      ignoreMinAvailable: flags["ignore-min-available"],
    };
    await forEachReference(args, async (reference) => {
      const effects = await volumeEffects(client, reference, "remove");
      for (const effect of effects) printLine(stderr, effect);
      if (effects.length > 0 && shouldConfirm(context, flags))
        await confirm(context, `Remove ${reference}?`, `${reference} was not removed`);
      await client.request("DELETE /nodes/:id", { id: reference, query });
      printLine(stdout, reference);
    });
  },
});
