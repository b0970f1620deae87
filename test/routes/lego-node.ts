/** Stands in for the orchestrator and an agent: each service with lego gets a running task at once. */
import type { TaskCommand } from "../../manager/features/routes/certificates/dns/dns-orders.js";
import { isDnsChallenge } from "../../shared/model/dns-challenge.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { Service } from "../../shared/model/service.js";
import { createNode, createTask, idOf, sampleStatus } from "../store/samples.js";
import { change } from "../store/writes.js";
import type { KeeperWorld } from "./keeper-world.js";

export interface LegoContainer {
  run(command: TaskCommand, signal: AbortSignal): Promise<string>;
  remove(): void;
}

/** The task and the container have the id of their service. */
export async function addLegoNode(
  world: KeeperWorld,
  start: (service: Service) => LegoContainer,
): Promise<void> {
  const containers = new Map<string, LegoContainer>();
  const addTask = (id: ServiceId): void => {
    const status = sampleStatus("running", { container: { containerId: id, pid: 1 } });
    void world.store.update((tx) => {
      if (tx.view.service(id))
        tx.apply(createTask(id, id, { nodeId: idOf<NodeId>("lego"), status }));
    });
  };
  await change(world.store, createNode("lego"));
  world.runInTask = ({ containerId }, command, signal) =>
    containers.get(containerId)!.run(command, signal);
  world.store.watch(({ events }) => {
    for (const { after, before, type } of events) {
      if (type !== "service") continue;
      if (after === undefined) containers.get(before!.id)?.remove();
      else if (before === undefined && isDnsChallenge(after.frame)) {
        containers.set(after.id, start(after));
        queueMicrotask(() => addTask(after.id));
      }
    }
  });
}
