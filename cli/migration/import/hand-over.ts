/**
 * Moves services from a Docker Swarm to Skep: starts them in Skep, waits until they are healthy, and
 * stops the old tasks. The rules of Skep for published ports come before those of Docker, so that new
 * connections reach the new tasks as soon as one is healthy, and the old ones again if none is left.
 *
 * Every step can be repeated: after an interruption, the same command continues.
 */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { isJob } from "../../../shared/model/service.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import type { DeployedService } from "../../stacks/roll-out.js";
import type { ClusterObjects } from "../cluster-objects.js";
import { deployService, findService, type RegistryAuth } from "./apply-import.js";
import { isRunning, waiting } from "./hand-over-marks.js";
import { type HandOverOrder, handOverOrder, hostOfData } from "./hand-over-order.js";
import type { PlannedService } from "./plan-import.js";
import type { SourceSwarm } from "./source-swarm.js";
import { waitUntilStopped } from "./wait-until-stopped.js";

export interface HandOverOptions {
  /** If this is undefined, each service gets the order that it needs. */
  readonly order: HandOverOrder["order"] | undefined;
  readonly progress: "shown" | "quiet";
  readonly registryAuth: RegistryAuth;
  /** Without progress for this time, the hand-over has failed. */
  readonly timeoutMs: number;
}

export interface HandOver extends HandOverOrder {
  readonly planned: PlannedService;
  readonly spec: ServiceSpec;
  /** A text for the user. */
  readonly description: string;
}

/** @throws UsageError if a service cannot run in Skep yet */
export function planHandOvers(
  services: readonly PlannedService[],
  source: ClusterObjects,
  requested: HandOverOptions["order"],
): HandOver[] {
  const blocked = services.filter(({ action }) => action === "missing" || action === "refused");
  if (blocked.length > 0) {
    const reasons = blocked.map(({ name, details }) => `${name}: ${details}`);
    throw new UsageError(`cannot hand over ${reasons.join("; ")}`);
  }
  return services
    .filter(({ isHandedOver }) => !isHandedOver)
    .map((planned) => {
      const host = hostOfData(planned.source, source);
      const found = handOverOrder(planned.spec);
      const { order, reason } =
        requested === undefined || requested === found.order
          ? found
          : { order: requested, reason: "--order" };
      const steps =
        order === "start-first"
          ? "starts in Skep, then stops in the Docker Swarm"
          : `stops in the Docker Swarm, then starts in Skep, and does not answer meanwhile (${reason})`;
      const place = host === undefined ? "" : `; stays on ${host}, where its data is`;
      const description = isJob(planned.spec) ? "runs once more, in Skep" : `${steps}${place}`;
      return { planned, order, reason, spec: onHost(planned.spec, host), description };
    });
}

function onHost(spec: ServiceSpec, host: string | undefined): ServiceSpec {
  if (host === undefined) return spec;
  const { TaskTemplate: task = {} } = spec;
  const constraints = [...(task.Placement?.Constraints ?? []), `node.hostname==${host}`];
  return {
    ...spec,
    TaskTemplate: { ...task, Placement: { ...task.Placement, Constraints: constraints } },
  };
}

/**
 * Hands all services over together, so that services which need each other find each other.
 *
 * @throws PartialFailureError after the old tasks run again
 */
export async function handOver(
  context: CommandContext,
  source: SourceSwarm,
  services: readonly HandOver[],
  options: HandOverOptions,
): Promise<void> {
  const running = services.filter(({ spec }) => !isJob(spec));
  const former = (order: HandOverOrder["order"]) =>
    running
      .filter((service) => service.order === order)
      .map(({ planned }) => planned.source.service);
  const stoppedFirst = former("stop-first");
  try {
    for (const service of stoppedFirst) await source.stop(service);
    await source.stopped(stoppedFirst, options.timeoutMs);
    await startInSkep(context, services, options);
  } catch (error) {
    if (context.interrupted.aborted) throw error;
    await giveBack(context, source, running, options.timeoutMs);
    throw error;
  }
  for (const service of former("start-first")) await source.stop(service);
  for (const { planned } of services) printLine(context.stdout, `${planned.name} runs in Skep.`);
}

async function startInSkep(
  context: CommandContext,
  services: readonly HandOver[],
  { progress, registryAuth, timeoutMs }: HandOverOptions,
): Promise<void> {
  const { rollOut } = await import("../../stacks/roll-out.js");
  const specs = new Map(services.map(({ planned, spec }) => [planned.name, spec]));
  await rollOut(context, {
    stack: undefined,
    services: services.map(({ planned: { name }, spec }) => ({
      name,
      spec,
      dependencies: [],
    })),
    progress,
    timeoutMs,
    deploy: async ({ name, spec }): Promise<DeployedService> => {
      const before = await findService(context.client, name);
      // An earlier run has started it: the user may have changed it since.
      const hasStarted = before !== undefined && isRunning(before.Spec);
      const id = hasStarted
        ? before.ID
        : await deployService(context, specs.get(name) ?? spec, registryAuth);
      return { id, before };
    },
  });
  context.interrupted.throwIfAborted();
}

/** What writes to a volume runs again in the Docker Swarm only when it has stopped in Skep. */
async function giveBack(
  context: CommandContext,
  source: SourceSwarm,
  services: readonly HandOver[],
  timeoutMs: number,
): Promise<void> {
  const stopping: string[] = [];
  for (const { planned } of services) {
    if ((await findService(context.client, planned.name)) === undefined) continue;
    stopping.push(await deployService(context, waiting(planned.spec), "omitted"));
  }
  if (services.some(({ order }) => order === "stop-first")) {
    await waitUntilStopped(context, stopping, timeoutMs);
  }
  for (const { planned } of services) await source.resume(planned.source.service);
  const names = services.map(({ planned }) => planned.name).join(", ");
  printLine(context.stderr, `The hand-over has failed. Back in the Docker Swarm: ${names}`);
}
