/** `skep service rebalance`: moves tasks to nodes with fewer tasks of the service. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

export const rebalanceCommand = defineCommand({
  name: "rebalance",
  summary: "Move tasks to nodes with fewer tasks of the service, starting each replacement first",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: WAIT_FLAGS,
  async run(context, { flags, args }) {
    const [reference = ""] = args;
    const before = await inspectService(context.client, reference);
    await context.client.request("POST /skep/v1/services/:id/rebalance", { id: before.ID });
    printLine(context.stdout, reference);
    if (flags.detach === true) return;
    await waitForService(context, {
      serviceId: before.ID,
      reference,
      requestedChange: "rebalance",
      before,
      progress: flags.quiet === true ? "quiet" : "shown",
    });
  },
});
