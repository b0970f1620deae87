/** `/services`: lists, creates, inspects, updates, rolls back, rebalances, runs and removes services. */
import type { FastifyInstance } from "fastify";

import { completeUpdates } from "../../../shared/docker-api/defaults.js";
import type { JobRun } from "../../../shared/docker-api/service-spec.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import type { Service } from "../../../shared/model/service.js";
import { parseFilters } from "../../lookup/core/filters.js";
import { findService } from "../../lookup/core/find-object.js";
import { selectServices, SERVICE_FILTERS } from "../../lookup/core/select-objects.js";
import { countTasks } from "../../orchestration/orchestrator/core/count-tasks.js";
import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import {
  ACTIONS_PER_COMMAND,
  executeAction,
} from "../../orchestration/orchestrator/execute-action.js";
import { factsOfRequestedRun } from "../../routes/address-jobs/core/plan-address-job.js";
import { storeAddressJob } from "../../routes/address-jobs/store-address-job.js";
import { showAvailability } from "../../services/core/min-available.js";
import { planRebalanceRequest } from "../../services/core/rebalance-request.js";
import { planRunRequest } from "../../services/core/run-request.js";
import { serializeServices } from "../../services/core/show/serialize-services.js";
import { showHistory } from "../../services/core/show/show-history.js";
import { showSchedule } from "../../services/core/show/show-schedule.js";
import { showService } from "../../services/core/show/show-service.js";
import { applyRequest } from "../../services/write-service.js";
import type { StoreView } from "../../store/core/view.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { idempotent, pathId, queryBoolean, queryText } from "../request-input.js";
import { SerializedJson, serve } from "../route-handler.js";
import { serveCanaries } from "./canary-routes.js";
import { ServiceList } from "./service-list.js";
import { readServiceCreate, readServiceRollback, readServiceUpdate } from "./service-request.js";

/** Response to a repeated request, which has no content. */
const replay = (): void => undefined;
const NO_WARNINGS: { readonly Warnings: string[] | null } = { Warnings: null };

export function serveServices(app: FastifyInstance, context: ApiContext): void {
  serveServiceHistory(app, context);
  serveServiceRebalance(app, context);
  serveCanaries(app, context);
  serveJobRuns(app, context);
  const list = new ServiceList();

  serve(app, "GET /services", async (request) => {
    const filters = parseFilters(queryText(request, "filters"), SERVICE_FILTERS);
    const withStatus = queryBoolean(request, "status");
    const text = await readCommitted(context, (view) => {
      if (filters.size === 0) return list.answer(view, withStatus ? "counted" : "omitted");
      const statusOf = withStatus ? (service: Service) => countTasks(view, service) : undefined;
      return serializeServices(view, selectServices(view, filters), statusOf);
    });
    return new SerializedJson<ReturnType<typeof showService>[]>(text);
  });

  serve(app, "POST /services/create", async (request, reply) => {
    const store = writerFor(request, context);
    const accepted = readServiceCreate(request, context);
    const created = await store.update(
      (tx) => ({ ID: accepted.id as string, Warnings: applyRequest(tx, accepted) }),
      idempotent(request, "create-service", ({ objectId: ID = "" }) => ({ ID, ...NO_WARNINGS })),
    );
    reply.code(201);
    return created;
  });

  serve(app, "GET /services/:id", async (request) => {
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
  });

  serve(app, "POST /services/:id/update", async (request) => {
    const store = writerFor(request, context);
    const accepted = readServiceUpdate(request, context);
    return await store.update(
      (tx) => ({ Warnings: applyRequest(tx, accepted) }),
      idempotent(request, "update-service", () => NO_WARNINGS),
    );
  });

  serve(app, "DELETE /services/:id", async (request) => {
    const store = writerFor(request, context);
    await store.update(
      (tx) => {
        const { id } = findService(tx.view, pathId(request));
        tx.apply({ kind: "remove-service", serviceId: id });
      },
      idempotent(request, "remove-service", replay),
    );
  });
}

/** `POST /skep/v1/services/{id}/rebalance`: moves tasks to nodes with fewer tasks of the service. */
function serveServiceRebalance(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/services/:id/rebalance", async (request) => {
    const store = writerFor(request, context);
    await store.update(
      (tx) => {
        tx.apply(planRebalanceRequest(findService(tx.view, pathId(request)), tx.atMs));
      },
      idempotent(request, "rebalance-service", () => undefined),
    );
  });
}

/** `POST /skep/v1/services/{id}/run`: starts a run of a scheduled job, and returns it. */
function serveJobRuns(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/services/:id/run", async (request) => {
    const startedRun = (view: StoreView): JobRun | undefined =>
      showSchedule(findService(view, pathId(request)))?.Runs.find(({ DueAt }) => !DueAt);
    const run = await writerFor(request, context).update(
      (tx) => {
        const service = findService(tx.view, pathId(request));
        // The orchestrator does the rest of a larger plan.
        const actions = planRunRequest(tx.view, service, tx.atMs).slice(0, ACTIONS_PER_COMMAND);
        if (isAddressJob(service.frame))
          storeAddressJob(tx, service.id, factsOfRequestedRun(tx.view, service));
        for (const action of actions)
          executeAction(tx, { serviceId: service.id, action }, context.random);
        return startedRun(tx.view);
      },
      idempotent(request, "run-service", () => undefined),
    );
    return run ?? (await readCommitted(context, startedRun));
  });
}

/**
 * `/skep/v1/services/…`: revision history, and rollback to any stored revision. Docker can only go
 * back one step.
 */
function serveServiceHistory(app: FastifyInstance, context: ApiContext): void {
  serve(
    app,
    "GET /skep/v1/services/:id/history",
    async (request) =>
      await readCommitted(context, (view) => showHistory(view, findService(view, pathId(request)))),
  );

  serve(app, "POST /skep/v1/services/:id/rollback", async (request) => {
    const store = writerFor(request, context);
    const changeOf = readServiceRollback(request);
    await store.update(
      (tx) => {
        const service = findService(tx.view, pathId(request));
        tx.apply(changeOf(tx.view, tx.atMs));
        for (const kept of planServiceCredential(tx.view, service.id, "current")) tx.apply(kept);
      },
      idempotent(request, "rollback-service", () => undefined),
    );
    return { Warnings: null };
  });
}
