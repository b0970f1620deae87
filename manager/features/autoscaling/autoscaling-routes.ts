/** `GET /skep/v1/autoscaling`: an extension to Docker's API. */
import { explainOnLeader } from "../../api/explain/explain-on-leader.js";
import { findService } from "../../api/lookup/core/find-object.js";
import { queryText } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { measuredLoad, showAutoscaling } from "./core/show-autoscaling.js";

export const autoscalingRoutes: readonly Route[] = [
  route("GET /skep/v1/autoscaling", {
    summary:
      "The load, the bounds and the last changes of autoscaled services; with `?service=S` also its last hour",
    role: "viewer",
    handle: async (request, context) => {
      const reference = queryText(request, "service");
      return await explainOnLeader(request, context, (view) => {
        const { memory } = context.host.manager();
        if (reference === undefined)
          return view
            .services()
            .map((service) => showAutoscaling(service, measuredLoad(memory, service.id)))
            .filter((status) => status !== undefined);
        const service = findService(view, reference);
        const observed = measuredLoad(memory, service.id);
        const status = showAutoscaling(service, observed);
        return status === undefined ? [] : [{ ...status, Points: [...(observed?.points ?? [])] }];
      });
    },
  }),
];
