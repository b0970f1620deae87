/**
 * `/skep/v1/…/plan` and `…/explain`: the effects of a change before it is made, and the reasons for
 * the state of a service, a task or a route. Extensions to Docker's API.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";

import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import { checkServiceChange } from "../../access/check-service-changes.js";
import { checkService } from "../../access/check-tasks.js";
import { showAutoscaling } from "../../autoscaling/core/show-autoscaling.js";
import { findService, findTaskOrSlot } from "../../lookup/core/find-object.js";
import {
  type ExplainContext,
  explainService,
} from "../../orchestration/explain/core/explain-service.js";
import { explainTask } from "../../orchestration/explain/core/explain-task.js";
import { SimulatedState } from "../../orchestration/explain/core/simulated-state.js";
import { dryRunInput } from "../../orchestration/explain/dry-run-input.js";
import { showRoutes } from "../../routes/show-routes.js";
import { scaleWarnings } from "../../services/core/checks/check-autoscaling.js";
import { dryRunChange } from "../../services/core/explain/dry-run-change.js";
import {
  showServiceExplanation,
  showTaskExplanation,
} from "../../services/core/explain/show-explanation.js";
import { contestedLookups } from "../../services/core/warnings/name-lookups.js";
import { nameWarnings } from "../../services/core/warnings/name-warnings.js";
import type { ServiceRequest } from "../../services/write-service.js";
import type { StoreView } from "../../store/core/view.js";
import { clientOf } from "../access/api-client.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { forward, isForwarded } from "../forwarding.js";
import { pathId, queryText } from "../request-input.js";
import { RawResponse, serve } from "../route-handler.js";
import {
  readServiceCreate,
  readServiceRollback,
  readServiceUpdate,
} from "../services/service-request.js";

export function serveExplain(app: FastifyInstance, context: ApiContext): void {
  serve(
    app,
    "POST /skep/v1/services/plan",
    async (request) => await plan(request, readServiceCreate(request, context), context),
  );

  serve(
    app,
    "POST /skep/v1/services/:id/plan",
    async (request) => await plan(request, readServiceUpdate(request, context), context),
  );

  serve(
    app,
    "POST /skep/v1/services/:id/rollback/plan",
    async (request) => await plan(request, { changeOf: readServiceRollback(request) }, context),
  );

  serve(app, "GET /skep/v1/services/:id/explain", async (request) => {
    return await explainOnLeader(request, context, (view, input, from) => {
      const service = findService(view, pathId(request));
      const Autoscaling = showAutoscaling(service, context.host.manager().loadOf(service.id));
      return {
        ...showServiceExplanation(view, explainService(input, service), from, input.time.atMs),
        ...(Autoscaling && { Autoscaling }),
      };
    });
  });
  serveAutoscaling(app, context);

  serve(app, "GET /skep/v1/routes", async (request) => {
    return await explainOnLeader(request, context, (view, { time }) =>
      showRoutes(view, context.host.manager().routers, time.atMs),
    );
  });
  serve(app, "GET /skep/v1/tasks/:id/explain", async (request) => {
    return await explainOnLeader(request, context, (view, input, from) => {
      const task = findTaskOrSlot(view, pathId(request));
      const service = view.service(task.serviceId);
      return showTaskExplanation(view, explainTask(input, service, task), from);
    });
  });
}

/** Shows all autoscaled services, or with `?service=` one of them with the history of its load. */
function serveAutoscaling(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/autoscaling", async (request) => {
    const reference = queryText(request, "service");
    return await explainOnLeader(request, context, (view) => {
      const { loadOf } = context.host.manager();
      if (reference === undefined)
        return view
          .services()
          .map((service) => showAutoscaling(service, loadOf(service.id)))
          .filter((status) => status !== undefined);
      const service = findService(view, reference);
      const observed = loadOf(service.id);
      const status = showAutoscaling(service, observed);
      return status === undefined ? [] : [{ ...status, Points: [...(observed?.points ?? [])] }];
    });
  });
}

async function plan(
  request: FastifyRequest,
  { changeOf, ...asked }: Omit<ServiceRequest, "credentialChanges">,
  context: ApiContext,
): Promise<ServicePlan> {
  return await readCommitted(context, (committed, manager) => {
    const input = dryRunInput(context, manager);
    const simulation = new SimulatedState(input.copyState(), input.time);
    const planned = dryRunChange(input, (view) => changeOf(view, input.time.atMs), simulation);
    const before = committed.serviceByName(planned.Name);
    // The dry run has replaced the tasks that the real change would find.
    if (before !== undefined) checkService(committed, before, clientOf(request));
    const after = findService(simulation.view, planned.Name);
    checkServiceChange(simulation.view, after, before, clientOf(request));
    const names = [planned.Name];
    const ofNames = nameWarnings(simulation.view, names, contestedLookups(committed, names));
    return {
      ...planned,
      Warnings: [...planned.Warnings, ...scaleWarnings(after, before, asked), ...ofNames],
    };
  });
}

type Explain<T> = (
  view: StoreView,
  input: ExplainContext,
  from: { readonly FromLeader: boolean },
) => T;

/**
 * Only the leader has the in-memory state that timing depends on, such as how long a node has been
 * down, so a follower forwards the request if there is a leader.
 */
async function explainOnLeader<T>(
  request: FastifyRequest,
  context: ApiContext,
  explain: Explain<T>,
): Promise<T | RawResponse> {
  const isLeader = context.host.manager().raftStatus().role === "leader";
  if (!isLeader && !isForwarded(request)) {
    const answer = await forward(request, context).catch((error: unknown) => {
      context.logger.debug({ error }, "the leader cannot be asked");
      return undefined;
    });
    if (answer !== undefined) {
      return new RawResponse(answer);
    }
  }
  return await readCommitted(context, (view, manager) =>
    explain(view, dryRunInput(context, manager), { FromLeader: isLeader }),
  );
}
