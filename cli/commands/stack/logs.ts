/** `skep stack logs`: prints the logs of all services of a stack, or of some. */
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { BadValueError, DaemonResponseError, PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { LOG_FLAGS, logTargetOf, printLogs } from "../../output/print-logs.js";
import { selectNamed } from "../../stacks/deployed-services.js";
import { ofStack } from "../../stacks/stack-objects.js";

const HTTP_BAD_REQUEST = 400;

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
    const logs = selectNamed(stack, all, names).map((service) => ({
      name: service.Spec.Name ?? "",
      print: () => printLogs(context, logTargetOf(service), flags),
    }));
    await printEachLog(context, logs, flags);
  },
});

interface ServiceLog {
  readonly name: string;
  readonly print: () => Promise<void>;
}

/** @throws PartialFailureError after the other logs have ended */
export async function printEachLog(
  context: CommandContext,
  logs: readonly ServiceLog[],
  flags: { readonly follow?: boolean },
): Promise<void> {
  const failed: string[] = [];
  let hasWrongFlag = false;
  const print = async (log: ServiceLog): Promise<void> => {
    try {
      await log.print();
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      // A wrong flag is wrong for every service. It ends the command, and so cuts off the other requests.
      hasWrongFlag ||= isWrongFlag(error);
      if (hasWrongFlag) throw error;
      // The error is printed at once, because the other logs may be followed for ever.
      printLine(context.stderr, `${log.name}: ${error.message}`);
      failed.push(log.name);
    }
  };
  if (flags.follow === true) await Promise.all(logs.map(print));
  else for (const log of logs) await print(log);
  if (failed.length > 0) throw new PartialFailureError([`incomplete logs: ${failed.join(", ")}`]);
}

function isWrongFlag(error: ClusterError): boolean {
  if (error instanceof DaemonResponseError) return error.httpStatus === HTTP_BAD_REQUEST;
  return error instanceof BadValueError;
}
