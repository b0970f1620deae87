/**
 * Checks that no generic resource is assigned to two tasks, that tasks only get resources that
 * their node has, and that tasks are evicted in time if a node loses some.
 */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { genericDemand } from "../../../shared/model/generic-resources.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import type { Check, CheckContext } from "./check-context.js";
import { genericsOn, missingGenerics } from "./generic-holdings.js";
import { holdersOn } from "./holdings.js";

/** Time from the scheduler's decision to its commit. */
const DECIDED_MS = 60;
/** As for CPU and memory. */
const FITS_AGAIN_MS = 25_000;

export class GenericsCheck implements Check {
  readonly #context: CheckContext;
  readonly #missingSinceMs = new Map<NodeId, number>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  committed(events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.type !== "task" || event.after === undefined) continue;
      const wasPlaced = event.before !== undefined && isPlaced(event.before);
      if (!wasPlaced && isPlaced(event.after)) this.#placed(event.after);
    }
  }

  #placed(task: Task): void {
    const { view, cluster } = this.#context;
    const node = task.nodeId === undefined ? undefined : view.node(task.nodeId);
    const template = view.revision(task.serviceId, task.revision)?.template;
    if (node === undefined || template === undefined) return;
    this.#checkAmounts(task, genericDemand(template));
    this.#checkExclusive(task, node.id);
    if (this.#context.nodeUnchangedForMs(node.id) <= DECIDED_MS + cluster.commitMs) return;
    const missing = missingGenerics(view, node);
    if (missing.length === 0) return;
    const detail = `with ${task.id}, ${node.id} has promised ${missing.join()}`;
    this.#context.reportViolation("no placement exceeds a node's generic resources", detail);
  }

  #checkAmounts({ id, generics = [] }: Task, demands: ReturnType<typeof genericDemand>): void {
    const right = demands.every(({ kind, count }) => {
      const share = generics.find((each) => each.kind === kind);
      return share?.count === count && (share.names?.length ?? count) === count;
    });
    if (right && demands.length === generics.length) return;
    const detail = `${id} asks for ${JSON.stringify(demands)} and gets ${JSON.stringify(generics)}`;
    this.#context.reportViolation("a task gets the generic resources that it requests", detail);
  }

  #checkExclusive(task: Task, nodeId: NodeId): void {
    const { view } = this.#context;
    for (const { kind, names = [] } of task.generics ?? []) {
      for (const other of holdersOn(view, nodeId)) {
        if (other.id === task.id || other.id === task.replaces) continue;
        const theirs = other.generics?.find((share) => share.kind === kind)?.names ?? [];
        const shared = names.find((name) => theirs.includes(name));
        if (shared === undefined) continue;
        const detail = `${kind} ${shared} of ${nodeId} is given to ${task.id}, and ${other.id} has it`;
        this.#context.reportViolation("a named resource has one owner", detail);
      }
      const given = genericsOn(view, nodeId, kind).flatMap((share) => share.names ?? []);
      if (new Set(given).size === given.length) continue;
      this.#context.reportViolation("a named resource has one owner", `${nodeId}: ${given.join()}`);
    }
  }

  tick(): void {
    for (const node of this.#context.view.nodes()) {
      const missing = missingGenerics(this.#context.view, node);
      if (missing.length === 0 || !this.#context.isActive(node.id)) {
        this.#missingSinceMs.delete(node.id);
        continue;
      }
      const sinceMs = this.#missingSinceMs.get(node.id) ?? this.#context.nowMs;
      this.#missingSinceMs.set(node.id, sinceMs);
      const forMs = Math.min(
        this.#context.nowMs - sinceMs,
        this.#context.healthyForMs(node.id),
        this.#context.nodeUnchangedForMs(node.id),
      );
      if (forMs < FITS_AGAIN_MS) continue;
      const detail = `${node.id} has promised ${missing.join()} for ${forMs} ms`;
      this.#context.reportViolation("tasks release lost generic resources in time", detail);
    }
  }
}
