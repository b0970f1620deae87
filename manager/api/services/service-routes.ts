/** `/services`: lists, creates, inspects, updates, rolls back, rebalances and removes services. */
import { completeUpdates } from "../../../shared/docker-api/defaults.js";
import { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { Service } from "../../../shared/model/service.js";
import { countTasks } from "../../orchestration/orchestrator/core/count-tasks.js";
import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { writerFor } from "../access/client-writer.js";
import { perServer, readCommitted } from "../api-context.js";
import { parseFilters } from "../lookup/core/filters.js";
import { findService } from "../lookup/core/find-object.js";
import { selectServices, SERVICE_FILTERS } from "../lookup/core/select-objects.js";
import { idempotent, pathId, queryBoolean, queryText } from "../request-input.js";
import { type Route, route, SerializedJson } from "../route.js";
import { canaryRoutes } from "./canary-routes.js";
import { showAvailability } from "./core/min-available.js";
import { planRebalanceRequest } from "./core/rebalance-request.js";
import { serializeServices } from "./core/show/serialize-services.js";
import { showHistory } from "./core/show/show-history.js";
import { showService } from "./core/show/show-service.js";
import { ServiceList } from "./service-list.js";
import { readServiceCreate, readServiceRollback, readServiceUpdate } from "./service-request.js";
import { applyRequest } from "./write-service.js";

/** Response to a repeated request, which has no content. */
const replay = (): void => undefined;
const NO_WARNINGS: { readonly Warnings: string[] | null } = { Warnings: null };

const listOf = perServer(() => new ServiceList());

export const serviceRoutes: readonly Route[] = [
  route("GET /services", {
    role: "viewer",
    handle: async (request, context) => {
      const filters = parseFilters(queryText(request, "filters"), SERVICE_FILTERS);
      const withStatus = queryBoolean(request, "status");
      const text = await readCommitted(context, (view) => {
        if (filters.size === 0)
          return listOf(context).answer(view, withStatus ? "counted" : "omitted");
        const statusOf = withStatus ? (service: Service) => countTasks(view, service) : undefined;
        return serializeServices(view, selectServices(view, filters), statusOf);
      });
      return new SerializedJson<ReturnType<typeof showService>[]>(text);
    },
  }),

  route("POST /services/create", {
    role: "operator",
    isRepeatable: true,
    body: ServiceSpec,
    handle: async (request, context, reply) => {
      const store = writerFor(request, context);
      const accepted = readServiceCreate(request, context);
      const created = await store.update(
        (tx) => ({
          ID: accepted.id as string,
          Warnings: applyRequest(tx, accepted, context.features),
        }),
        idempotent(request, "create-service", ({ objectId: ID = "" }) => ({ ID, ...NO_WARNINGS })),
      );
      reply.code(201);
      return created;
    },
  }),

  route("GET /services/:id", {
    role: "viewer",
    handle: async (request, context) => {
      const withDefaults = queryBoolean(request, "insertDefaults");
      const shown = await readCommitted(context, (view) => {
        const service = findService(view, pathId(request));
        return {
          ...showService(view, service),
          ...showAvailability(view, service, context.clock.wallMs()),
        };
      });
      // Stored specs include all defaults except those that Docker shows for jobs.
      return withDefaults
        ? { ...shown, Spec: { ...shown.Spec, ...completeUpdates(shown.Spec) } }
        : shown;
    },
  }),

  route("POST /services/:id/update", {
    role: "operator",
    isRepeatable: true,
    body: ServiceSpec,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      const accepted = readServiceUpdate(request, context);
      return await store.update(
        (tx) => ({ Warnings: applyRequest(tx, accepted, context.features) }),
        idempotent(request, "update-service", () => NO_WARNINGS),
      );
    },
  }),

  route("DELETE /services/:id", {
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      await store.update(
        (tx) => {
          const { id } = findService(tx.view, pathId(request));
          tx.apply({ kind: "remove-service", serviceId: id });
        },
        idempotent(request, "remove-service", replay),
      );
    },
  }),

  route("GET /skep/v1/services/:id/history", {
    summary: "The stored revisions",
    role: "viewer",
    handle: async (request, context) =>
      await readCommitted(context, (view) => showHistory(view, findService(view, pathId(request)))),
  }),

  // Docker can only go back one step.
  route("POST /skep/v1/services/:id/rollback", {
    summary: "Return to revision N: `?to=N&version=V`",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      const changeOf = readServiceRollback(request, context);
      await store.update(
        (tx) => {
          const service = findService(tx.view, pathId(request));
          tx.apply(changeOf(tx.view, tx.atMs));
          for (const kept of planServiceCredential(tx.view, service.id, "current")) tx.apply(kept);
        },
        idempotent(request, "rollback-service", () => undefined),
      );
      return { Warnings: null };
    },
  }),

  route("POST /skep/v1/services/:id/rebalance", {
    summary: "Move tasks to nodes with fewer tasks of the service",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      await store.update(
        (tx) => {
          tx.apply(planRebalanceRequest(findService(tx.view, pathId(request)), tx.atMs));
        },
        idempotent(request, "rebalance-service", () => undefined),
      );
    },
  }),

  ...canaryRoutes,
];
