/** `skep stack logs`: prints the logs of all services of a stack, or of some. */
import type { Service } from "../../../shared/docker-api/service-spec.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { selectNamed } from "../../stack/deployed-services.js";
import { ofStack } from "../../stack/stack-objects.js";
import { LOG_FLAGS, logTargetOf, printLogs } from "../service/logs.js";

export const logsCommand = defineCommand({
  name: "logs",
  summary: "Fetch the logs of the services in the stack",
  synopsis: "[OPTIONS] STACK [SERVICE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: { kind: "positions", sources: [namesOf("stack")] },
  flags: LOG_FLAGS,
  async run(context, { flags, args: [stack = "", ...names] }) {
    const all = await context.client.request("GET /services", ofStack(stack));
    if (all.length === 0) throw new PartialFailureError([`nothing found in stack: ${stack}`]);
    await printEachLog(context, selectNamed(stack, all, names), flags, (service) =>
      printLogs(context, logTargetOf(service), flags),
    );
  },
});

/** @throws PartialFailureError after the other logs have ended */
export async function printEachLog<S extends Service>(
  context: CommandContext,
  services: readonly S[],
  flags: { readonly follow?: boolean },
  printLog: (service: S) => Promise<void>,
): Promise<void> {
  const failed: string[] = [];
  const print = async (service: S): Promise<void> => {
    try {
      await printLog(service);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      // The error is printed at once, because the other logs may be followed for ever.
      printLine(context.stderr, `${service.Spec.Name ?? ""}: ${error.message}`);
      failed.push(service.Spec.Name ?? "");
    }
  };
  if (flags.follow === true) await Promise.all(services.map(print));
  else for (const service of services) await print(service);
  if (failed.length > 0) throw new PartialFailureError([`incomplete logs: ${failed.join(", ")}`]);
}
