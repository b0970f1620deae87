/**
 * Stops the services of a host's directory, copies it into a volume on that host, and starts them with the volume.
 * The directory stays as it is, so no failure loses data.
 */
import { posix } from "node:path";

import { MINUTE_MS } from "../../../shared/core/time.js";
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { serviceName } from "../../../shared/model/service.js";
import { shortName } from "../../../shared/model/stack.js";
import { confirm, shouldConfirm } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { applyUpdate, inspectService } from "../../operations/apply-update.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { deployedStack } from "../deployed-services.js";
import type { ProjectFlags } from "../file-flags.js";
import { findLiveTasks } from "../live-tasks.js";
import { readForCluster } from "../read-for-cluster.js";
import { type DeployedService, rollOut } from "../roll-out.js";
import { type Conversion, planConversion, withConvertedMounts } from "./plan-conversion.js";

/** A deployment has the same limit. */
const TIMEOUT_MS = 10 * MINUTE_MS;

/** @throws UsageError, PartialFailureError */
export async function convertDirectory(
  context: CommandContext,
  flags: ProjectFlags & { readonly yes?: boolean },
  given: string,
): Promise<void> {
  if (!posix.isAbsolute(given)) throw new UsageError(`${given} is not the absolute path of a host`);
  const path = posix.resolve(given);
  const { name: stack, services: all } = await deployedStack(context, flags);
  const project = await readForCluster(context, flags, { stackName: stack });
  const hostData = await context.client.request("GET /skep/v1/host-data");
  const volumes = await context.client.request("GET /skep/v1/volume-status");
  const cluster = { deployed: all.map(({ Spec }) => Spec), volumes };
  const conversion = planConversion(project, cluster, hostData, path);
  const services = all.filter(({ Spec }) => conversion.services.includes(serviceName(Spec)));
  const question = `${conversion.services.join(", ")} will be stopped while ${path} is copied. Continue?`;
  if (shouldConfirm(context, flags)) await confirm(context, question, "nothing was converted");

  // After Ctrl-C the services must still start again.
  const client = context.client.with({ signal: new AbortController().signal });
  const uninterrupted = { ...context, client };
  const running = services.filter(({ Spec }) => replicasOf(Spec) > 0);
  try {
    await stop(context, running);
    await copy(context, uninterrupted, stack, conversion);
  } catch (error) {
    for (const { ID, Spec } of running) await scale(uninterrupted, ID, replicasOf(Spec));
    throw error;
  }
  // No service starts before all have the volume, or their writes would go to two places.
  try {
    for (const { ID } of services)
      await update(uninterrupted, ID, (spec) => withConvertedMounts(spec, project, conversion));
  } catch (error) {
    printLine(context.stderr, `The services stay stopped. ${recoveryAdvice(running)}`);
    throw error;
  }
  const updated = new Map<string, DeployedService>();
  for (const { ID, Spec } of running)
    updated.set(ID, await scale(uninterrupted, ID, replicasOf(Spec)));
  await rollOut(context, {
    stack,
    services: running.map(({ ID, Spec: spec }) => {
      const at = { file: "", line: 0 };
      return { name: shortName(stack, spec.Name), id: ID, spec, dependencies: [], at };
    }),
    progress: "shown",
    timeoutMs: TIMEOUT_MS,
    deploy: ({ id }) => Promise.resolve(updated.get(id) ?? { id, before: undefined }),
  });
  const keys = conversion.volumes.map(({ key }) => key).join(", ");
  printLine(
    context.stdout,
    `${path} stays on its host, and is no longer used. For x-backup and x-standby, use the key ${keys}.`,
  );
}

async function stop(context: CommandContext, services: readonly Service[]): Promise<void> {
  const { client, clock, stdout } = context;
  if (services.length === 0) return;
  printLine(
    stdout,
    `Stopping the services. If this command is killed, they stay stopped. ${recoveryAdvice(services)}`,
  );
  for (const { ID } of services) await scale(context, ID, 0);
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + TIMEOUT_MS;
  while ((await findLiveTasks(client, { service: services.map(({ ID }) => ID) })).length > 0) {
    if (clock.nowMs() > deadlineMs) throw new FailedPreconditionError("the tasks have not stopped");
    poller.backOff();
    await poller.wait();
  }
}

/** A deployment gives all services the volume if one has it, and otherwise changes nothing. */
function recoveryAdvice(services: readonly Service[]): string {
  const sizes = services.map(({ Spec }) => `${serviceName(Spec)}=${replicasOf(Spec)}`);
  return `To start them, run \`skep deploy\`, and then \`skep service scale ${sizes.join(" ")}\`.`;
}

/** A failure leaves no volume, because the services then go on with the directory. */
async function copy(
  context: CommandContext,
  uninterrupted: CommandContext,
  stack: string,
  { nodeId: node, volumes }: Conversion,
): Promise<void> {
  const created: string[] = [];
  try {
    for (const { directory, name, path } of volumes) {
      printLine(context.stdout, `Copying ${path} to volume ${name}`);
      await context.client.request("POST /skep/v1/stacks/:id/volumes/:volume/import", {
        id: stack,
        volume: name,
        query: { node, path, directory },
      });
      created.push(name);
    }
  } catch (error) {
    for (const id of created)
      await unless("failed", uninterrupted.client.request("DELETE /skep/v1/volumes/:id", { id }));
    throw error;
  }
}

function scale(context: CommandContext, id: string, replicas: number): Promise<DeployedService> {
  return update(context, id, (spec) => withReplicas(spec, replicas));
}

async function update(
  context: CommandContext,
  id: string,
  change: (spec: ServiceSpec) => ServiceSpec,
): Promise<DeployedService> {
  const before = await inspectService(context.client, id);
  await applyUpdate(context, { before, spec: change(before.Spec), ignoreMinAvailable: true });
  return { id, before };
}

/** A job has none. The node refuses the copy while one of its tasks runs. */
function replicasOf({ Mode }: ServiceSpec): number {
  return Mode?.Replicated?.Replicas ?? 0;
}

function withReplicas(spec: ServiceSpec, Replicas: number): ServiceSpec {
  return spec.Mode?.Replicated === undefined
    ? spec
    : { ...spec, Mode: { Replicated: { Replicas } } };
}
