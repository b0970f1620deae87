/** `skep service promote` and `skep service abort`: end the hold of an update at its canaries. */
import { type Command, defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

export const promoteCommand = endingHold(
  "promote",
  "Continue an update that holds at its canaries",
);
export const abortCommand = endingHold("abort", "Remove the canaries and restore the stable spec");

function endingHold(name: "promote" | "abort", summary: string): Command {
  return defineCommand({
    name,
    summary,
    synopsis: "[OPTIONS] SERVICE",
    arguments: ONE_ARGUMENT,
    completion: namesOf("service"),
    flags: WAIT_FLAGS,
    async run(context, { flags, args }) {
      const [reference = ""] = args;
      const before = await inspectService(context.client, reference);
      const query = { version: before.Version.Index };
      await context.client.request(`POST /skep/v1/services/:id/${name}`, { id: before.ID, query });
      printLine(context.stdout, reference);
      if (flags.detach === true) return;
      await waitForService(context, {
        serviceId: before.ID,
        reference,
        requestedChange: name === "promote" ? "forward" : "rollback",
        before,
        progress: flags.quiet === true ? "quiet" : "shown",
      });
    },
  });
}
