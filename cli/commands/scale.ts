/** `skep scale`: sets the number of replicas of the project's services. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob, serviceName } from "../../shared/model/service.js";
import { shortName } from "../../shared/model/stack.js";
import type { Dependent } from "../../shared/rollout/core/dependency.js";
import { isAutoscaled } from "../../shared/settings/core/replica-range.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { IGNORE_MINIMUM_FLAG } from "../flags/min-available.js";
import { toggle } from "../flags/numbers.js";
import { WAIT_FLAGS } from "../operations/apply-update.js";
import { DEPLOY_FLAGS, timeoutMsOf } from "../stacks/deploy-flags.js";
import { type DeployedStack, deployedStack, requireNamed } from "../stacks/deployed-services.js";
import { PROJECT_FLAGS, type ProjectFlags } from "../stacks/file-flags.js";
import { type DeployedService, rollOut } from "../stacks/roll-out.js";
import { parseReplicas, parseScaling, scaleService } from "./service/scale.js";

interface Scaling extends Dependent {
  readonly fullName: string;
  readonly replicas: number;
}

export const scaleCommand = defineCommand({
  name: "scale",
  summary: "Set the number of replicas of the project's services",
  synopsis: "[OPTIONS] SERVICE=REPLICAS [SERVICE=REPLICAS...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: { ...PROJECT_SERVICES, suffix: "=" },
  flags: {
    ...PROJECT_FLAGS,
    ...WAIT_FLAGS,
    ...IGNORE_MINIMUM_FLAG,
    "no-deps": toggle("Do not start the services that these depend on, which is the default"),
    timeout: DEPLOY_FLAGS.timeout,
  },
  async run(context, { flags, args }) {
    const stack = await deployedStack(context, flags);
    const scalings = readScalings(stack, args);
    const { noteIgnoredEdits } = await import("../stacks/ignored-edits.js");
    const services = scalings.map(({ fullName }) => fullName);
    await noteIgnoredEdits(context, { command: "scale", flags, stack: stack.name, services });
    const stated = await statedReplicas(context, flags, stack.name);
    const scale = async ({ fullName, name, replicas }: Scaling): Promise<DeployedService> => {
      const before = await scaleService(context, fullName, replicas, flags);
      const inFile = stated.get(fullName) ?? replicas;
      const keepsNumber = isAutoscaled(before.Spec) && replicas > 0 && inFile > 0;
      if (inFile !== replicas && !keepsNumber)
        printLine(
          context.stderr,
          `The next deployment returns ${name} to \`replicas: ${inFile}\` of the Compose file. To keep ${replicas}, change or remove that line.`,
        );
      return { id: before.ID, before };
    };
    if (flags.detach === true) {
      for (const scaling of scalings) await scale(scaling);
      return;
    }
    await rollOut(context, {
      stack: stack.name,
      services: scalings,
      progress: flags.quiet === true ? "quiet" : "shown",
      timeoutMs: timeoutMsOf(flags),
      deploy: scale,
    });
  },
});

/** Checks all arguments before any service changes. @throws UsageError */
function readScalings(stack: DeployedStack, args: readonly string[]): Scaling[] {
  const scalings = new Map<string, Scaling>();
  for (const { reference, replicasText } of args.map(parseScaling)) {
    const service = requireNamed(stack.name, stack.services, reference);
    const fullName = serviceName(service.Spec);
    const name = shortName(stack.name, fullName);
    checkScalable(name, service);
    if (scalings.has(name)) throw new UsageError(`${name} is named twice: give it one number`);
    scalings.set(name, { name, fullName, replicas: parseReplicas(replicasText), dependencies: [] });
  }
  return [...scalings.values()];
}

function checkScalable(name: string, { Spec: spec }: Service): void {
  if (isJob(spec) || isScheduled(spec))
    throw new UsageError(`${name} is a job: set its deploy.replicas in the Compose file instead`);
  if (spec.Mode?.Replicated === undefined)
    throw new UsageError(`${name} has deploy.mode: global, so it runs one task on each host`);
}

/**
 * Returns the replicas that the Compose files state, by the full names of services. Without the
 * files, the last release says what they stated.
 */
async function statedReplicas(
  context: CommandContext,
  flags: ProjectFlags,
  stack: string,
): Promise<Map<string, number | undefined>> {
  const { lastSource, readLocalStack } = await import("../stacks/local-stack.js");
  const source = await lastSource(context.client, stack);
  const local = await readLocalStack(context, flags, stack, source);
  if (local === undefined)
    return new Map(source?.Services.map(({ Name, Replicas }) => [Name, Replicas]));
  return new Map(
    local.stack.services.map(({ spec }) => [serviceName(spec), spec.Mode?.Replicated?.Replicas]),
  );
}
