/**
 * Checks that tasks are placed only on eligible nodes with enough capacity, that nodes do not stay
 * overcommitted, and that no host port is assigned twice. Computed from the store each time,
 * including tasks that an unreachable host may still run.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { cannotApplyNetworks, type Node } from "../../../shared/model/node.js";
import type { Revision } from "../../../shared/model/revision.js";
import type { Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import { type Check, type CheckContext, slotName } from "./check-context.js";
import {
  type Amounts,
  amountsText,
  capacityOf,
  fitsInto,
  holdersOn,
  reservedBy,
  roomSharedBy,
} from "./holdings.js";

/** Time from the scheduler's decision to its commit. */
const DECIDED_MS = 60;
/** Time from the last change of a node until its tasks fit its capacity again. */
const FITS_AGAIN_MS = 25_000;
/** Time from a change of a node's labels until its ineligible tasks are being stopped. */
const LEAVES_WITHIN_MS = 5_000;

export class PlacementCheck implements Check {
  readonly #context: CheckContext;
  readonly #overcommittedSinceMs = new Map<NodeId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    const placed = events.flatMap((event) => {
      if (event.type !== "task" || event.after?.status.state !== "assigned") return [];
      const isNew = event.before === undefined || event.before.status.state === "pending";
      return isNew ? [event.after] : [];
    });
    for (const task of placed) this.#checkPlacement(task, placed);
  }

  #checkPlacement(task: Task, together: readonly Task[]): void {
    const { view } = this.#context;
    const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
    const revision = view.revision(task.serviceId, task.revision);
    if (node === undefined || revision === undefined) return;
    const slackMs = DECIDED_MS + this.#context.cluster.commitMs;
    if (this.#context.nodeUnchangedForMs(node.id) > slackMs) this.#checkNode(task, node, revision);
    const others = holdersOn(view, node.id).filter(
      ({ id }) => id !== task.id && id !== task.replaces,
    );
    for (const port of portsOf(revision)) {
      const holder = others.find((other) => portsOf(this.#revisionOf(other)).includes(port));
      if (holder === undefined) continue;
      const detail = `${port} of ${node.id} is given to ${task.id}, and ${holder.id} has it`;
      this.#context.reportViolation("no port of a host has two owners", detail);
    }
    this.#checkMaxReplicas(task, revision, together);
  }

  #checkNode(task: Task, node: Node, { template }: Revision): void {
    const { Availability: availability } = node.spec;
    if (node.status.state !== "ready" || availability !== "active") {
      const detail = `${task.id} goes to ${node.id}: ${node.status.state}, ${availability ?? ""}`;
      this.#context.reportViolation("tasks are placed on active nodes only", detail);
    }
    if (task.addresses !== undefined && cannotApplyNetworks(node)) {
      const detail = `${task.id} goes to ${node.id}`;
      this.#context.reportViolation("tasks are placed where their networks work", detail);
    }
    const constraints = template.Placement?.Constraints ?? [];
    if (!matchesNode(parseConstraints(constraints), node)) {
      const detail = `${task.id} goes to ${node.id}, against ${constraints.join()}`;
      this.#context.reportViolation("constraints hold", detail);
    }
    const [have, reserved] = [capacityOf(node), this.#heldOn(node.id)];
    if (!fitsInto(have, reserved)) {
      const detail = `with ${task.id}, ${node.id} has reserved ${amountsText(reserved)} of ${amountsText(have)}`;
      this.#context.reportViolation("no placement exceeds a node's capacity", detail);
    }
  }

  /**
   * @param together placements of the same command: tasks of other revisions may have been placed
   * later
   */
  #checkMaxReplicas(task: Task, { template }: Revision, together: readonly Task[]): void {
    const most = template.Placement?.MaxReplicas ?? 0;
    const { view } = this.#context;
    const { nodeId, serviceId, revision } = task;
    if (most === 0 || nodeId === undefined) return;
    const later = new Set(together.filter((other) => other.revision !== revision));
    const there = holdersOn(view, nodeId).filter(
      (other) => other.serviceId === serviceId && shouldRun(other.desired) && !later.has(other),
    );
    if (there.filter((other) => !roomSharedBy(other, there)).length <= most) return;
    const detail = `with ${task.id}, ${nodeId} has ${there.length} of ${serviceId}`;
    this.#context.reportViolation("max replicas per node hold", detail);
  }

  tick(): void {
    for (const node of this.#context.view.nodes()) {
      this.#checkConstraints(node);
      const [have, reserved] = [capacityOf(node), this.#heldOn(node.id)];
      // A paused node keeps its tasks, and a drained one is being emptied.
      if (fitsInto(have, reserved) || !this.#context.isActive(node.id)) {
        this.#overcommittedSinceMs.delete(node.id);
        continue;
      }
      const sinceMs = this.#overcommittedSinceMs.get(node.id) ?? this.#context.nowMs;
      this.#overcommittedSinceMs.set(node.id, sinceMs);
      const forMs = Math.min(
        this.#context.nowMs - sinceMs,
        this.#context.healthyForMs(node.id),
        this.#context.nodeUnchangedForMs(node.id),
      );
      if (forMs < FITS_AGAIN_MS) continue;
      const detail = `${node.id} has reserved ${amountsText(reserved)} of ${amountsText(have)} for ${forMs} ms`;
      this.#context.reportViolation("a node is not overcommitted for long", detail);
    }
  }

  /**
   * After a label change, ineligible tasks must leave; with start-first, once their successor runs.
   */
  #checkConstraints(node: Node): void {
    if (!this.#context.isActive(node.id)) return;
    const { nowMs, leaderHealthyForMs, tasks } = this.#context;
    const unchangedMs = Math.min(leaderHealthyForMs, this.#context.nodeUnchangedForMs(node.id));
    for (const task of unchangedMs < LEAVES_WITHIN_MS ? [] : this.#wantedOn(node.id)) {
      const forMs = Math.min(unchangedMs, nowMs - (tasks.get(task.id)?.createdMs ?? nowMs));
      const constraints = this.#revisionOf(task)?.template.Placement?.Constraints ?? [];
      if (forMs < LEAVES_WITHIN_MS || matchesNode(parseConstraints(constraints), node)) continue;
      if (this.#hasPendingReplacement(task)) continue;
      const detail = `${task.id} is on ${node.id} for ${forMs} ms, against ${constraints.join()}`;
      this.#context.reportViolation("constraints hold", detail);
    }
  }

  #wantedOn(nodeId: NodeId): readonly Task[] {
    return holdersOn(this.#context.view, nodeId).filter(({ desired }) => shouldRun(desired));
  }

  /** Its start-first replacement is not running yet. */
  #hasPendingReplacement(task: Task): boolean {
    return this.#context.view
      .tasksOfService(task.serviceId)
      .filter(({ id, desired }) => id !== task.id && shouldRun(desired))
      .some((other) => slotName(other) === slotName(task) && other.status.state !== "running");
  }

  #revisionOf({ serviceId, revision }: Task): Revision | undefined {
    return this.#context.view.revision(serviceId, revision);
  }

  #heldOn(nodeId: NodeId): Amounts {
    const { view } = this.#context;
    return reservedBy(view, holdersOn(view, nodeId));
  }
}

function portsOf(revision: Revision | undefined): readonly string[] {
  const ports = revision?.hostPorts ?? [];
  return ports
    .filter(({ PublishedPort: port = 0 }) => port !== 0)
    .map(({ Protocol: protocol = "tcp", PublishedPort: port = 0 }) => `${protocol}/${port}`);
}
