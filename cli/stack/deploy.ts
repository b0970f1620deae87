/** Deploys the stack of a project: its networks, secrets and configs, then its services. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { gainedSources, handOverWarnings } from "../../shared/model/hand-overs.js";
import { serviceName } from "../../shared/model/service.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { secretValuesOf } from "../flags/show-values.js";
import { applyPlan, type PlannedDeployment } from "./apply-plan.js";
import { commitOf, withFormerCommit } from "./builds/commits.js";
import { planBuilds, type PlannedBuild } from "./builds/plan-builds.js";
import type { BuiltImages } from "./builds/ship-builds.js";
import { checkNodeCount } from "./check-node-count.js";
import { removeUnusedFiles } from "./compose/unused-files.js";
import { moveWarnings } from "./core/route-moves.js";
import { withDefaultOrders } from "./default-orders.js";
import type { DeployFlags } from "./deploy-flags.js";
import { missingNetworks, unusedServices } from "./deploy-objects.js";
import { checkNoneRenamed } from "./former-writers.js";
import { withGeneratedSecrets } from "./generated-secrets.js";
import { stackPlanPage } from "./plan-stack.js";
import type { Project } from "./project.js";
import { deployRelease } from "./releases/deploy-release.js";
import type { DeployReport } from "./reports.js";
import { dataObstacle, findMoves, planWithMoves } from "./route-moves/plan-moves.js";
import { ServiceDeployer } from "./service-deployer.js";
import { type StackSpec, stackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";

interface Deployment {
  readonly project: Project;
  readonly flags: DeployFlags & {
    readonly "build-on"?: string | undefined;
    readonly "build-log"?: boolean;
  };
  readonly report: DeployReport;
}

export async function deploy(
  context: CommandContext,
  { project: loaded, flags, report }: Deployment,
): Promise<void> {
  if (flags.rollback === true && flags.detach === true)
    throw new UsageError(
      "--rollback must wait for the outcome, so it cannot be used with --detach",
    );
  const { builds, project } = planBuilds(loaded);
  const name = project.name.trim();
  if (name === "") throw new UsageError("name the stack, or set `name` in the Compose file");
  const stack = stackSpec(name, project, {
    variables: project.variables,
    readFile: (path) => context.readFile(path),
  });
  await checkManager(context);
  if (flags.detach !== true) await checkNodeCount(context.client, stack);
  const [images, commit] = await Promise.all([
    provideImages(context, builds, flags),
    commitOf(context, project.workTree),
  ]);
  const source = { stack, project, flags, report, images, commit };
  if (flags.plan === true) {
    const { changes, plan } = await planDeployment(context, source);
    context.stdout.write(stackPlanPage(changes, plan, secretValuesOf(flags)));
    return;
  }
  const result = await deployRelease(context, source, async (leased, id) => {
    const planned = await planDeployment(leased, source, { canMoveRoutes: id !== undefined });
    report.planned(planned.changes, planned.plan);
    return async () => {
      await applyPlan(leased, planned, { ...source, id });
      await removeUnusedFiles(leased, name);
      const specs = stack.services.map(({ spec }) => spec);
      await report.deployed(name, specs);
    };
  });
  if (result !== undefined) report.released(result);
}

async function provideImages(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  flags: Deployment["flags"],
): Promise<BuiltImages> {
  if (builds.length === 0) return new Map();
  const { lastBuilds, shipBuilds } = await import("./builds/ship-builds.js");
  if (flags.plan === true) return await lastBuilds(context, builds);
  const options = {
    node: flags["build-on"],
    isQuiet: flags.quiet === true,
    showsLog: flags["build-log"] === true,
  };
  return await shipBuilds(context, builds, options);
}

/** Networks can be created on a host that is no manager, but then only for that host. */
async function checkManager({ client }: CommandContext): Promise<void> {
  const info = await client.request("GET /info");
  if (info.Swarm?.ControlAvailable === true) return;
  throw new UsageError(
    'this node is not a swarm manager. Use "skep swarm init" or "skep swarm join" to connect this node to swarm and try again',
  );
}

interface Source extends Deployment {
  readonly stack: StackSpec;
  readonly images: BuiltImages;
  readonly commit: string | undefined;
}

/** Gives the services their built images, and leaves them the commits that they have. */
function withSource(stack: StackSpec, { images }: Source, existing: readonly Service[]): StackSpec {
  const complete = (spec: ServiceSpec): ServiceSpec => {
    const { TaskTemplate: task = {} } = spec;
    const Image = images.get(task.ContainerSpec?.Image ?? "");
    const ContainerSpec = { ...task.ContainerSpec, ...(Image !== undefined && { Image }) };
    return withFormerCommit({ ...spec, TaskTemplate: { ...task, ContainerSpec } }, existing);
  };
  return {
    ...stack,
    services: stack.services.map((one) => ({ ...one, spec: complete(one.spec) })),
  };
}

async function planDeployment(
  context: CommandContext,
  source: Source,
  { canMoveRoutes } = { canMoveRoutes: true },
): Promise<PlannedDeployment> {
  const { client, stderr } = context;
  const { flags, images, project } = source;
  const { name, networks: named } = source.stack;
  const [existing, completed, networks] = await Promise.all([
    client.request("GET /services", ofStack(name)),
    withGeneratedSecrets(client, source.stack).then((one) =>
      withDefaultOrders(client, one, project),
    ),
    missingNetworks(client, name, named),
  ]);
  const stack = withSource(completed, source, existing);
  const deployer = new ServiceDeployer(context, {
    existing,
    localImages: project.localImages ?? [],
    unbuilt: [...images.values()].filter((image) => !image.includes("@")),
    resolveImage: flags["resolve-image"] ?? "always",
    registryAuth: flags["with-registry-auth"] === true ? "sent" : "omitted",
  });
  const unused = flags.prune === true ? unusedServices(stack, existing) : [];
  const change = {
    before: existing.map(({ Spec }) => Spec),
    after: stack.services.map(({ spec }) => spec),
  };
  if (flags.prune !== true) checkNoneRenamed(change);
  const removed = unused.map(({ Spec }) => serviceName(Spec));
  const moves = canMoveRoutes ? await findMoves(client, change, removed) : [];
  const obstacle =
    flags.detach === true ? "--detach does not wait" : dataObstacle(change, moves, removed);
  const { changes, plan } = await planWithMoves(
    client,
    { stack, unused, networks, moves, obstacle },
    deployer,
  );
  const warnings = [...handOverWarnings(change, removed), ...moveWarnings(changes)];
  for (const warning of [...source.report.warnings(plan), ...warnings]) printLine(stderr, warning);
  return { changes, plan, deployer, gained: gainedSources(change) };
}
