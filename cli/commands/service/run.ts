/** `skep service run`: starts a run of a scheduled job now, and waits for its result. */
import type { JobRun, Service } from "../../../shared/docker-api/service-spec.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { runDuration } from "../../../shared/model/schedule-text.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { toggle } from "../../flags/numbers.js";
import { inspectService } from "../../operations/apply-update.js";
import { logTargetOf, printLogs } from "../../output/print-logs.js";
import { Poller } from "../../output/progress/poller.js";

export const runCommand = defineCommand({
  name: "run",
  summary: "Start a run of a scheduled job now",
  synopsis: "[OPTIONS] SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: {
    detach: toggle("Exit immediately instead of waiting for the run to end", { short: "d" }),
    quiet: toggle("Do not print the log of the run", { short: "q" }),
  },
  async run(context, { flags, args: [reference = ""] }) {
    const { client, stdout } = context;
    const service = await inspectService(client, reference);
    const started = await client.request("POST /skep/v1/services/:id/run", { id: service.ID });
    if (started === undefined) throw new PartialFailureError(["the run is not listed any more"]);
    const name = `Run ${started.Number} of ${service.Spec.Name ?? ""}`;
    printLine(stdout, `${name} started`);
    if (flags.detach === true) return;
    const run = await waitForEnd(context, service.ID, started);
    if (run === undefined) {
      printLine(stdout, `${name} continues in the background`);
      return;
    }
    for (const id of flags.quiet === true ? [] : (run.Tasks ?? []))
      await printLog(context, service, id);
    if (run.State === "failed") throw new PartialFailureError([`${name} failed: ${run.Message}`]);
    printLine(stdout, `${name} completed in ${runDuration(run)}`);
  },
});

/** Says why a task waits. @returns undefined if the user interrupts the wait */
async function waitForEnd(
  context: CommandContext,
  id: string,
  started: JobRun,
): Promise<JobRun | undefined> {
  const poller = new Poller(context);
  let shown = "";
  try {
    for (;;) {
      await poller.wait();
      poller.backOff();
      const explained = await context.client.request("GET /skep/v1/services/:id/explain", { id });
      const run = explained.Schedule?.Runs.find((listed) => listed.Number === started.Number);
      if (run === undefined)
        throw new PartialFailureError([`run ${started.Number} is not listed any more`]);
      if (run.State !== "running") return run;
      const { waitingLines } = await import("../../output/plan-page.js");
      const waiting = explained.Waiting.flatMap((wait) => waitingLines(wait, "waits")).join("\n");
      if (waiting !== "" && waiting !== shown) printLine(context.stderr, waiting);
      shown = waiting;
    }
  } catch (error) {
    if (context.interrupted.aborted) return undefined;
    throw error;
  }
}

/** The log of a task on a lost node is missing, which must not hide the result of its run. */
async function printLog(context: CommandContext, service: Service, taskId: string): Promise<void> {
  try {
    await printLogs(context, { ...logTargetOf(service), kind: "task", id: taskId }, { raw: true });
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    printLine(context.stderr, error.message);
  }
}
