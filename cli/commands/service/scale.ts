/** `skep service scale`: sets the number of tasks of one or more services. */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { BadValueError, PartialFailureError, UsageError } from "../../errors.js";
import type { FlagSet, FlagValues } from "../../flags/flag.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { parseUint } from "../../flags/numbers.js";
import { cut } from "../../flags/parse-line.js";
import { applyUpdate, inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { collectFailures } from "../../operations/for-each.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

const FLAGS = { ...IGNORE_MINIMUM_FLAG, detach: WAIT_FLAGS.detach } satisfies FlagSet;

interface Scaling {
  readonly reference: string;
  readonly replicasText: string;
}

export const scaleCommand = defineCommand({
  name: "scale",
  summary: "Scale one or multiple replicated services",
  synopsis: "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: { kind: "names", of: "service", suffix: "=" },
  flags: FLAGS,
  async run(context, { flags, args }) {
    const scaled: { readonly reference: string; readonly before: Service }[] = [];
    const failures = await collectFailures(args.map(parseScaling), async (scaling) => {
      const { reference, replicasText } = scaling;
      const before = await scaleService(context, reference, parseReplicas(replicasText), flags);
      scaled.push({ reference, before });
    });
    const waitFailures =
      flags.detach === true
        ? []
        : await collectFailures(scaled, ({ reference, before }) =>
            waitForService(context, {
              serviceId: before.ID,
              reference,
              requestedChange: "forward",
              before,
              progress: "shown",
            }),
          );
    const all = [...failures, ...waitFailures].map(
      ({ item, message }) => `${item.reference}: ${message}`,
    );
    if (all.length > 0) throw new PartialFailureError(all);
  },
});

export function parseScaling(input: string): Scaling {
  const [reference, replicasText = ""] = cut(input, "=");
  if (reference === "" || replicasText === "") {
    throw new UsageError(`invalid scale specifier '${input}' (must be SERVICE=REPLICAS)`);
  }
  return { reference, replicasText };
}

/** @returns the service as it was before */
export async function scaleService(
  context: CommandContext,
  reference: string,
  replicas: number,
  flags: FlagValues<typeof FLAGS>,
): Promise<Service> {
  const before = await inspectService(context.client, reference);
  await applyUpdate(context, {
    before,
    spec: scaledSpec(before.Spec, replicas),
    ignoreMinAvailable: flags["ignore-min-available"],
  });
  printLine(context.stdout, `${reference} scaled to ${replicas}`);
  return before;
}

export function parseReplicas(input: string): number {
  try {
    return parseUint(input);
  } catch (cause) {
    if (!(cause instanceof BadValueError)) throw cause;
    throw new UsageError(`invalid replicas value ${input}: ${cause.message}`);
  }
}

function scaledSpec(spec: ServiceSpec, replicas: number): ServiceSpec {
  const { Replicated: replicated, ReplicatedJob: job } = spec.Mode ?? {};
  if (replicated !== undefined) return { ...spec, Mode: { Replicated: { Replicas: replicas } } };
  if (job !== undefined) {
    return { ...spec, Mode: { ReplicatedJob: { ...job, TotalCompletions: replicas } } };
  }
  throw new UsageError("scale can only be used with replicated or replicated-job mode");
}
