/** The routes by which a client plans a deployment and hands it to the leader. */
import {
  DeploymentStart,
  FileUpload,
  WantedRelease,
} from "../../../../shared/docker-api/deployment.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { clientOf } from "../../../api/access/api-client.js";
import { userOf, writerFor } from "../../../api/access/client-writer.js";
import { perServer } from "../../../api/api-context.js";
import { SECRET } from "../../../api/lookup/core/file-kind.js";
import { checkFreeInEngine } from "../../../api/networks/check-name-free.js";
import { disconnection, pathId, readJson } from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import { checkSize } from "../../../api/secrets/core/file-changes.js";
import { readBody, readData } from "../../../api/secrets/file-routes.js";
import { countWanted, planDeployment } from "../deployments/plan/deployment-plan.js";
import { kindOf } from "../deployments/rollback/core/restore-changes.js";
import { putUpload } from "../releases/deployment-parts.js";
import { type Deployer, isStarted, leaseOf } from "../releases/deployments.js";
import { startDeployment } from "../releases/start-deployment.js";
import { dryRunner } from "./request-dry-runner.js";

const dryRunnerOf = perServer(dryRunner);

export const deploymentRoutes: readonly Route[] = [
  route("POST /skep/v1/stacks/:id/deployments/plan", {
    summary: "The dry run of a wanted release",
    isInternal: true,
    role: "operator",
    body: WantedRelease,
    handle: async (request, context, reply) => {
      const wanted = readJson(request);
      const caller = {
        stack: pathId(request),
        wanted,
        client: clientOf(request),
        features: context.features,
        random: context.random,
      };
      const runDry = dryRunnerOf(context);
      const plan = await runDry(
        (input) => planDeployment({ ...input, ...caller }),
        countWanted(wanted),
        disconnection(reply),
      );
      for (const { Name = "" } of wanted.Networks ?? []) await checkFreeInEngine(context, Name);
      return plan;
    },
  }),

  route("POST /skep/v1/stacks/:id/deployments/:deployment/files", {
    summary: "Upload a secret or a config of a [deployment](../design/deployments.md)",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: FileUpload,
    handle: async (request, context) => {
      const upload = readBody(request, SECRET);
      checkSize(kindOf(upload), readData(upload.Data));
      await writerFor(request, context).update((tx) => {
        const lease = leaseOf(tx.view, deployerOf(request));
        if (isStarted(tx.view, lease))
          throw new FailedPreconditionError("this deployment has already started");
        putUpload(tx, lease.key, upload);
      });
    },
  }),

  route("POST /skep/v1/stacks/:id/deployments/:deployment/start", {
    summary: "Hand a [deployment](../design/deployments.md) to the leader",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: DeploymentStart,
    handle: async (request, context) => {
      const start = readJson(request);
      if ((start.Wanted === undefined) === (start.Rollback === undefined))
        throw new InvalidArgumentError("a deployment needs either Wanted or Rollback");
      return await writerFor(request, context).update((tx) =>
        startDeployment(tx, deployerOf(request), start),
      );
    },
  }),
];

export function deployerOf(
  request: RequestWithId & { readonly params: { readonly deployment: string } },
): Deployer {
  return { stack: pathId(request), id: request.params.deployment, by: userOf(request) };
}
