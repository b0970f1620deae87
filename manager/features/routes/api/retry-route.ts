/** `POST /skep/v1/routes/retry` ends the wait of failed certificates. An extension to Docker's API. */
import { RouteRetryRequest } from "../../../../shared/docker-api/routes.js";
import { ROUTER_SECRET_PREFIX } from "../../../../shared/model/router.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { updateInBatches } from "../../../store/batches.js";
import { dueHosts, type Retried, retryCertificate } from "../certificates/retry-now.js";

const NEVER = new AbortController().signal;

export const certificateRetryRoutes: readonly Route[] = [
  route("POST /skep/v1/routes/retry", {
    summary:
      "[Order failed certificates again](../reference/certificate-details.md#after-a-failure)",
    role: "operator",
    isRepeatable: true,
    body: RouteRetryRequest,
    handle: async (request, context) => {
      const { Name } = readJson(request);
      // While a manager of an earlier release is left, records are stored as secrets.
      const writer = writerFor(request, context, ROUTER_SECRET_PREFIX);
      const hosts = await writer.update(({ atMs, view }) => dueHosts(view, Name, atMs));
      const Certificates: Retried[] = [];
      await updateInBatches(
        writer,
        hosts,
        (tx, host) => void Certificates.push(retryCertificate(tx, host)),
        {
          signal: NEVER,
        },
      );
      return { Certificates };
    },
  }),
];
