/** `skep network rm`: removes unused networks. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { DaemonResponseError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { forEachReference } from "../../operations/for-each.js";

const NOT_FOUND = 404;

const FLAGS = {
  force: toggle("Do not error if the network does not exist", { short: "f" }),
} satisfies FlagSet;

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove one or more networks",
  synopsis: "NETWORK [NETWORK...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("network"),
  destroys: true,
  flags: FLAGS,
  async run({ client, stdout }, { flags, args }) {
    await forEachReference(args, async (reference) => {
      try {
        await client.request("DELETE /networks/:id", { id: reference });
      } catch (error) {
        const isNotFound = error instanceof DaemonResponseError && error.httpStatus === NOT_FOUND;
        if (!isNotFound || flags.force !== true) throw error;
        return;
      }
      printLine(stdout, reference);
    });
  },
});
