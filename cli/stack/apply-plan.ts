/** Makes the changes that the plan of a deployment has checked. */
import type { StackPlan } from "../../shared/docker-api/stack-plan.js";
import { ROUTE_LABEL } from "../../shared/model/route.js";
import { withKeptRoutes } from "../../shared/model/route-moves.js";
import { serviceName } from "../../shared/model/service.js";
import type { CommandContext } from "../context.js";
import { PartialFailureError } from "../errors.js";
import { inspectService, updateRequest } from "../operations/apply-update.js";
import { idsIn } from "../operations/resolve-references.js";
import { commitIn, withCommit } from "./builds/commits.js";
import { hasSwitch } from "./core/route-moves.js";
import { type DeployFlags, timeoutMsOf } from "./deploy-flags.js";
import { createNetworks, deployFiles } from "./deploy-objects.js";
import { awaitFormerWriters } from "./former-writers.js";
import { adoptSecrets } from "./generated-secrets.js";
import type { StackChanges } from "./plan-stack.js";
import { removeObjects } from "./remove-objects.js";
import { resolveServices } from "./resolve-services.js";
import { type DeployedService, rollOut } from "./roll-out.js";
import { rollOutWithSwitch, setServing } from "./route-moves/switch-routes.js";
import { createsRevision } from "./service-changes.js";
import type { ServiceDeployer } from "./service-deployer.js";
import type { ServiceRequest, StackSpec } from "./specs/stack-spec.js";

export interface PlannedDeployment {
  readonly changes: StackChanges;
  readonly plan: StackPlan;
  readonly deployer: ServiceDeployer;
  /** The volumes and folders that a service begins to write to. */
  readonly gained: readonly string[];
}

interface Source {
  /** As the files have it. */
  readonly stack: StackSpec;
  readonly commit: string | undefined;
  readonly flags: DeployFlags;
  /** That of the lease. Without one, no route moves. */
  readonly id: string | undefined;
}

export async function applyPlan(
  context: CommandContext,
  { changes, deployer, gained, plan }: PlannedDeployment,
  { commit, flags, id = "", stack: read }: Source,
): Promise<void> {
  const { moves, networks, stack } = changes;
  const deployment = { stack: stack.name, id, moves, timeoutMs: timeoutMsOf(flags) };
  await setServing(context, deployment, "From");
  if (!hasSwitch(changes)) await prune(context, changes);
  await awaitFormerWriters(context, gained);
  await createNetworks(context, networks);
  await adoptSecrets(context.client, stack);
  await deployFiles(context, stack, "secret", plan.Secrets);
  await deployFiles(context, stack, "config", plan.Configs);
  const services = await resolveServices(idsIn(context.client), stack.services);
  const deploy = (
    { spec }: ServiceRequest,
    kept: readonly string[] = [],
  ): Promise<DeployedService> => {
    const step = plan.Services.find(({ Plan }) => Plan.Name === spec.Name);
    const given = commitIn(read.services.find((one) => one.spec.Name === spec.Name)?.spec);
    const next =
      step !== undefined && createsRevision(step) ? withCommit(spec, given ?? commit) : spec;
    return deployer.deploy(
      withKeptRoutes(next, deployer.existing(spec)?.Spec, kept),
      step ?? { Do: "update", Forced: false },
    );
  };
  const progress = flags.quiet === true ? "quiet" : "shown";
  const rollout = { ...deployment, services, progress, deploy } as const;
  if (hasSwitch(changes)) {
    await rollOutWithSwitch(context, { ...rollout, finish: (one) => setRoutes(context, one) });
    await prune(context, changes);
    return;
  }
  if (flags.detach === true) for (const service of services) await deploy(service);
  else await rollOut(context, rollout);
  // The update of a former service may still be rolled back, which gives it the route again.
  await setServing(context, deployment, "To");
}

async function prune(context: CommandContext, { unused }: StackChanges): Promise<void> {
  const removed = unused.map(({ ID: id, Spec: spec }) => ({ id, name: spec.Name ?? id }));
  const failures = await removeObjects(context, "service", removed);
  if (failures.length > 0) throw new PartialFailureError(failures);
}

async function setRoutes({ client }: CommandContext, { spec }: ServiceRequest): Promise<void> {
  const before = await inspectService(client, serviceName(spec));
  const { [ROUTE_LABEL]: _kept, ...Labels } = before.Spec.Labels ?? {};
  const routes = spec.Labels?.[ROUTE_LABEL];
  if (routes !== undefined) Labels[ROUTE_LABEL] = routes;
  await client.request(
    "POST /services/:id/update",
    updateRequest({ before, spec: { ...before.Spec, Labels }, registryAuth: undefined }),
  );
}
