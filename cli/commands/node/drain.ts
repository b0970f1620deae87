/** `skep node drain`: moves a node's tasks to other nodes, optionally with a deadline. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { positiveDuration } from "../../flags/amounts.js";
import { namesOf } from "../../flags/completion-sources.js";
import { omitUndefined } from "../../omit-undefined.js";
import { forEachReference } from "../../operations/for-each.js";
import { volumeEffects } from "./volume-effects.js";

export const drainCommand = defineCommand({
  name: "drain",
  summary: "Drain one or more nodes: move their tasks to other nodes",
  synopsis: "[OPTIONS] NODE [NODE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: {
    deadline: positiveDuration(
      "Stop remaining tasks after this time, even if their replacements are not running yet (ns|us|ms|s|m|h)",
    ),
  },
  async run({ client, stderr, stdout }, { flags, args }) {
    await forEachReference(args, async (reference) => {
      const effects = await volumeEffects(client, reference, "drain");
      await client.request("POST /skep/v1/nodes/:id/drain", {
        id: reference,
        body: omitUndefined({ Within: flags.deadline }),
      });
      for (const effect of effects) printLine(stderr, effect);
      printLine(stdout, reference);
    });
  },
});
