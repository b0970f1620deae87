/** Deploys the stack of a project: its networks, secrets and configs, then its services. */
import { NS_PER_MS } from "../../shared/core/time.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { idsIn } from "../operations/resolve-references.js";
import { waitForRoutes } from "../operations/routes.js";
import { printAddresses, printRoutes } from "./addresses.js";
import { commitOf, withCommit, withFormerCommit } from "./builds/commits.js";
import { planBuilds, type PlannedBuild } from "./builds/plan-builds.js";
import type { BuiltImages } from "./builds/ship-builds.js";
import { removeUnusedFiles } from "./compose/unused-files.js";
import type { Dialect } from "./core/shape.js";
import type { DeployFlags } from "./deploy-flags.js";
import { createNetworks, deployFiles, missingNetworks, unusedServices } from "./deploy-objects.js";
import { planStack, stackPlanPage, stackPlanSummary } from "./plan-stack.js";
import { readProject } from "./read-project.js";
import { removeObjects } from "./remove-objects.js";
import { resolveServices } from "./resolve-services.js";
import { type DeployedService, rollOut } from "./roll-out.js";
import { createsRevision } from "./service-changes.js";
import { ServiceDeployer } from "./service-deployer.js";
import { type ServiceRequest, type StackSpec, stackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";

/** The timeout is as long as Kubernetes waits for the progress of a deployment. */
const TIMEOUT_MS = 600_000;

interface Deployment {
  /** Undefined takes the name of the project. */
  readonly stackName: string | undefined;
  readonly flags: DeployFlags & { readonly "build-on"?: string | undefined };
  readonly dialect: Dialect;
}

export async function deploy(
  context: CommandContext,
  { stackName, flags, dialect }: Deployment,
): Promise<void> {
  const reading = { stackName, dialect, interpolation: "replace-variables" } as const;
  const { builds, project } = planBuilds(readProject(context, flags, reading));
  const name = project.name.trim();
  if (name === "") throw new UsageError("name the stack, or set `name` in the Compose file");
  const stack = stackSpec(name, project, {
    variables: project.variables,
    readFile: (path) => context.readFile(path),
  });
  await checkManager(context);
  const images = await provideImages(context, builds, flags);
  const commit = dialect === "compose" ? await commitOf(context, project.folder) : undefined;
  await deployStack(context, stack, { flags, dialect, images, commit });
  if (flags.plan === true) return;
  if (dialect === "compose") {
    await removeUnusedFiles(context, name);
    await printAddresses(context, name);
  }
  const specs = stack.services.map(({ spec }) => spec);
  const services = specs.map(({ Name }) => Name);
  // Like its addresses, the URLs of `skep deploy` are a result and not progress.
  const isQuiet = flags.quiet === true && dialect !== "compose";
  if (flags.detach !== true) await waitForRoutes(context, { specs, services, isQuiet });
  else if (dialect === "compose") printRoutes(context, specs);
}

async function provideImages(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  flags: Deployment["flags"],
): Promise<BuiltImages> {
  if (builds.length === 0) return new Map();
  const { lastBuilds, shipBuilds } = await import("./builds/ship-builds.js");
  if (flags.plan === true) return await lastBuilds(context, builds);
  const options = { node: flags["build-on"], isQuiet: flags.quiet === true };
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

interface Source extends Pick<Deployment, "dialect" | "flags"> {
  readonly images: BuiltImages;
  readonly commit: string | undefined;
}

/** Gives the services their built images, and leaves them the commits that they have. */
function withSource(
  stack: StackSpec,
  { dialect, images }: Source,
  existing: readonly Service[],
): StackSpec {
  const complete = (spec: ServiceSpec): ServiceSpec => {
    const { TaskTemplate: task = {} } = spec;
    const Image = images.get(task.ContainerSpec?.Image ?? "");
    const ContainerSpec = { ...task.ContainerSpec, ...(Image !== undefined && { Image }) };
    return withFormerCommit({ ...spec, TaskTemplate: { ...task, ContainerSpec } }, existing);
  };
  if (dialect !== "compose") return stack;
  return {
    ...stack,
    services: stack.services.map((one) => ({ ...one, spec: complete(one.spec) })),
  };
}

async function deployStack(
  context: CommandContext,
  read: StackSpec,
  source: Source,
): Promise<void> {
  const { client, stderr, stdout } = context;
  const { commit, dialect, flags, images } = source;
  const existing = await client.request("GET /services", ofStack(read.name));
  const stack = withSource(read, source, existing);
  const deployer = new ServiceDeployer(context, {
    existing,
    dialect,
    unbuilt: [...images.values()].filter((image) => !image.includes("@")),
    resolveImage: flags["resolve-image"] ?? "always",
    registryAuth: flags["with-registry-auth"] === true ? "sent" : "omitted",
  });
  const unused = flags.prune === true ? unusedServices(stack, existing) : [];
  const networks = await missingNetworks(client, stack.name, stack.networks);
  const plan = await planStack(client, { stack, unused, networks }, deployer);
  for (const warning of plan.Warnings) printLine(stderr, warning);
  if (flags.plan === true) {
    stdout.write(stackPlanPage({ stack, unused, networks }, plan));
    return;
  }
  if (dialect === "compose" && flags.quiet !== true)
    stdout.write(stackPlanSummary({ stack, unused, networks }, plan));
  const removed = unused.map(({ ID: id, Spec: spec }) => ({ id, name: spec.Name ?? id }));
  for (const failure of await removeObjects(context, "service", removed))
    printLine(stderr, failure);
  await createNetworks(context, networks);
  await deployFiles(context, stack, "secret", plan.Secrets);
  await deployFiles(context, stack, "config", plan.Configs);
  const services = await resolveServices(idsIn(client), stack.services);
  const deployService = ({ spec }: ServiceRequest): Promise<DeployedService> => {
    const step = plan.Services.find(({ Plan }) => Plan.Name === spec.Name);
    const isNew = dialect === "compose" && step !== undefined && createsRevision(step);
    return deployer.deploy(
      isNew ? withCommit(spec, commit) : spec,
      step ?? { Do: "update", Forced: false },
    );
  };
  if (flags.detach === true) {
    for (const service of services) await deployService(service);
    return;
  }
  await rollOut(context, {
    stack: stack.name,
    services,
    dialect,
    progress: flags.quiet === true ? "quiet" : "shown",
    timeoutMs: flags.timeout === undefined ? TIMEOUT_MS : flags.timeout / NS_PER_MS,
    deploy: deployService,
  });
}
