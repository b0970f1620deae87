/** Describes the stack of a project as the managers need it for a deployment. */
import { createHash } from "node:crypto";
import { dirname, relative } from "node:path";

import type { WantedRelease, WantedService } from "../../shared/docker-api/deployment.js";
import type { NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { ReleaseDependency, ReleaseSource } from "../../shared/docker-api/release.js";
import type { SecretSpec } from "../../shared/docker-api/secret.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { PlannedFile } from "../../shared/docker-api/stack-plan.js";
import { withDefaultOrder } from "../../shared/model/default-order.js";
import { withDefaultParallelism } from "../../shared/model/default-parallelism.js";
import { withStayingDirectories } from "../../shared/model/volumes/host-directories.js";
import type { Dependency } from "../../shared/rollout/core/dependency.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { unless } from "../optional-answer.js";
import type { BuiltImages } from "./builds/ship-builds.js";
import { withComposeLabels } from "./compose/compose-labels.js";
import { withLiteralBraces } from "./compose/literal-braces.js";
import type { DeployFlags } from "./deploy-flags.js";
import type { ProjectWithVolumes } from "./directories/with-directories.js";
import { ImageResolver } from "./image-resolver.js";
import type { Project } from "./project.js";
import { NAMES_AS_IDS, resolveServices } from "./resolve-services.js";
import type { StackNetworks } from "./specs/networks.js";
import { scopedName } from "./specs/stack-names.js";
import type { StackSpec } from "./specs/stack-spec.js";
import { clusterNetworks } from "./stack-objects.js";

export interface ReadStack extends ProjectWithVolumes {
  readonly stack: StackSpec;
  readonly images: BuiltImages;
  readonly flags: DeployFlags;
}

/** @param existing the services that the stack has now */
export async function wantedRelease(
  context: CommandContext,
  { directories, flags, images, project, stack }: ReadStack,
  existing: readonly Service[],
): Promise<WantedRelease> {
  const networks = await missingNetworks(context.client, stack.name, stack.networks);
  const resolver = new ImageResolver(context, {
    existing,
    localImages: project.localImages ?? [],
    unbuilt: [...images.values()].filter((image) => !image.includes("@")),
    resolveImage: flags["resolve-image"] ?? "always",
    registryAuth: flags["with-registry-auth"] === true ? "sent" : "omitted",
  });
  const services: WantedService[] = [];
  const requests = await resolveServices(NAMES_AS_IDS, stack.services);
  for (const { dependencies, isLongRunning, name, spec: read } of requests) {
    const escaped =
      project.readAs === "compose"
        ? withComposeLabels(withLiteralBraces(read, existing), project, existing)
        : read;
    const spec = withBuiltImage(withComposeDefaults(project, name, escaped), images);
    const auth = resolver.registryAuth(spec);
    services.push({
      Spec: await resolver.withDigest(spec),
      DependsOn: dependencies.map((dependency) => ({
        ...releasedDependency(stack, dependency),
        IsRequired: dependency.isRequired,
      })),
      IsLongRunning: isLongRunning === true,
      ...(mayRunOnce(project, name) && { MayRunOnce: true }),
      ...(auth !== undefined && { RegistryAuth: auth }),
    });
  }
  const Imports = directories
    .filter(({ isImported }) => isImported)
    .map(({ name, path, source }) => ({ Path: source, Directory: path, Volume: name }));
  return {
    Services: services,
    Networks: networks,
    Secrets: stack.secrets.map(withoutData),
    Configs: stack.configs.map(withoutData),
    GeneratedSecrets: stack.generatedSecrets.map(({ Name = "" }) => Name),
    ...(Imports.length > 0 && { Imports }),
    Prune: flags.prune === true,
    Detach: flags.detach === true,
  };
}

export function releaseSource(
  { project, stack }: ReadStack,
  commit: string | undefined,
): ReleaseSource {
  const folder = dirname(project.files[0] ?? "");
  return {
    Dialect: project.readAs,
    Files: project.files.map((file) => (file === "-" ? file : relative(folder, file))),
    Profiles: [...project.profiles].sort(),
    Services: stack.services.map(
      ({ dependencies, spec: { Mode, Name = "", UpdateConfig: update } }) => ({
        Name,
        DependsOn: dependencies.map((dependency) => releasedDependency(stack, dependency)),
        ...(Mode?.Replicated?.Replicas !== undefined && { Replicas: Mode.Replicated.Replicas }),
        ...(update?.FailureAction === "pause" && { Pauses: true }),
      }),
    ),
    ...(commit !== undefined && { Commit: commit }),
  };
}

/**
 * The networks that a deployment must create.
 * @throws UsageError if an external network does not exist, or only on this host
 */
export async function missingNetworks(
  client: Client,
  stack: string,
  { created, external }: StackNetworks,
): Promise<NetworkCreateRequest[]> {
  for (const name of external) {
    const network = await unless("missing", client.request("GET /networks/:id", { id: name }));
    if (network?.Scope === "swarm") continue;
    throw new UsageError(
      network === undefined
        ? `network "${name}" is declared as external, but could not be found. You need to create a swarm-scoped network before the stack is deployed`
        : `network "${name}" is declared as external, but it is not in the right scope: "${network.Scope ?? ""}" instead of "swarm"`,
    );
  }
  const existing = await client.request("GET /networks", clusterNetworks(stack));
  return created.filter((network) => !existing.some(({ Name: name }) => name === network.Name));
}

export function withoutData({ Data: data = "", ...spec }: SecretSpec): PlannedFile {
  const bytes = Buffer.from(data, "base64");
  return {
    Spec: spec,
    Sha256: createHash("sha256").update(bytes).digest("hex"),
    Bytes: bytes.length,
  };
}

function releasedDependency(
  stack: StackSpec,
  { condition, name, restarts }: Dependency,
): ReleaseDependency {
  return { Name: scopedName(stack.name, name), Condition: condition, Restarts: restarts };
}

/** A service whose health another one awaits is a server. The managers know the other signs of one. */
function mayRunOnce({ model, readAs }: Project, key: string): boolean {
  const { deploy, restart } = model.services?.get(key) ?? {};
  const isAwaited = [...(model.services?.values() ?? [])].some(
    (other) => other.depends_on?.get(key)?.condition === "service_healthy",
  );
  return readAs === "compose" && !restart && deploy?.restart_policy === undefined && !isAwaited;
}

function withComposeDefaults(project: Project, key: string, spec: ServiceSpec): ServiceSpec {
  if (project.routedOrder === undefined) return spec;
  const ordered = withDefaultOrder(withStayingDirectories(spec));
  const deploy = project.model.services?.get(key)?.deploy;
  // Tasks that must not start together in an update must not do so in a rollback either.
  const { delay, parallelism } = deploy?.update_config ?? {};
  if (parallelism !== undefined || delay !== undefined) return ordered;
  const isRollbackStated = deploy?.rollback_config?.parallelism !== undefined;
  return withDefaultParallelism(ordered, isRollbackStated ? ["update"] : ["update", "rollback"]);
}

function withBuiltImage(spec: ServiceSpec, images: BuiltImages): ServiceSpec {
  const { TaskTemplate: task = {} } = spec;
  const image = images.get(task.ContainerSpec?.Image ?? "");
  if (image === undefined) return spec;
  return {
    ...spec,
    TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Image: image } },
  };
}
