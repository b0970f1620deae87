/** `POST /skep/v1/stacks/plan`: the dry run of a stack's changes. An extension to Docker's API. */
import type { Steps } from "../../../../shared/core/steps.js";
import { type StackPlan, StackPlanRequest } from "../../../../shared/docker-api/stack-plan.js";
import { clientOf } from "../../../api/access/api-client.js";
import { perServer } from "../../../api/api-context.js";
import { disconnection, readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import type { ExplainContext } from "../../../orchestration/explain/core/explain-service.js";
import { planStackChanges } from "../deployments/plan/stack-plan.js";
import { dryRunner } from "./request-dry-runner.js";

const dryRunnerOf = perServer(dryRunner);

export const stackPlanRoutes: readonly Route[] = [
  route("POST /skep/v1/stacks/plan", {
    summary: "Plan a deployment",
    role: "operator",
    body: StackPlanRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const plan = (input: ExplainContext): Steps<StackPlan> =>
        planStackChanges(
          {
            ...input,
            features: context.features,
            random: context.random,
            client: clientOf(request),
          },
          sent,
        );
      const objectCount = Object.values(sent).flat().length;
      const runDry = dryRunnerOf(context);
      return await runDry(plan, objectCount, disconnection(reply));
    },
  }),
];
