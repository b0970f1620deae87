/** Drains and handovers of nodes: extensions to Docker's API. */
import { runInSlices } from "../../../shared/async/run-in-slices.js";
import {
  DrainPlanRequest,
  DrainRequest,
  HandoverRequest,
} from "../../../shared/docker-api/maintenance.js";
import { NodeDrainRequest } from "../../../shared/docker-api/node-spec.js";
import { newId } from "../../../shared/model/ids.js";
import { userOf, writerFor } from "../../api/access/client-writer.js";
import { readCommitted } from "../../api/api-context.js";
import { findNode } from "../../api/lookup/core/find-object.js";
import { disconnection, idempotent, pathId, readJson } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { planDrain } from "./core/drain-change.js";
import { predictDrain } from "./core/predict-drain.js";
import { beginDrain, beginHandover } from "./drains.js";

export const drainRoutes: readonly Route[] = [
  route("POST /skep/v1/nodes/:id/drain", {
    summary: 'Drain a node; body `{"Within": NANOSECONDS}` for a deadline',
    role: "admin",
    isRepeatable: true,
    body: NodeDrainRequest,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      const drain = readJson(request);
      await store.update(
        (tx) => {
          tx.apply(planDrain(findNode(tx.view, pathId(request)), drain, tx.atMs));
        },
        idempotent(request, "drain-node", () => undefined),
      );
    },
  }),

  route("POST /skep/v1/drain/plan", {
    summary:
      '[Plan a drain](../guides/maintenance.md#patch-and-reboot-all-hosts); body `{"Nodes": ["host2"]}`',
    role: "admin",
    body: DrainPlanRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const { clock, features } = context;
      const steps = await readCommitted(context, (view) =>
        predictDrain(view, sent, { nowMs: clock.nowMs(), atMs: clock.wallMs() }, features),
      );
      return await runInSlices(steps, clock, disconnection(reply));
    },
  }),

  // A repetition of these two requests joins the running operation, or begins one for what is left.
  route("POST /skep/v1/drain", {
    summary: "Move the volumes, then drain",
    role: "admin",
    isRepeatable: true,
    body: DrainRequest,
    handle: async (request, context) => {
      const { Nodes, ...options } = readJson(request);
      const origin = { id: newId(context.random), by: userOf(request) };
      return await writerFor(request, context).update((tx) => {
        const nodes = new Set(Nodes.map((reference) => findNode(tx.view, reference)));
        return { ID: beginDrain(tx, origin, [...nodes], options) };
      });
    },
  }),

  route("POST /skep/v1/nodes/:id/handover", {
    summary: 'Hand volumes over; body `{"Successor": "host4", "Volumes": ["data"]}`',
    role: "admin",
    isRepeatable: true,
    body: HandoverRequest,
    handle: async (request, context) => {
      const { Successor, Volumes } = readJson(request);
      const origin = { id: newId(context.random), by: userOf(request) };
      return await writerFor(request, context).update((tx) => {
        const node = findNode(tx.view, pathId(request));
        const successor = findNode(tx.view, Successor);
        return { ID: beginHandover(tx, origin, { node, successor, keys: Volumes }) };
      });
    },
  }),
];
