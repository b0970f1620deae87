/** `skep restart`: replaces the tasks of the project's services, as an update without changes. */
import { MINUTE_MS } from "../../shared/core/time.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { canaryCount } from "../../shared/model/canary.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob, serviceName } from "../../shared/model/service.js";
import { shortName } from "../../shared/model/stack.js";
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { filterQuery } from "../flags/filter.js";
import { toggle } from "../flags/numbers.js";
import { applyUpdate, inspectService, WAIT_FLAGS } from "../operations/apply-update.js";
import { hasRunOnce } from "../stacks/core/has-run-once.js";
import { deployedStack, selectNamed } from "../stacks/deployed-services.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { type DeployedService, rollOut } from "../stacks/roll-out.js";
import { startedTasks } from "./task-reference.js";

/** A deployment has the same limit. */
const TIMEOUT_MS = 10 * MINUTE_MS;

export const restartCommand = defineCommand({
  name: "restart",
  summary: "Restart the services of the project in this directory",
  synopsis: "[OPTIONS] [SERVICE...]",
  arguments: ANY_ARGUMENTS,
  completion: PROJECT_SERVICES,
  flags: {
    ...PROJECT_FLAGS,
    ...WAIT_FLAGS,
    "no-deps": toggle("Do not restart dependent services, which is the default"),
  },
  async run(context, { flags, args }) {
    const { name: stack, services: all } = await deployedStack(context, flags);
    const chosen: Service[] = [];
    for (const service of selectNamed(stack, all, args)) {
      if (args.length > 0 || !(await runsToItsEnd(context.client, service))) chosen.push(service);
      else printLine(context.stdout, `Not running ${shortName(stack, service.Spec.Name)} again`);
    }
    for (const service of chosen) checkRestartable(service);
    const { noteIgnoredEdits } = await import("../stacks/ignored-edits.js");
    const services = chosen.map(({ Spec }) => serviceName(Spec));
    await noteIgnoredEdits(context, { command: "restart", flags, stack, services });
    if (flags.detach === true) {
      for (const { ID } of chosen) await restart(context, ID);
      return;
    }
    await rollOut(context, {
      stack,
      services: chosen.map(({ Spec: spec }) => ({
        name: shortName(stack, spec.Name),
        spec,
        dependencies: [],
        at: { file: "", line: 0 },
      })),
      progress: flags.quiet === true ? "quiet" : "shown",
      timeoutMs: TIMEOUT_MS,
      deploy: ({ spec }) => restart(context, spec.Name ?? ""),
    });
  },
});

/** A migration may also be an ordinary service that has ended, and that its policy does not restart. */
async function runsToItsEnd(client: Client, service: Service): Promise<boolean> {
  const { Spec: spec } = service;
  if (isJob(spec) || isScheduled(spec)) return true;
  if ((spec.TaskTemplate?.RestartPolicy?.Condition ?? "any") !== "any")
    return (await startedTasks(client, service)).length === 0;
  const query = { filters: filterQuery({ service: [service.ID] }) };
  return hasRunOnce(await client.request("GET /tasks", { query }));
}

/** @throws UsageError */
function checkRestartable({ Spec: spec, UpdateStatus: update }: Service): void {
  const { Name: name = "" } = spec;
  if (isScheduled(spec))
    throw new UsageError(`${name} has a schedule: start a run with \`skep service run ${name}\``);
  if (update?.State === "updating" || update?.State === "paused")
    throw new UsageError(
      `${name} has an unfinished update, which a restart would apply to all tasks: see \`skep service explain ${name}\``,
    );
}

async function restart(context: CommandContext, reference: string): Promise<DeployedService> {
  const { client, stdout } = context;
  const before = await inspectService(client, reference);
  const { ID: id, Spec: spec } = before;
  printLine(stdout, `Restarting service ${spec.Name ?? id}`);
  const forceUpdate = (spec.TaskTemplate?.ForceUpdate ?? 0) + 1;
  await applyUpdate(context, {
    before,
    spec: { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: forceUpdate } },
  });
  // Canaries would have nothing new to try.
  if (canaryCount(spec) > 0) {
    const query = { version: (await inspectService(client, id)).Version.Index };
    await client.request("POST /skep/v1/services/:id/promote", { id, query });
  }
  return { id, before };
}
