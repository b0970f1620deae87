/** `/skep/v1/stacks/{name}/…`: the releases of a stack, the lease of its deployment, and rollbacks. */
import type { FastifyInstance } from "fastify";

import { OPERATIONS_FORMAT } from "../../../shared/docker-api/operation.js";
import {
  DeploymentBegin,
  DeploymentEnd,
  type Release,
  RollbackRequest,
} from "../../../shared/docker-api/release.js";
import { InvalidArgumentError, UnimplementedError } from "../../../shared/errors/cluster-error.js";
import { planRollback } from "../../deployments/rollback/rollback-plan.js";
import { findRecord } from "../../records/core/read-records.js";
import { chooseTarget } from "../../releases/core/history.js";
import { releasesOf } from "../../releases/core/read-releases.js";
import { stackContent } from "../../releases/core/stack-content.js";
import {
  beginDeployment,
  endDeployment,
  historyOf,
  removeHistory,
  renewDeployment,
} from "../../releases/deployments.js";
import { checkRollbackGuard } from "../../releases/rollback-guard.js";
import { showRelease } from "../../releases/show-release.js";
import {
  checkReadableByManagers,
  isReadableByManagers,
  RECORDS_FORMAT,
} from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { disconnection, idempotent, pathId, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { deployerOf, serveDeploymentStart } from "./deployment-routes.js";
import { serveEarlierDeployments } from "./earlier-releases.js";
import { dryRunner } from "./request-dry-runner.js";

export function serveReleases(app: FastifyInstance, context: ApiContext): void {
  serveLeases(app, context);
  serveDeploymentStart(app, context);
  serveEarlierDeployments(app, context);
  const runDry = dryRunner(context);

  serve(app, "GET /skep/v1/stacks/:id/releases", (request) =>
    readCommitted(context, (view) => {
      const running = findRecord(view, "deployment", pathId(request));
      const now = { view, atMs: context.clock.wallMs() };
      const stored = releasesOf(view, pathId(request)).map((release) => showRelease(now, release));
      return [...stored, ...(running ? [running.facts.release] : [])];
    }),
  );

  serve(app, "DELETE /skep/v1/stacks/:id/releases", async (request, reply) => {
    await writerFor(request, context).update(
      (tx) => removeHistory(tx, pathId(request)),
      idempotent(request, "remove-releases", (): void => undefined),
    );
    reply.code(204);
  });

  serve(app, "POST /skep/v1/stacks/:id/rollback/plan", async (request, reply) => {
    const stack = pathId(request);
    const { AllowOutdatedVolumes: allowsOutdatedVolumes = false, To: to } = readJson(
      request,
      RollbackRequest,
    );
    const targetIn = (view: StoreView): Release =>
      chooseTarget(historyOf(view, stack), { stack, digest: stackContent(view, stack).digest, to });
    const { Files, Services } = await readCommitted(context, (view) => {
      const target = targetIn(view);
      if (to === undefined) checkRollbackGuard({ view, atMs: context.clock.wallMs() }, target);
      return target;
    });
    const caller = { client: clientOf(request), random: context.random, allowsOutdatedVolumes };
    return await runDry(
      (input) => planRollback({ ...input, ...caller, target: targetIn(input.copyState()) }),
      Files.length + Services.length,
      disconnection(reply),
    );
  });
}

function serveLeases(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/stacks/:id/deployments/:deployment/begin", async (request) => {
    const begin = readJson(request, DeploymentBegin);
    if ((begin.Source === undefined) === (begin.Rollback === undefined))
      throw new InvalidArgumentError("a deployment needs either Source or Rollback");
    return await writerFor(request, context).update((tx) => {
      if (begin.OnlyPrepares === true) checkReadableByManagers(tx.view, OPERATIONS_FORMAT);
      if (!isReadableByManagers(tx.view, RECORDS_FORMAT))
        throw new UnimplementedError("releases need a newer skepd on every manager");
      return beginDeployment(tx, deployerOf(request), begin);
    });
  });

  serve(app, "POST /skep/v1/stacks/:id/deployments/:deployment/renew", async (request) => {
    await writerFor(request, context).update((tx) => renewDeployment(tx, deployerOf(request)));
  });

  serve(app, "POST /skep/v1/stacks/:id/deployments/:deployment/end", async (request) => {
    const end = readJson(request, DeploymentEnd);
    return await writerFor(request, context).update((tx) =>
      endDeployment(tx, deployerOf(request), end),
    );
  });
}
