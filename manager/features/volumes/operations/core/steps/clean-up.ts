/**
 * Brings the nodes in line with the records: it renames copies, and removes the scratch copies
 * that no operation names. It needs no operation, so it also reaches a node that returns much later.
 */
import { preferring } from "../../../../../../shared/core/choose.js";
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { Node } from "../../../../../../shared/model/node.js";
import { holdsResources } from "../../../../../../shared/model/resources.js";
import { isHeldBack, waitsForHold } from "../../../../../../shared/model/task.js";
import {
  VOLUME_LINEAGE_LABEL,
  VOLUME_RESTORED_LABEL,
} from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import { hasSucceeded } from "../../../../../leader/operations/core/step.js";
import {
  findVolume,
  nodeOfCopy,
  operationOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import {
  isCommitted,
  partsOf,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { epochOf } from "../../../../../store/core/epoch.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { reportsCopy, tasksOfUser } from "../copies.js";
import { orderRefusal } from "../nodes/choose-node.js";
import {
  change,
  orderEffect,
  retryUntilDone,
  type Step,
  type VolumePlanningInput,
} from "../step.js";
import { withoutDisplacedSnapshots } from "./release-snapshots.js";

const WAIT: Step = { kind: "wait", name: "others" };

export function planCopies(input: VolumePlanningInput, key: string): Step | undefined {
  const { view } = input;
  const volume = findVolume(view, key);
  // The disks may be ahead of a restored state.
  if (volume?.epoch !== epochOf(view)) return undefined;
  const pruned = withoutDisplacedSnapshots(view, volume);
  if (pruned !== undefined) return change({ volumes: [pruned] });
  const steps = volume.copies
    // The services wait for the current copy.
    .toSorted(preferring(({ role }) => role === "current"))
    .map((copy) =>
      copy.role === "scratch" ? discard(input, volume, copy) : rename(input, volume, copy),
    )
    .filter((step) => step !== undefined);
  return mostUrgent(input, steps);
}

export function dropCopy(volume: Volume, { id }: VolumeCopy): Step {
  return change({
    volumes: [{ ...volume, copies: volume.copies.filter((copy) => copy.id !== id) }],
  });
}

function discard(input: VolumePlanningInput, volume: Volume, copy: VolumeCopy): Step | undefined {
  const { view } = input;
  const { id, name } = copy;
  if (copy.snapshot !== undefined) return undefined;
  const { operationId = "" } = copy.origin;
  const operation = operationOf(view, volume.key);
  if (operation && partsOf(operation).some(({ copyId }) => copyId === id)) return undefined;
  const node = nodeOfCopy(view, copy);
  if (node === undefined || (hasSucceeded(input, `discard ${id}`) && !reportsCopy(node, copy)))
    return dropCopy(volume, copy);
  if (!takesOrders(node)) return undefined;
  // A helper service may still mount it.
  if (operation?.id !== operationId && input.unclosed().includes(operationId))
    return { kind: "wait", name: "helpers", wakeInMs: SECOND_MS };
  return retryUntilDone(
    input,
    `discard ${id}`,
    orderEffect(node.id, { kind: "discard", copy: { id, name } }),
  );
}

function rename(input: VolumePlanningInput, volume: Volume, copy: VolumeCopy): Step | undefined {
  const { view } = input;
  const { id, name, renameTo: to, role } = copy;
  const node = to === undefined ? undefined : nodeOfCopy(view, copy);
  if (to === undefined || node === undefined || !takesOrders(node)) return undefined;
  const running = operationOf(view, volume.key);
  // A move removes its original instead. That of a conversion must make way first.
  if (
    isCommitted(running) &&
    running.operation === "move" &&
    running.by !== "standby" &&
    running.parts.some(({ formerId }) => formerId === id)
  )
    return undefined;
  const isTaken = volume.copies.some(
    (copy) =>
      copy.renameTo &&
      reportsCopy(node, { id: copy.id, name: to }) &&
      !hasSucceeded(input, renaming(copy)),
  );
  if (isTaken || hasTasksLeftBehind(view, volume, node)) return WAIT;
  const labels =
    role === "current"
      ? {
          [VOLUME_RESTORED_LABEL]: restoredLabel(input, volume),
          [VOLUME_LINEAGE_LABEL]: copy.lineage,
        }
      : {};
  return retryUntilDone(
    input,
    renaming(copy),
    orderEffect(node.id, { kind: "rename", copy: { id, name }, to, labels }),
  );
}

/** The name of the step. A copy can become current, and be replaced, more than once. */
function renaming({ id, name, replacedAtMs = 0 }: VolumeCopy): string {
  return `rename ${id} ${name} ${replacedAtMs}`;
}

/** The label `skep.restored` of the new current copy. It must be the latest, also if an earlier leader's clock was ahead. */
function restoredLabel({ atMs, view }: VolumePlanningInput, { copies }: Volume): string {
  const earlierMs = copies.flatMap((copy) => [
    copy.replacedAtMs ?? 0,
    Date.parse(nodeOfCopy(view, copy)?.description?.RestoredVolumes?.[copy.name] ?? "") || 0,
  ]);
  return new Date(Math.max(atMs, ...earlierMs.map((ms) => ms + 1))).toISOString();
}

/** Whether the node still has tasks of slots whose volume is elsewhere now. A waiting task has no container. */
function hasTasksLeftBehind(view: StoreView, volume: Volume, node: Node): boolean {
  const current = currentCopy(volume);
  if (current === undefined || nodeOfCopy(view, current)?.id === node.id) return false;
  return usersOf(view, volume)
    .flatMap((user) => tasksOfUser(view, user))
    .some(
      (task) =>
        task.nodeId === node.id && holdsResources(task) && !isHeldBack(task) && !waitsForHold(task),
    );
}

function takesOrders(node: Node): boolean {
  return node.status.state === "ready" && orderRefusal(node) === undefined;
}

/** One step that waits must not hold up the others, and an order that is under way is finished first. */
export function mostUrgent(
  { present }: VolumePlanningInput,
  steps: readonly Step[],
): Step | undefined {
  const active = steps.filter((step) => step.kind !== "wait");
  const underWay = active.find((step) => step.kind === "effect" && step.name === present?.name);
  const [soonestWait] = steps
    .filter((step) => step.kind === "wait")
    .sort(
      (a, b) => (a.wakeInMs ?? Number.MAX_SAFE_INTEGER) - (b.wakeInMs ?? Number.MAX_SAFE_INTEGER),
    );
  return underWay ?? active[0] ?? soonestWait;
}
