/**
 * `/skep/v1/…/plan` and `…/explain`: the effects of a change before it is made, and the reasons for
 * the state of a service or a task. Extensions to Docker's API.
 */
import type { FastifyRequest } from "fastify";

import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { explainService } from "../../orchestration/explain/core/explain-service.js";
import { explainTask } from "../../orchestration/explain/core/explain-task.js";
import { SimulatedState } from "../../orchestration/explain/core/simulated-state.js";
import { dryRunInput } from "../../orchestration/explain/dry-run-input.js";
import { clientOf } from "../access/api-client.js";
import { checkServiceChange } from "../access/check-service-changes.js";
import { checkService } from "../access/check-tasks.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { findService, findTaskOrSlot } from "../lookup/core/find-object.js";
import { pathId } from "../request-input.js";
import { type Route, route } from "../route.js";
import { dryRunChange } from "../services/core/explain/dry-run-change.js";
import {
  showServiceExplanation,
  showTaskExplanation,
} from "../services/core/explain/show-explanation.js";
import { contestedLookups } from "../services/core/warnings/name-lookups.js";
import { nameWarnings } from "../services/core/warnings/name-warnings.js";
import {
  readServiceCreate,
  readServiceRollback,
  readServiceUpdate,
} from "../services/service-request.js";
import type { ServiceRequest } from "../services/write-service.js";
import { explainOnLeader } from "./explain-on-leader.js";

export const explainRoutes: readonly Route[] = [
  route("POST /skep/v1/services/plan", {
    summary: "Plan the creation of a service; body as in `POST /services/create`",
    role: "operator",
    body: ServiceSpec,
    handle: async (request, context) =>
      await plan(request, readServiceCreate(request, context), context),
  }),

  route("POST /skep/v1/services/:id/plan", {
    summary: "Plan an update: `?version=N`; body as in `POST /services/:id/update`",
    role: "operator",
    body: ServiceSpec,
    handle: async (request, context) =>
      await plan(request, readServiceUpdate(request, context), context),
  }),

  route("POST /skep/v1/services/:id/rollback/plan", {
    summary: "Plan the return to revision N: `?to=N&version=V`",
    role: "operator",
    handle: async (request, context) =>
      await plan(request, { changeOf: readServiceRollback(request, context) }, context),
  }),

  route("GET /skep/v1/services/:id/explain", {
    summary: "The state of a service, its reasons and the next steps",
    role: "viewer",
    handle: async (request, context) => {
      return await explainOnLeader(request, context, (view, input, from) => {
        const service = findService(view, pathId(request));
        const { memory } = context.host.manager();
        const state = { view, atMs: input.time.atMs, memory };
        return showServiceExplanation(
          state,
          explainService(input, service),
          from,
          context.features,
        );
      });
    },
  }),

  route("GET /skep/v1/tasks/:id/explain", {
    summary: "The state of a task, its reasons and the next steps",
    role: "viewer",
    handle: async (request, context) => {
      return await explainOnLeader(request, context, (view, input, from) => {
        const task = findTaskOrSlot(view, pathId(request));
        const service = view.service(task.serviceId);
        return showTaskExplanation(view, explainTask(input, service, task), from);
      });
    },
  }),
];

async function plan(
  request: FastifyRequest,
  { changeOf, ...asked }: Omit<ServiceRequest, "credentialChanges">,
  context: ApiContext,
): Promise<ServicePlan> {
  return await readCommitted(context, (committed, manager) => {
    const input = dryRunInput(context, manager);
    const simulation = new SimulatedState(input.copyState(), input.time, input.features);
    const { features } = context;
    const planned = dryRunChange(
      { ...input, features },
      (view) => changeOf(view, input.time.atMs),
      simulation,
    );
    const before = committed.serviceByName(planned.Name);
    // The dry run has replaced the tasks that the real change would find.
    if (before !== undefined) checkService(committed, before, clientOf(request));
    const after = findService(simulation.view, planned.Name);
    checkServiceChange(simulation.view, after, before, { client: clientOf(request), features });
    const answered = { ...asked, after, before, isPlan: true };
    const ofRequest = features.flatMap(
      (feature) => feature.requestWarnings?.(simulation.view, answered) ?? [],
    );
    const names = [planned.Name];
    const ofNames = nameWarnings(simulation.view, names, contestedLookups(committed, names));
    return { ...planned, Warnings: [...planned.Warnings, ...ofRequest, ...ofNames] };
  });
}
