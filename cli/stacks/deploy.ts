/** Reads the stack of a project, builds its images, posts the wanted release, and follows its deployment. */
import { changedFiles, type UndoPolicy } from "../../shared/docker-api/deployment.js";
import { STORE_HOST } from "../../shared/model/stored-image.js";
import { moveWarnings } from "../../shared/plan-text/route-moves.js";
import { type CommandContext, printLine } from "../context.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { UsageError } from "../errors.js";
import { secretValuesOf } from "../flags/show-values.js";
import { switchEncryption } from "../operations/switch-encryption.js";
import { commitOf } from "./builds/commits.js";
import { planBuilds, type PlannedBuild } from "./builds/plan-builds.js";
import type { BuiltImages } from "./builds/ship-builds.js";
import { type DeployFlags, timeoutMsOf } from "./deploy-flags.js";
import { warnOfKeptSettings } from "./directories/check-settings.js";
import { type PlannedService, seedVolumes } from "./directories/seed-volumes.js";
import { withDirectories } from "./directories/with-directories.js";
import { orphanWarning } from "./orphans.js";
import { type PlannedDeployment, planStack, stackPlanPage } from "./plan-stack.js";
import type { Project } from "./project.js";
import type { Attempt } from "./releases/attempts.js";
import { followDeployment } from "./releases/follow-deployment.js";
import { Lease } from "./releases/lease.js";
import type { DeployReport } from "./releases/reports.js";
import { stackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";
import { type ReadStack, releaseSource } from "./wanted-release.js";

type BuildFlags = DeployFlags & {
  readonly "build-on"?: string | undefined;
  readonly "build-log"?: boolean;
};

export interface BuiltStack extends ReadStack {
  readonly commit: string | undefined;
  readonly clusterId: string | undefined;
}

/**
 * Checks the project, and builds and pushes its images. The deployed stack stays as it is.
 * @param converted a directory of a host that becomes a volume. Such a deployment builds nothing.
 */
export async function buildStack(
  context: CommandContext,
  loaded: Project,
  flags: BuildFlags,
  converted?: string,
): Promise<BuiltStack> {
  for (const flag of ["rollback", "watch"] as const)
    if (flags[flag] === true && flags.detach === true)
      throw new UsageError(
        `--${flag} must wait for the outcome, so it cannot be used with --detach`,
      );
  const { directories, project: mounted } = await withDirectories(context, loaded, converted);
  const { builds, project } = planBuilds(mounted);
  const name = project.name.trim();
  if (name === "") throw new UsageError("name the stack, or set `name` in the Compose file");
  const stack = stackSpec(name, project, {
    variables: project.variables,
    readFile: (path) => context.readFile(path),
  });
  const clusterId = await checkManager(context);
  const [images, commit] = await Promise.all([
    converted === undefined
      ? provideImages(context, builds, flags)
      : deployedImages(context, name, builds),
    commitOf(context, project.workTree),
  ]);
  return { stack, project, directories, flags, images, commit, clusterId };
}

export async function deploy(
  context: CommandContext,
  built: BuiltStack,
  report: DeployReport,
  attempt: Attempt | undefined,
): Promise<void> {
  const { clusterId, commit, flags, project, stack } = built;
  const plan = async (): Promise<PlannedDeployment> => {
    const planned = await planStack(context, built);
    const warnings = [
      ...report.warnings(planned.plan),
      ...moveWarnings(planned.plan),
      ...planned.orphans.map(orphanWarning),
    ];
    for (const warning of warnings) printLine(context.stderr, warning);
    return planned;
  };
  if (flags.plan === true) {
    context.stdout.write(
      stackPlanPage(await plan().catch(explainMissingRoute("deployments")), secretValuesOf(flags)),
    );
    return;
  }
  const lease = new Lease(context, stack.name, timeoutMsOf(flags));
  let started: PlannedDeployment | undefined;
  await lease.start({ Source: releaseSource(built, commit) }, async (release) => {
    await attempt?.update({ release: release.Number, clusterId });
    const planned = await plan();
    started = planned;
    report.planned(planned);
    await seedVolumes(context, built, plannedServices(planned));
    // Every host is on the ingress network, so its switch also shows that encryption works.
    if (planned.encryptsIngress !== undefined)
      await switchEncryption(context, planned.encryptsIngress, "on");
    for (const file of changedFiles(planned.plan)) {
      const { Data = "" } =
        planned.stack[`${file.Kind}s`].find(({ Name }) => Name === file.Name) ?? {};
      await lease.upload({ ...file, Data });
    }
    return { Wanted: planned.wanted, Undo: undoPolicy(project, flags) };
  });
  await followDeployment(context, lease, {
    specs: stack.services.map(({ spec }) => spec),
    flags,
    report,
  });
  if (started !== undefined && flags.detach !== true)
    await warnOfKeptSettings(context, built, started);
}

function plannedServices({ plan, wanted }: PlannedDeployment): PlannedService[] {
  return plan.Services.map(({ Plan }) => ({
    plan: Plan,
    spec: wanted.Services.find(({ Spec }) => Spec.Name === Plan.Name)?.Spec ?? {},
  }));
}

function undoPolicy({ readAs }: Project, { rollback }: DeployFlags): UndoPolicy {
  if (rollback !== undefined) return rollback ? "always" : "never";
  return readAs === "compose" ? "default" : "never";
}

/** A service that is not deployed keeps the name of its image, and the managers refuse it. */
async function deployedImages(
  { client }: CommandContext,
  stack: string,
  builds: readonly PlannedBuild[],
): Promise<BuiltImages> {
  const services = await client.request("GET /services", ofStack(stack));
  const images = services.map(({ Spec }) => Spec.TaskTemplate?.ContainerSpec?.Image ?? "");
  return new Map(
    builds.map(({ name }) => {
      const image = `${STORE_HOST}/${name}`;
      return [image, images.find((deployed) => deployed.startsWith(`${image}@`)) ?? name];
    }),
  );
}

async function provideImages(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  flags: BuildFlags,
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

/**
 * Fails early on a host that is not a manager, where new networks would exist only on that host.
 * @returns the id of the cluster
 */
async function checkManager({ client }: CommandContext): Promise<string | undefined> {
  const info = await client.request("GET /info");
  if (info.Swarm?.ControlAvailable === true) return info.Swarm.Cluster?.ID;
  throw new UsageError(
    'this node is not a swarm manager. Use "skep swarm init" or "skep swarm join" to connect this node to swarm and try again',
  );
}
