/** The leader's loop that removes the nodes that others replace, one step at a time. */
import { type Node, nodeHostname, REPLACES_LABEL } from "../../../shared/model/node.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess, Transaction } from "../../store/store-access.js";
import type { ManagerList } from "../membership/manager-list.js";
import { planNodeRemoval } from "./core/plan-node-removal.js";
import {
  planReplacement,
  type ReplacementStep,
  type ReplacementView,
} from "./core/plan-replacement.js";

export interface NodeReplacerOptions {
  readonly store: StoreAccess;
  readonly managers: Pick<ManagerList, "reachableVoters" | "voters">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Waiting replacements are checked again, because the reachability of managers is no store event.
 */
const RECHECK_MS = 1_000;

export class NodeReplacer implements LeaderLoop {
  readonly name = "node replacer";
  readonly #options: NodeReplacerOptions;
  readonly #loop: ControlLoop<"nodes">;
  /** Last logged reason per node. */
  readonly #reasons = new Map<string, string>();
  /**
   * A pass reads all nodes, so without a successor it is not repeated for each change of a node.
   */
  #hasSuccessors = false;

  constructor(options: NodeReplacerOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({
      ...options,
      name: this.name,
      reconcile: () => this.#reconcile(),
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const watch = this.#options.store.watch(({ events }) => {
      const matters = ({ after, type }: StoreEvent): boolean =>
        type === "node" && (this.#hasSuccessors || (after !== undefined && isSuccessor(after)));
      if (events.some(matters)) this.#loop.enqueue("nodes");
    });
    try {
      this.#loop.enqueue("nodes");
      await this.#loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  async #reconcile(): Promise<void> {
    const { store } = this.#options;
    const successors = store.committed.nodes().filter(isSuccessor);
    this.#hasSuccessors = successors.length > 0;
    for (const { id } of successors) {
      const node = store.committed.node(id);
      const step = node && this.#plan(node, store.committed);
      if (node === undefined || step === undefined) continue;
      if (step.kind === "wait") {
        this.#logReason(node, step.reason);
        this.#loop.enqueueAfter("nodes", RECHECK_MS);
        continue;
      }
      // Planned again on the newest state, which may contain a node that has returned.
      const executed = await store.update((tx) => {
        const present = tx.view.node(id);
        const current = present && this.#plan(present, tx.view);
        if (present !== undefined && current !== undefined) execute(current, present, tx);
        return current;
      });
      this.#logStep(node, executed);
      this.#loop.enqueue("nodes");
    }
  }

  #plan(node: Node, view: StoreView): ReplacementStep | undefined {
    return planReplacement(node, replacementView(view, this.#options));
  }

  #logReason(node: Node, reason = ""): void {
    if (reason === (this.#reasons.get(node.id) ?? "")) return;
    this.#reasons.set(node.id, reason);
    if (reason === "") return;
    const context = { nodeId: node.id, hostname: nodeHostname(node), reason };
    this.#options.logger.warn(context, "a node does not replace its predecessor yet");
  }

  #logStep(node: Node, step: ReplacementStep | undefined): void {
    if (step === undefined || !("former" in step)) return;
    const { former, kind } = step;
    const context = { nodeId: node.id, former: former.id, hostname: nodeHostname(former), kind };
    this.#options.logger.info(context, "a node replaces its predecessor");
  }
}

/**
 * Why the node has not taken the place of another one yet, as a phrase that follows its name;
 * undefined if there is nothing that a user should know.
 */
export function whyNotReplacing(
  node: Node,
  { store, ...seen }: Pick<NodeReplacerOptions, "clock" | "managers" | "store">,
): string | undefined {
  if (!isSuccessor(node)) return undefined;
  const step = planReplacement(node, replacementView(store.committed, seen));
  if (step?.kind !== "wait" || step.reason === undefined) return undefined;
  return `does not replace ${node.spec.Labels?.[REPLACES_LABEL] ?? ""} yet: ${step.reason}`;
}

function isSuccessor({ spec }: Node): boolean {
  return spec.Labels?.[REPLACES_LABEL] !== undefined;
}

function replacementView(
  view: StoreView,
  { clock, managers }: Pick<NodeReplacerOptions, "clock" | "managers">,
): ReplacementView {
  const { reachableVoters, voters } = managers;
  return { nodes: view.nodes(), voters, reachableVoters, nowMs: clock.wallMs() };
}

function execute(step: ReplacementStep, { id: nodeId, spec }: Node, tx: Transaction): void {
  switch (step.kind) {
    case "wait":
      return;
    case "demote": {
      const { former } = step;
      tx.apply({
        kind: "update-node",
        nodeId: former.id,
        spec: { ...former.spec, Role: "worker" },
      });
      return;
    }
    case "remove": {
      const removal = planNodeRemoval(tx.view, step.former, {
        mode: "only-if-down",
        atMs: tx.atMs,
      });
      removal.changes.forEach((change) => tx.apply(change));
      return;
    }
    case "done": {
      const { [REPLACES_LABEL]: _done, ...labels } = spec.Labels ?? {};
      tx.apply({ kind: "update-node", nodeId, spec: { ...spec, Labels: labels } });
    }
  }
}
