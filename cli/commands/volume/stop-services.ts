/** Stops services while their volumes are moved. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { isScheduled } from "../../../shared/model/schedule.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { UsageError } from "../../errors.js";
import { applyUpdate, inspectService } from "../../operations/apply-update.js";

/** Containers stop after their grace period, which is part of the service. */
const POLL_MS = 250;

/**
 * Scales the services to 0, waits until no task on the node uses the volume, and restores their
 * replicas after `act`, also if it fails.
 */
export async function whileStopped(
  context: CommandContext,
  names: readonly string[],
  volume: ClusterVolume,
  act: () => Promise<void>,
): Promise<void> {
  const services = await Promise.all(
    names.map(async (name) => {
      const { Spec } = await inspectService(context.client, name);
      const replicas = isScheduled(Spec) ? undefined : Spec.Mode?.Replicated?.Replicas;
      if (replicas !== undefined) return { name, replicas };
      throw new UsageError(`${name} is no replicated service: stop its tasks yourself`);
    }),
  );
  await requireNodeUp(context.client, volume);
  const stopped: typeof services = [];
  try {
    for (const service of services) {
      const { name, replicas } = service;
      const restart = `skep service scale ${name}=${replicas}`;
      printLine(context.stdout, `${name} stops. If this is interrupted, start it with: ${restart}`);
      stopped.push(service);
      await scale(context, name, 0);
    }
    await untilUnused(context, volume, "all");
    await act();
  } finally {
    for (const { name, replicas } of stopped) {
      await scale(context, name, replicas);
      printLine(context.stdout, `${name} scaled to ${replicas}`);
    }
  }
}

async function scale(context: CommandContext, name: string, Replicas: number): Promise<void> {
  const before = await inspectService(context.client, name);
  const spec: ServiceSpec = { ...before.Spec, Mode: { Replicated: { Replicas } } };
  await applyUpdate(context, { before, spec });
}

/**
 * Waits for the tasks that use the volume.
 * @param tasks `stopping`: only while none of them should run
 * @throws UsageError the node is down
 */
export async function untilUnused(
  { client, clock, interrupted }: CommandContext,
  { Hostname, Name, NodeID }: ClusterVolume,
  tasks: "all" | "stopping",
): Promise<void> {
  for (;;) {
    const volumes = await client.request("GET /skep/v1/volumes");
    const volume = volumes.find((one) => one.Name === Name && one.NodeID === NodeID);
    if ((volume?.Tasks ?? []).length === 0) return;
    if (tasks === "stopping" && volume?.Stopping !== true) return;
    await requireNodeUp(client, { Hostname, Name, NodeID });
    await clock.sleep(POLL_MS, interrupted);
  }
}

/** The tasks of a node that is down are never reported as stopped. */
async function requireNodeUp(
  client: Client,
  { Hostname, Name, NodeID }: Pick<ClusterVolume, "Hostname" | "Name" | "NodeID">,
): Promise<void> {
  const { Status } = await client.request("GET /nodes/:id", { id: NodeID });
  if (Status.State === "down")
    throw new UsageError(`volume ${Name} is on ${Hostname}, which is down`);
}
