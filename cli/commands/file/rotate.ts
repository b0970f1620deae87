/**
 * `skep secret rotate`, `skep config rotate`: stores new data under the same name, and updates the
 * services that use it.
 */
import type { FileRotateResponse } from "../../../shared/docker-api/file-rotation.js";
import { type Command, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { waitForAddressJobs } from "../../operations/address-jobs.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { collectFailures } from "../../operations/for-each.js";
import { waitForService } from "../../output/progress/wait-for-service.js";
import { readData } from "./read-data.js";

export function rotateCommand(kind: "secret" | "config"): Command {
  return defineCommand({
    name: "rotate",
    summary: `Replace the data of a ${kind} and update the services that use it`,
    synopsis: `[OPTIONS] ${kind.toUpperCase()} file|-`,
    arguments: { min: 2, max: 2 },
    completion: { kind: "positions", sources: [namesOf(kind), { kind: "files" }] },
    destroys: true,
    flags: WAIT_FLAGS,
    async run(context, { flags, args: [reference = "", file = ""] }) {
      const body = { Data: await readData(context, file) };
      const rotated = await context.client.request(`POST /skep/v1/${kind}s/:id/rotate`, {
        id: reference,
        body,
      });
      printLine(context.stdout, rotated.ID);
      for (const warning of rotated.Warnings ?? [])
        printLine(context.stderr, `WARNING: ${warning}`);
      for (const job of rotated.SkippedJobs)
        printLine(context.stderr, `${job} is a job and keeps the earlier version of ${reference}`);
      if (flags.detach === true) return;
      await waitForServices(context, rotated.Services, flags.quiet === true ? "quiet" : "shown");
      if (context.interrupted.aborted) return;
      const ids = rotated.Services.map(({ ID }) => ID);
      const services = await Promise.all(ids.map((id) => inspectService(context.client, id)));
      const specs = services.map(({ Spec }) => Spec);
      await waitForAddressJobs(context, { specs, services: ids, isQuiet: flags.quiet === true });
    },
  });
}

/** @throws PartialFailureError for the services whose update was paused or rolled back */
export async function waitForServices(
  context: CommandContext,
  services: FileRotateResponse["Services"],
  progress: "quiet" | "shown",
): Promise<void> {
  const failures = await collectFailures(services, async ({ ID: serviceId, Name: name }) => {
    if (context.interrupted.aborted) return;
    if (progress === "shown") printLine(context.stdout, name);
    await waitForService(context, {
      serviceId,
      reference: name,
      requestedChange: "forward",
      before: undefined,
      progress,
    });
  });
  if (failures.length > 0)
    throw new PartialFailureError(failures.map(({ item, message }) => `${item.Name}: ${message}`));
}
