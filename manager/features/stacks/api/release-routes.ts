/** `/skep/v1/stacks/{name}/…`: the releases of a stack, the lease of its deployment, and rollbacks. */
import { OPERATIONS_FORMAT } from "../../../../shared/docker-api/operation.js";
import {
  DeploymentBegin,
  DeploymentEnd,
  type Release,
  RollbackRequest,
} from "../../../../shared/docker-api/release.js";
import {
  InvalidArgumentError,
  UnimplementedError,
} from "../../../../shared/errors/cluster-error.js";
import { clientOf } from "../../../api/access/api-client.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { perServer, readCommitted } from "../../../api/api-context.js";
import { disconnection, idempotent, pathId, readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import {
  checkReadableByManagers,
  isReadableByManagers,
  RECORDS_FORMAT,
} from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import { planRollback } from "../deployments/rollback/rollback-plan.js";
import { chooseTarget } from "../releases/core/history.js";
import { stackContent } from "../releases/core/stack-content.js";
import {
  beginDeployment,
  endDeployment,
  historyOf,
  removeHistory,
  renewDeployment,
} from "../releases/deployments.js";
import { checkRollbackGuard } from "../releases/rollback-guard.js";
import { showRelease } from "../releases/show-release.js";
import { deployerOf, deploymentRoutes } from "./deployment-routes.js";
import { earlierDeploymentRoutes } from "./earlier-releases.js";
import { dryRunner } from "./request-dry-runner.js";

const dryRunnerOf = perServer(dryRunner);

export const releaseRoutes: readonly Route[] = [
  route("POST /skep/v1/stacks/:id/deployments/:deployment/begin", {
    summary: "Take the lease of a [deployment](../design/deployments.md)",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: DeploymentBegin,
    handle: async (request, context) => {
      const begin = readJson(request);
      if ((begin.Source === undefined) === (begin.Rollback === undefined))
        throw new InvalidArgumentError("a deployment needs either Source or Rollback");
      return await writerFor(request, context).update((tx) => {
        if (begin.OnlyPrepares === true) checkReadableByManagers(tx.view, OPERATIONS_FORMAT);
        if (!isReadableByManagers(tx.view, RECORDS_FORMAT))
          throw new UnimplementedError("releases need a newer skepd on every manager");
        return beginDeployment(tx, deployerOf(request), begin);
      });
    },
  }),

  route("POST /skep/v1/stacks/:id/deployments/:deployment/renew", {
    summary: "Renew the lease of a [deployment](../design/deployments.md)",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      await writerFor(request, context).update((tx) => renewDeployment(tx, deployerOf(request)));
    },
  }),

  route("POST /skep/v1/stacks/:id/deployments/:deployment/end", {
    summary: "End the lease of a [deployment](../design/deployments.md)",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: DeploymentEnd,
    handle: async (request, context) => {
      const end = readJson(request);
      return await writerFor(request, context).update((tx) =>
        endDeployment(tx, deployerOf(request), end),
      );
    },
  }),

  route("GET /skep/v1/stacks/:id/releases", {
    summary: "The releases of a stack, oldest first",
    role: "viewer",
    handle: (request, context) =>
      readCommitted(context, (view) => {
        const running = findRecord(view, "deployment", pathId(request));
        const now = { view, atMs: context.clock.wallMs() };
        const stored = releasesOf(view, pathId(request)).map((release) =>
          showRelease(now, release),
        );
        return [...stored, ...(running ? [running.facts.release] : [])];
      }),
  }),

  route("DELETE /skep/v1/stacks/:id/releases", {
    summary: "Remove the releases of a stack",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      await writerFor(request, context).update(
        (tx) => removeHistory(tx, pathId(request)),
        idempotent(request, "remove-releases", (): void => undefined),
      );
      reply.code(204);
    },
  }),

  route("POST /skep/v1/stacks/:id/rollback/plan", {
    summary: "Plan the rollback of a stack",
    role: "operator",
    body: RollbackRequest,
    handle: async (request, context, reply) => {
      const stack = pathId(request);
      const {
        AllowOutdatedVolumes: allowsOutdatedVolumes = false,
        RestoreData: restoresData = false,
        To: to,
      } = readJson(request);
      const targetIn = (view: StoreView): Release =>
        chooseTarget(historyOf(view, stack), {
          stack,
          digest: stackContent(view, stack).digest,
          to,
        });
      const { Files, Services } = await readCommitted(context, (view) => {
        const target = targetIn(view);
        if (to === undefined) checkRollbackGuard({ view, atMs: context.clock.wallMs() }, target);
        return target;
      });
      const { features, random } = context;
      const caller = {
        client: clientOf(request),
        features,
        random,
        allowsOutdatedVolumes,
        restoresData,
      };
      const runDry = dryRunnerOf(context);
      return await runDry(
        (input) => planRollback({ ...input, ...caller, target: targetIn(input.copyState()) }),
        Files.length + Services.length,
        disconnection(reply),
      );
    },
  }),

  ...deploymentRoutes,
  ...earlierDeploymentRoutes,
];
