/** `POST /skep/v1/services/{id}/run`: an extension to Docker's API. */
import type { JobRun } from "../../../shared/docker-api/service-spec.js";
import {
  ACTIONS_PER_COMMAND,
  executeAction,
} from "../../orchestration/orchestrator/execute-action.js";
import type { StoreView } from "../../store/core/view.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import { findService } from "../lookup/core/find-object.js";
import { idempotent, pathId } from "../request-input.js";
import { type Route, route } from "../route.js";
import { planRunRequest } from "./core/run-request.js";
import { showSchedule } from "./core/show/show-schedule.js";

export const runRoutes: readonly Route[] = [
  route("POST /skep/v1/services/:id/run", {
    summary: "Start a run of a scheduled job, and return it",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const startedRun = (view: StoreView): JobRun | undefined =>
        showSchedule(findService(view, pathId(request)))?.Runs.find(({ DueAt }) => !DueAt);
      const run = await writerFor(request, context).update(
        (tx) => {
          const service = findService(tx.view, pathId(request));
          // The orchestrator does the rest of a larger plan.
          const actions = planRunRequest(tx.view, service, tx.atMs).slice(0, ACTIONS_PER_COMMAND);
          for (const feature of context.features) feature.acceptRun?.(tx, service);
          for (const action of actions)
            executeAction(tx, { serviceId: service.id, action }, context.random);
          return startedRun(tx.view);
        },
        idempotent(request, "run-service", () => undefined),
      );
      return run ?? (await readCommitted(context, startedRun));
    },
  }),
];
