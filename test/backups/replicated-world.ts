/** An `OperationWorld` whose service has two members. */
import type { BackupSettings } from "../../shared/model/backup-policy.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { PRIMARY } from "../../shared/model/settings/table/primary.js";
import { sampleService, sampleTask } from "../samples/objects.js";
import { N1, N2, OperationWorld } from "./operation-world.js";
import { labelsOf, volumeMount } from "./policies.js";

export const APP = "app" as ServiceId;

/** The service `app` has a task on each node, and that on n2 is its primary. */
export async function start(
  policy: BackupSettings,
  mount = volumeMount("a"),
  checks = {},
): Promise<OperationWorld> {
  const world = await OperationWorld.start({});
  const ContainerSpec = { Mounts: [mount], Labels: { ...checks, [PRIMARY.labels.cmd]: "true" } };
  const { revision, service } = sampleService({ id: APP, name: APP, template: { ContainerSpec } });
  const frame = {
    ...service.frame,
    Mode: { Replicated: { Replicas: 2 } },
    Labels: labelsOf({ [mount.Source!]: policy }),
  };
  const tasks = [N1, N2].map((node, at) =>
    sampleTask({ id: node, service: APP, node, slot: at + 1 }),
  );
  for (const { nodeId, slot } of mount.VolumeOptions ? [] : tasks) {
    const name = mount.Source!.replace("{{.Task.Slot}}", String(slot));
    world.ports.disks.push({
      node: nodeId!,
      id: `id${slot}`,
      name,
      text: "",
      labels: { "skep.slot": `app.${slot}` },
    });
  }
  await world.apply(
    { kind: "remove-service", serviceId: "db" as ServiceId },
    { kind: "create-service", service: { ...service, frame }, revision },
    ...tasks.map((task) => ({ kind: "create-task", task }) as const),
  );
  await world.pass(1);
  await promote(world, N2);
  return world;
}

export async function promote(world: OperationWorld, primary?: NodeId): Promise<void> {
  for (const { id: taskId, nodeId, status } of world.view.tasksInState("running")) {
    const role = { claim: nodeId === primary ? "primary" : "standby" } as const;
    await world.apply({ kind: "observe-task", taskId, status: { ...status, role } });
  }
}

export async function emptyDisks(world: OperationWorld, ...nodes: string[]): Promise<void> {
  const { ports } = world;
  ports.disks = ports.disks.map((one) =>
    nodes.includes(one.node) ? { ...one, id: `new${one.id}` } : one,
  );
  ports.onChange();
  await world.pass(10);
}
