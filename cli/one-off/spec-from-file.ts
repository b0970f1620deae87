/** Reads one service from the Compose files, and gives the cluster its image, networks, secrets and configs. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { FileStep } from "../../shared/docker-api/stack-plan.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { idsIn } from "../operations/resolve-references.js";
import { switchEncryption } from "../operations/switch-encryption.js";
import { planBuilds } from "../stacks/builds/plan-builds.js";
import { shipBuilds } from "../stacks/builds/ship-builds.js";
import { withLiteralBraces } from "../stacks/compose/literal-braces.js";
import { findNamed } from "../stacks/deployed-services.js";
import { seedVolumes } from "../stacks/directories/seed-volumes.js";
import { withDirectories } from "../stacks/directories/with-directories.js";
import { encryptionOf } from "../stacks/encryption.js";
import { withGeneratedSecrets } from "../stacks/generated-secrets.js";
import { ImageResolver } from "../stacks/image-resolver.js";
import type { Project } from "../stacks/project.js";
import { readForCluster } from "../stacks/read-for-cluster.js";
import { resolveServices } from "../stacks/resolve-services.js";
import { type StackService, type StackSpec, stackSpec } from "../stacks/specs/stack-spec.js";
import { missingNetworks, withoutData } from "../stacks/wanted-release.js";
import { createNetworks, deployFiles } from "./create-objects.js";
import type { RunFlags } from "./run-flags.js";

interface Wanted {
  readonly stack: string;
  readonly service: string;
  /** The deployed services of the stack, none of which is changed. */
  readonly existing: readonly Service[];
  readonly flags: RunFlags;
}

/** @throws UsageError, ComposeFileError */
export async function specFromFile(context: CommandContext, wanted: Wanted): Promise<ServiceSpec> {
  const { existing, flags, service: name, stack } = wanted;
  const mounted = await withDirectories(context, await read(context, wanted));
  const { builds, project } = planBuilds(mounted.project, [name]);
  const { localImages = [], variables } = project;
  const whole = stackSpec(stack, project, {
    variables,
    readFile: (path) => context.readFile(path),
  });
  const service = whole.services.find((candidate) => candidate.name === name);
  if (service === undefined) throw new UsageError(`the Compose file has no service ${name}`);
  if (flags["no-deps"] !== true) checkDependencies(service, wanted);
  const options = {
    node: flags["build-on"],
    isQuiet: flags.quiet === true,
    showsLog: flags["build-log"] === true,
  };
  const images = builds.length === 0 ? undefined : await shipBuilds(context, builds, options);
  const resolver = new ImageResolver(context, {
    existing,
    localImages,
    unbuilt: [],
    resolveImage: "always",
    registryAuth: flags["with-registry-auth"] === true ? "sent" : "omitted",
  });
  const objects = objectsOf(await withGeneratedSecrets(context.client, whole), service);
  await provideObjects(context, objects);
  const [resolved = service] = await resolveServices(idsIn(context.client), [service]);
  const spec = withLiteralBraces(resolved.spec, existing);
  // The task would otherwise create empty volumes, which no later deployment seeds.
  const others = whole.services.filter((other) => other !== service);
  await seedVolumes({ ...context, stdout: context.stderr }, mounted, [{ spec }], others);
  const { Image = "", ...container } = spec.TaskTemplate?.ContainerSpec ?? {};
  const containerSpec = { ...container, Image: images?.get(Image) ?? Image };
  return await resolver.withDigest({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: containerSpec },
  });
}

async function read(context: CommandContext, { flags, service, stack }: Wanted): Promise<Project> {
  try {
    return await readForCluster(context, flags, { service, stackName: stack });
  } catch (cause) {
    if (!(cause instanceof UsageError) || flags.build === true) throw cause;
    throw new UsageError(`stack ${stack} has no service ${service}, and ${cause.message}`, {
      cause,
    });
  }
}

/**
 * Checks that the service's dependencies are deployed. Compose would start them, but here that is a
 * deployment, which the user must ask for.
 */
function checkDependencies(
  { dependencies }: StackService,
  { existing, service, stack }: Wanted,
): void {
  const missing = dependencies
    .filter(({ isRequired, name }) => isRequired && findNamed(stack, existing, name) === undefined)
    .map(({ name }) => name);
  if (missing.length === 0) return;
  throw new UsageError(
    `${service} depends on ${missing.join(", ")}, which stack ${stack} does not have: run \`skep deploy\` first, or add --no-deps`,
  );
}

function objectsOf(stack: StackSpec, { configs, secrets, spec }: StackService): StackSpec {
  const targets = new Set(spec.TaskTemplate?.Networks?.map(({ Target }) => Target));
  return {
    ...stack,
    networks: {
      created: stack.networks.created.filter(({ Name }) => targets.has(Name)),
      external: stack.networks.external.filter((name) => targets.has(name)),
    },
    secrets: stack.secrets.filter(({ Name }) => secrets.some(({ name }) => name === Name)),
    configs: stack.configs.filter(({ Name }) => configs.some(({ name }) => name === Name)),
    services: [],
  };
}

async function provideObjects(context: CommandContext, stack: StackSpec): Promise<void> {
  const { client, stderr } = context;
  const missing = await missingNetworks(client, stack.name, stack.networks);
  // A later deployment keeps these networks as they are.
  const { ingress, networks, warnings } = await encryptionOf(
    client,
    stack.networks.created,
    missing,
  );
  const plan = await client.request("POST /skep/v1/stacks/plan", {
    body: {
      Networks: [...networks],
      Secrets: stack.secrets.map(withoutData),
      Configs: stack.configs.map(withoutData),
    },
  });
  // A rotation would restart the services that use the file.
  const isOwn = ({ Others }: FileStep): boolean => Others.length === 0;
  for (const { Name, Others } of [...plan.Secrets, ...plan.Configs].filter((step) => !isOwn(step)))
    printLine(
      stderr,
      `${Name} has changed, but the task gets the version that is deployed for ${Others.join(", ")}`,
    );
  for (const warning of warnings) printLine(stderr, warning);
  if (ingress !== undefined) {
    printLine(context.stdout, `Encrypting network ${ingress}`);
    await switchEncryption(context, ingress, "on");
  }
  await createNetworks(context, networks);
  await deployFiles(context, stack, "secret", plan.Secrets.filter(isOwn));
  await deployFiles(context, stack, "config", plan.Configs.filter(isOwn));
}
