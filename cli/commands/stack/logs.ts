/** `skep stack logs`: prints the logs of all services of a stack, or of some. */
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { scopedName } from "../../stack/specs/stack-names.js";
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
    const named = names.map((name) => {
      const found = all.find(({ Spec }) =>
        [name, scopedName(stack, name)].includes(Spec.Name ?? ""),
      );
      if (found === undefined) throw new UsageError(`stack ${stack} has no service ${name}`);
      return found;
    });
    const failed: string[] = [];
    const print = async (service: (typeof all)[number]): Promise<void> => {
      try {
        await printLogs(context, logTargetOf(service), flags);
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        // The error is printed at once, because the other logs may be followed for ever.
        printLine(context.stderr, `${service.Spec.Name ?? ""}: ${error.message}`);
        failed.push(service.Spec.Name ?? "");
      }
    };
    const services = named.length > 0 ? [...new Set(named)] : all;
    if (flags.follow === true) await Promise.all(services.map(print));
    else for (const service of services) await print(service);
    if (failed.length > 0) throw new PartialFailureError([`incomplete logs: ${failed.join(", ")}`]);
  },
});
