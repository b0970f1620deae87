/** The anonymous volumes of simulated hosts. Their images have no `VOLUME`, so only mounts give any. */
import { slotKey } from "../../manager/orchestration/orchestrator/core/slot.js";
import { slotName } from "../../manager/scheduling/volumes/core/model/mounts.js";
import type { Transaction } from "../../manager/store/store-access.js";
import type { Task } from "../../shared/model/task.js";
import {
  isAnonymousMount,
  tracksAnonymousVolumes,
} from "../../shared/model/volumes/anonymous-volumes.js";
import { followUses, withInherited } from "../../worker/engine/core/anonymous-volumes.js";

/** Reports the volumes of the task's new container, as its agent would. */
export function reportAnonymousVolumes(tx: Transaction, task: Task): void {
  const node = task.nodeId && tx.view.node(task.nodeId);
  const service = tx.view.service(task.serviceId);
  const { Labels, Mounts = [] } =
    tx.view.revision(task.serviceId, task.revision)?.template.ContainerSpec ?? {};
  const mounts = Mounts.filter(isAnonymousMount);
  if (!node || !service || mounts.length === 0 || !tracksAnonymousVolumes(Labels)) return;
  const known = node.description?.AnonymousVolumes ?? [];
  const inherited = known.filter(({ Name }) => task.inheritedVolumes?.includes(Name));
  const now = new Date(tx.atMs).toISOString();
  const uses = withInherited(mounts, inherited, []).map(({ Source, Target = "" }, index) => ({
    Name: Source || `${task.id}-${index}`,
    ServiceID: service.id,
    Slot: slotName({ service, slot: slotKey(task) }),
    Target,
    CreatedAt: now,
    UsedAt: now,
    taskId: task.id,
    isRunning: false,
    isNamed: false,
  }));
  const description = { ...node.description, AnonymousVolumes: followUses(known, uses) };
  tx.apply({ kind: "observe-node", nodeId: node.id, status: node.status, description });
}
