/** `POST /skep/v1/routes/retry` ends the wait of failed certificates. An extension to Docker's API. */
import type { FastifyInstance } from "fastify";

import { RouteRetryRequest } from "../../../shared/docker-api/routes.js";
import { ROUTER_SECRET_PREFIX } from "../../../shared/model/router.js";
import { dueHosts, type Retried, retryCertificate } from "../../routes/certificates/retry-now.js";
import { updateInBatches } from "../../store/batches.js";
import { writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import { readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

const NEVER = new AbortController().signal;

export function serveCertificateRetry(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/routes/retry", async (request) => {
    const { Name } = readJson(request, RouteRetryRequest);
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
  });
}
