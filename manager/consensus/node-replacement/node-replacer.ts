/** The leader's loop that removes the nodes that others replace, one step at a time. */
import { type Node, nodeHostname, REPLACES_LABEL } from "../../../shared/model/node.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import type { ManagerList } from "../membership/manager-list.js";
import { planNodeRemoval } from "./core/plan-node-removal.js";
import {
  planReplacement,
  type ReplacementStep,
  type ReplacementView,
} from "./core/plan-replacement.js";

export interface NodeReplacerOptions extends LoopContext {
  readonly managers: Pick<ManagerList, "reachableVoters" | "voters">;
}

/**
 * Waiting replacements are checked again, because the reachability of managers is no store event.
 */
const RECHECK_MS = 1_000;

export function nodeReplacer(options: NodeReplacerOptions): Loop {
  const { logger, store } = options;
  const plan = (node: Node, view: StoreView): ReplacementStep | undefined =>
    planReplacement(node, replacementView(view, options));
  const loggedReasons = new Map<string, string>();
  // A pass reads all nodes, so without a successor it is not repeated for each change of a node.
  let hasSuccessors = false;
  return {
    name: "node replacer",
    wakesOn: ({ after, type }) =>
      type === "node" && (hasSuccessors || (after !== undefined && isSuccessor(after))),
    async pass({ repeat, repeatAfter }) {
      const successors = store.committed.nodes().filter(isSuccessor);
      hasSuccessors = successors.length > 0;
      for (const { id } of successors) {
        const node = store.committed.node(id);
        const step = node && plan(node, store.committed);
        if (node === undefined || step === undefined) continue;
        if (step.kind === "wait") {
          const { reason = "" } = step;
          if (reason !== "" && reason !== loggedReasons.get(id)) logReason(logger, node, reason);
          loggedReasons.set(id, reason);
          repeatAfter(RECHECK_MS);
          continue;
        }
        // Planned again on the newest state, which may contain a node that has returned.
        const executed = await store.update((tx) => {
          const present = tx.view.node(id);
          const current = present && plan(present, tx.view);
          if (present !== undefined && current !== undefined) execute(current, present, tx);
          return current;
        });
        logStep(logger, node, executed);
        repeat();
      }
    },
  };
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

function logReason(logger: Logger, node: Node, reason: string): void {
  const context = { nodeId: node.id, hostname: nodeHostname(node), reason };
  logger.warn(context, "a node does not replace its predecessor yet");
}

function logStep(logger: Logger, node: Node, step: ReplacementStep | undefined): void {
  if (step === undefined || !("former" in step)) return;
  const { former, kind } = step;
  const context = { nodeId: node.id, former: former.id, hostname: nodeHostname(former), kind };
  logger.info(context, "a node replaces its predecessor");
}
