/** The anonymous volumes that nodes report. They have no records, because they hold no task to its node. */
import type { AnonymousVolume } from "../../../../shared/docker-api/node-spec.js";
import type { Node } from "../../../../shared/model/node.js";
import { isJob, type Service } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import type { Task } from "../../../../shared/model/task.js";
import { anonymousVolumePolicy } from "../../../../shared/model/volumes/anonymous-volumes.js";
import { findRecord, listRecords } from "../../../records/core/read-records.js";
import type { StoreView } from "../../../store/core/view.js";

export interface AnonymousCopy extends AnonymousVolume {
  readonly node: Node;
}

export function anonymousCopies(
  nodes: readonly Node[],
  matches: (volume: AnonymousVolume) => boolean = () => true,
): AnonymousCopy[] {
  const copies: AnonymousCopy[] = [];
  for (const node of nodes) {
    for (const volume of node.description?.AnonymousVolumes ?? [])
      if (matches(volume)) copies.push({ ...volume, node });
  }
  return copies;
}

/** The anonymous volumes that the task's container has, or had. */
export function mountedCopies(view: StoreView, { id, nodeId }: Task): AnonymousCopy[] {
  const node = nodeId && view.node(nodeId);
  return node ? anonymousCopies([node], ({ Tasks }) => Tasks.includes(id)) : [];
}

/**
 * Whether the tasks of the revision take over the anonymous volumes of their slots. Compose does that
 * and Docker Swarm does not, so the default follows the command that has deployed the stack. It needs
 * no label, and so also holds for the specs that earlier releases of Skep have stored.
 */
export function keepsAnonymousVolumes(
  view: StoreView,
  service: Service,
  revision = service.revision,
): boolean {
  if (isJob(service.frame)) return false;
  const labels = view.revision(service.id, revision)?.template.ContainerSpec?.Labels;
  const policy = anonymousVolumePolicy(labels);
  if (policy !== undefined) return policy === "keep";
  const stack = labels?.[STACK_LABEL];
  return stack !== undefined && isComposeProject(view, stack);
}

/** A running deployment counts only if it is the first, since a plan is made without it. */
function isComposeProject(view: StoreView, stack: string): boolean {
  const last = listRecords(view, "release")
    .map(({ facts }) => facts.release)
    .filter(({ Stack }) => Stack === stack)
    .sort((a, b) => a.Number - b.Number)
    .at(-1);
  const release = last ?? findRecord(view, "deployment", stack)?.facts.release;
  return release?.Source?.Dialect === "compose";
}
