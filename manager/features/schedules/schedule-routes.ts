/** `POST /skep/v1/services/{id}/run`: an extension to Docker's API. */
import type { JobRun } from "../../../shared/docker-api/service-spec.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import { writerFor } from "../../api/access/client-writer.js";
import { readCommitted } from "../../api/api-context.js";
import { findService } from "../../api/lookup/core/find-object.js";
import { idempotent, pathId } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { showSchedule } from "../../api/services/core/show/show-schedule.js";
import {
  ACTIONS_PER_COMMAND,
  executeAction,
} from "../../orchestration/orchestrator/execute-action.js";
import type { StoreView } from "../../store/core/view.js";
import { factsOfRequestedRun } from "../routes/address-jobs/core/plan-address-job.js";
import { storeAddressJob } from "../routes/address-jobs/store-address-job.js";
import { planRunRequest } from "./core/run-request.js";

export const scheduleRoutes: readonly Route[] = [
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
          if (isAddressJob(service.frame))
            storeAddressJob(tx, service.id, factsOfRequestedRun(tx.view, service));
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
