/** `POST /skep/v1/stacks/plan`: the dry run of a stack's changes. An extension to Docker's API. */
import type { FastifyInstance } from "fastify";

import type { Steps } from "../../../shared/core/steps.js";
import { type StackPlan, StackPlanRequest } from "../../../shared/docker-api/stack-plan.js";
import { planStackChanges } from "../../deployments/plan/stack-plan.js";
import type { ExplainContext } from "../../orchestration/explain/core/explain-service.js";
import { clientOf } from "../access/api-client.js";
import type { ApiContext } from "../api-context.js";
import { disconnection, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { dryRunner } from "./request-dry-runner.js";

export function serveStackPlan(app: FastifyInstance, context: ApiContext): void {
  const runDry = dryRunner(context);
  serve(app, "POST /skep/v1/stacks/plan", async (request, reply) => {
    const sent = readJson(request, StackPlanRequest);
    const plan = (input: ExplainContext): Steps<StackPlan> =>
      planStackChanges({ ...input, random: context.random, client: clientOf(request) }, sent);
    const objectCount = Object.values(sent).flat().length;
    return await runDry(plan, objectCount, disconnection(reply));
  });
}
