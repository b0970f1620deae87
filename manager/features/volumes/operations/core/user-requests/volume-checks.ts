/** What must hold before a request reads or changes a copy directly on its node. */
import type { ClusterVolume } from "../../../../../../shared/docker-api/volume.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  UnavailableError,
} from "../../../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { taskName } from "../../../../../orchestration/explain/core/task-name.js";
import {
  blockingOperationOf,
  findVolume,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { taskMounts } from "../../../../../scheduling/volumes/core/model/mounts.js";
import { nounOf } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import type { StoreView } from "../../../../../store/core/view.js";

/** @throws UnavailableError, FailedPreconditionError the node cannot act on its volumes */
export function reachableNode(
  view: StoreView,
  { Hostname, NodeID }: Pick<ClusterVolume, "Hostname" | "NodeID">,
): Node {
  const node = view.node(NodeID as NodeId);
  if (node === undefined)
    throw new FailedPreconditionError(`node ${Hostname} is no longer in the cluster`);
  const { description, status } = node;
  if (status.state !== "ready") throw new UnavailableError(`node ${Hostname} is ${status.state}`);
  if (description?.Volumes !== undefined) return node;
  throw new FailedPreconditionError(
    `node ${Hostname} has no volumes: its tasks are processes, or its release of Skep is too old`,
  );
}

/** A copy that the node has not reported, which is no proof that it lacks it. */
export function unreportedCopy(node: Node, Name: string): ClusterVolume {
  return { Name, NodeID: node.id, Hostname: nodeHostname(node), Slot: "", Tasks: [] };
}

/** The node waits for tasks that are stopping, so these do not count. @throws FailedPreconditionError */
export function checkUnused(view: StoreView, { Hostname, Name, NodeID }: ClusterVolume): void {
  const users = view
    .tasksOfNode(NodeID as NodeId)
    .filter(
      ({ desired, status }) => shouldRun(desired) && ["starting", "running"].includes(status.state),
    )
    .filter((task) => view.service(task.serviceId) && taskMounts(view, task, Name))
    .map((task) => taskName(view, task));
  if (users.length > 0)
    throw new FailedPreconditionError(
      `volume ${Name} on ${Hostname} is in use by ${users.join(", ")}`,
    );
}

/** An archive becomes a volume of an engine, which knows no keys. @throws InvalidArgumentError */
export function checkIsName(view: StoreView, reference: string): void {
  const { name = reference } = findVolume(view, reference) ?? {};
  if (name === reference) return;
  throw new InvalidArgumentError(
    `${reference} is the key of one replica's volume, and an archive is restored under a name: run \`skep volume restore --node NODE ${name} FILE\``,
  );
}

/** @throws FailedPreconditionError the volume is in an operation */
export function checkIdle(view: StoreView, key: string): void {
  const running = blockingOperationOf(view, key);
  if (running === undefined) return;
  throw new FailedPreconditionError(
    `a ${nounOf(running)} of ${key} is running (${running.step}): wait for it, or end it with \`skep volume cancel ${key}\``,
  );
}
