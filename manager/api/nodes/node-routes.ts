/** `/nodes`: lists, inspects, updates and removes nodes. */
import { type Node as ShownNode, UncheckedNodeSpec } from "../../../shared/docker-api/node-spec.js";
import type { Node } from "../../../shared/model/node.js";
import { planNodeRemoval } from "../../consensus/node-replacement/core/plan-node-removal.js";
import type { StoreView } from "../../store/core/view.js";
import { waitForState } from "../../store/wait-for-state.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { parseFilters } from "../lookup/core/filters.js";
import { findNode } from "../lookup/core/find-object.js";
import { NODE_FILTERS, selectNodes } from "../lookup/core/select-objects.js";
import {
  idempotent,
  pathId,
  queryFlag,
  queryText,
  queryVersion,
  readJson,
} from "../request-input.js";
import { type Route, route } from "../route.js";
import {
  checkCopiesRemain,
  checkNodeSpec,
  checkTasksAreSpare,
  drainWaits,
  isBeingDemoted,
  isDemotion,
  planNodeUpdate,
} from "./core/node-changes.js";
import { showNode } from "./core/show-node.js";

/** A removal often follows a demotion at once, which may first have to move the leadership. */
const DEMOTION_TIMEOUT_MS = 5_000;

/** Response to a repeated request, which has no content. */
const replay = (): void => undefined;

export const nodeRoutes: readonly Route[] = [
  route("GET /nodes", {
    role: "viewer",
    handle: async (request, context) => {
      const filters = parseFilters(queryText(request, "filters"), NODE_FILTERS);
      return await readCommitted(context, (view, manager) =>
        selectNodes(view, filters).map((node) =>
          showNodeOf(view, manager, node, context.clock.wallMs()),
        ),
      );
    },
  }),

  route("GET /nodes/:id", {
    role: "viewer",
    handle: async (request, context) =>
      await readCommitted(context, (view, manager) => {
        const node = findNode(view, pathId(request));
        return showNodeOf(view, manager, node, context.clock.wallMs());
      }),
  }),

  route("POST /nodes/:id/update", {
    role: "admin",
    isRepeatable: true,
    body: UncheckedNodeSpec,
    handle: async (request, context) => {
      const manager = context.host.manager();
      const spec = checkNodeSpec(readJson(request));
      const expectedVersion = queryVersion(request, "node");
      await writerFor(request, context).update(
        (tx) => {
          const node = findNode(tx.view, pathId(request));
          const change = planNodeUpdate(tx.view, node, spec, expectedVersion);
          if (isDemotion(node, spec)) {
            manager.checkDemotion(node);
            checkCopiesRemain(tx.view, node);
          }
          tx.apply(change);
        },
        idempotent(request, "update-node", replay),
      );
    },
  }),

  route("DELETE /nodes/:id", {
    role: "admin",
    handle: async (request, context) => {
      const { store } = context.host.manager();
      const writer = writerFor(request, context);
      const mode = queryFlag(request, "force") ? "forced" : "only-if-down";
      const { id } = await readCommitted(context, (view) => findNode(view, pathId(request)));
      const waiting = {
        type: "node",
        clock: context.clock,
        timeoutMs: DEMOTION_TIMEOUT_MS,
      } as const;
      await waitForState(store, (view) => !isBeingDemoted(view.node(id)), waiting);
      let complete = false;
      for (let part = 0; !complete; part++) {
        complete = await writer.update(
          (tx) => {
            const node = findNode(tx.view, id);
            const removal = planNodeRemoval(tx.view, node, { mode, atMs: tx.atMs });
            if (part === 0 && !queryFlag(request, "ignoreMinAvailable"))
              checkTasksAreSpare(tx.view, node);
            removal.changes.forEach((change) => tx.apply(change));
            return removal.complete;
          },
          // For a repeated request, the node's absence shows whether this part was the last.
          idempotent(request, `remove-node.${part}`, () => store.committed.node(id) === undefined),
        );
      }
    },
  }),
];

function showNodeOf(view: StoreView, manager: ApiManager, node: Node, atMs: number): ShownNode {
  const status = manager.managerStatus(node.id);
  return showNode(node, {
    status,
    whyNotReplacing: manager.whyNotReplacing(node),
    drainWaits: drainWaits(view, node, atMs),
  });
}
