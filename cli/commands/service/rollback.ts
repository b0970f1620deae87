/** `skep service rollback`: returns a service to an earlier revision. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { uint } from "../../flags/numbers.js";
import { waitForAddressJobs } from "../../operations/address-jobs.js";
import { applyUpdate, inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { waitForService } from "../../output/progress/wait-for-service.js";
import { ALLOW_OUTDATED_FLAG } from "../volume/outdated-flag.js";

export const rollbackCommand = defineCommand({
  name: "rollback",
  summary: "Revert changes to a service's configuration",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: {
    ...WAIT_FLAGS,
    ...IGNORE_MINIMUM_FLAG,
    ...ALLOW_OUTDATED_FLAG,
    to: uint("Revision to roll back to, from `skep service history` (default: the previous)"),
  },
  async run(context, { flags, args }) {
    const [reference = ""] = args;
    const before = await inspectService(context.client, reference);
    const overrides = {
      ignoreMinAvailable: flags["ignore-min-available"],
      allowOutdatedVolumes: flags["allow-outdated-volumes"],
    };
    if (flags.to === undefined) {
      await applyUpdate(context, {
        before,
        spec: before.Spec,
        rollback: "previous",
        ...overrides,
      });
    } else {
      const query = { version: before.Version.Index, to: flags.to, ...overrides };
      await context.client.request("POST /skep/v1/services/:id/rollback", { id: before.ID, query });
    }
    printLine(context.stdout, reference);
    if (flags.detach === true) return;
    await waitForService(context, {
      serviceId: before.ID,
      reference,
      requestedChange: "rollback",
      before,
      progress: flags.quiet === true ? "quiet" : "shown",
    });
    await waitForAddressJobs(context, {
      specs: [before.Spec],
      services: [before.ID],
      isQuiet: flags.quiet === true,
    });
  },
});
