/** Finds what `skep deploy` builds, and gives those services the names of their images in the cluster. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";

import { parseImageReference } from "../../../shared/model/image-reference.js";
import { STORE_HOST, storeNameOf } from "../../../shared/model/stored-image.js";
import { type BuildSettings, isRemoteContext } from "../../images/build-request.js";
import { ComposeFileError, Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeBuild } from "../schema/build.js";
import type { ComposeService } from "../schema/service.js";
import { allServices, imageName, isSameImage, serviceBuilding } from "./image-names.js";

export interface PlannedBuild {
  /** The first service that declares this build. */
  readonly service: string;
  /** The image's `repository:tag` in the cluster. */
  readonly name: string;
  /** An empty list stands for the platforms of the cluster's nodes. */
  readonly platforms: readonly string[];
  readonly request: BuildSettings;
  /** Whether the build sets `x-reuse`. */
  readonly isReusable: boolean;
  /** The build's `additional_contexts`. */
  readonly contexts: Readonly<Record<string, string>>;
  /**
   * Finds the build that a name of an image or a context in the Dockerfile refers to.
   * @throws ComposeFileError
   */
  baseNamed(name: string): PlannedBuild | undefined;
}

type Settings = Omit<PlannedBuild, "baseNamed">;
type Entry = readonly [key: string, service: ComposeService];

/**
 * @param only the services whose images are wanted; by default all
 * @returns the project without the secrets that only builds use, and the builds in the order of
 * `depends_on`
 * @throws ComposeFileError
 */
export function planBuilds(
  project: Project,
  only?: readonly string[],
): { project: Project; builds: PlannedBuild[] } {
  const { model } = project;
  const services = [...(model.services ?? [])];
  const builds = new Map<string, PlannedBuild>();
  addBuilds(project, inDependencyOrder(new Map(services)), builds);
  if (builds.size === 0) return { project, builds: [] };
  // A service may also run the image that another one builds.
  const byComposeName = new Map(
    services
      .filter(([, { image }]) => image === undefined)
      .map(([key, service]) => [
        storeNameOf(`${project.name}-${key}`),
        imageName(project, key, service),
      ]),
  );
  const named = services.map(([key, service]) => {
    const given = imageName(project, key, service);
    const name = builds.has(given) ? given : (byComposeName.get(given) ?? given);
    return [
      key,
      builds.has(name) ? { ...service, image: `${STORE_HOST}/${name}` } : service,
    ] as const;
  });
  const forTasks = services.flatMap(([, { secrets = [] }]) => secrets.map(({ source }) => source));
  const forBuilds = allServices(project).flatMap(([, { build }]) =>
    secretsOf(build ?? {}).map(({ source }) => source),
  );
  const secrets = [...(model.secrets ?? [])].filter(
    ([key]) => forTasks.includes(key) || !forBuilds.includes(key),
  );
  const wanted = named.filter(([key]) => only?.includes(key) ?? true).map(([, { image }]) => image);
  return {
    project: {
      ...project,
      model: { ...model, services: new Map(named), secrets: new Map(secrets) },
    },
    builds: [...builds.values()].filter(({ name }) => wanted.includes(`${STORE_HOST}/${name}`)),
  };
}

/** Skips cycles and unknown services, because `inStartOrder` reports them later. */
function inDependencyOrder(services: ReadonlyMap<string, ComposeService>): Entry[] {
  const seen = new Set<string>();
  const visit = (key: string): Entry[] => {
    const service = services.get(key);
    if (service === undefined || seen.has(key)) return [];
    seen.add(key);
    const dependencies = [...(service.depends_on?.keys() ?? [])];
    return [...dependencies.flatMap(visit), [key, service]];
  };
  return [...services.keys()].flatMap(visit);
}

/** A service of an inactive profile is added once a build needs it. @throws ComposeFileError */
function addBuilds(
  project: Project,
  services: readonly Entry[],
  builds: Map<string, PlannedBuild>,
): void {
  const problems = new Problems();
  const baseOf = ({ contexts, name: own }: Settings, name: string): PlannedBuild | undefined => {
    const place = Object.entries(contexts).find(([contextName]) =>
      isSameImage(contextName, name),
    )?.[1];
    const found = serviceBuilding(project, place ?? `docker-image://${name}`);
    if (found === undefined) return undefined;
    const image = imageName(project, ...found);
    if (!builds.has(image)) addBuilds(project, [found], builds);
    // A build may extend a registry's image under the same name.
    return image === own && place === undefined ? undefined : builds.get(image);
  };
  const textOf = ({ contexts, request }: Settings): string => JSON.stringify([request, contexts]);
  for (const [key, service] of services.filter(([, { build }]) => build !== undefined)) {
    try {
      const planned = planBuild(project, key, service);
      const other = builds.get(planned.name);
      if (other === undefined)
        builds.set(planned.name, { ...planned, baseNamed: (name) => baseOf(planned, name) });
      else if (textOf(other) !== textOf(planned))
        throw new ComposeFileError(`${other.service} builds another image with the same name`);
    } catch (error) {
      if (!(error instanceof ComposeFileError)) throw error;
      const path = ["services", key, "build"];
      problems.error(positionOf(project.root, path), `${path.join(".")}: ${error.message}`);
    }
  }
  problems.throwErrors();
}

function planBuild(project: Project, key: string, service: ComposeService): Settings {
  const { build = {}, image, platform } = service;
  const { context = project.folder, dockerfile = "Dockerfile", dockerfile_inline: inline } = build;
  const parsed = image === undefined ? undefined : parseImageReference(image);
  if (parsed?.ok === false)
    throw new ComposeFileError(`the image "${image ?? ""}": ${parsed.reason}`);
  const needed = isRemoteContext(context)
    ? []
    : [context, resolve(context, inline ? "" : dockerfile)];
  const missing = needed.find((path) => !existsSync(path));
  if (missing !== undefined) throw new ComposeFileError(`${missing} does not exist`);
  const args = new Map<string, string>();
  for (const [name, given] of build.args ?? []) {
    const value = given ?? project.variables.get(name);
    if (value !== undefined) args.set(name, value);
  }
  return {
    service: key,
    name: imageName(project, key, service),
    platforms: typeof platform === "string" ? [platform] : (build.platforms ?? []),
    isReusable: build["x-reuse"] === true,
    contexts: Object.fromEntries(build.additional_contexts ?? []),
    request: {
      context,
      dockerfile,
      inline,
      target: build.target,
      network: build.network,
      tags: [...(image === undefined ? [] : [image]), ...(build.tags ?? [])],
      args: Object.fromEntries(args),
      labels: Object.fromEntries(build.labels ?? []),
      extraHosts: build.extra_hosts ?? [],
      shmSize: build.shm_size,
      cacheFrom: build.cache_from ?? [],
      noCache: build.no_cache === true,
      pull: build.pull === true,
      ...buildKitOptions(project, build),
    },
  };
}

function secretsOf({ secrets = [] }: ComposeBuild): { source: string; target: string }[] {
  return secrets.map((secret) => {
    const { source = "", target = source } =
      typeof secret === "string" ? { source: secret } : secret;
    return { source, target };
  });
}

function buildKitOptions(
  project: Project,
  build: ComposeBuild,
): Pick<BuildSettings, "buildKitFlags" | "secretVariables"> {
  const { folder, model, variables } = project;
  const secretVariables: Record<string, string> = {};
  const secrets = secretsOf(build).map(({ source, target }, index) => {
    const { content, environment = "", file } = model.secrets?.get(source) ?? {};
    if (file !== undefined) return `--secret=id=${target},"src=${file.replaceAll('"', '""')}"`;
    const value = content ?? variables.get(environment);
    if (value === undefined)
      throw new ComposeFileError(`the secret ${source} needs a file, or a variable that is set`);
    secretVariables[`SKEP_BUILD_SECRET_${index}`] = value;
    return `--secret=id=${target},env=SKEP_BUILD_SECRET_${index}`;
  });
  const contexts = [...(build.additional_contexts ?? [])]
    .filter(([, place]) => serviceBuilding(project, place) === undefined)
    .map(([name, place]) => {
      if (place.startsWith("service:"))
        throw new ComposeFileError(
          `the additional context ${place} names no service that has a build`,
        );
      return `--build-context=${name}=${place}`;
    });
  const flags = {
    secrets,
    additional_contexts: contexts,
    ssh: [...(build.ssh ?? [])].map(
      ([id, path]) => `--ssh=${path ? `${id}=${resolve(folder, path)}` : id}`,
    ),
    cache_to: (build.cache_to ?? []).map((place) => `--cache-to=${place}`),
    entitlements: (build.entitlements ?? []).map((name) => `--allow=${name}`),
  };
  const buildKitFlags = Object.entries(flags).flatMap(([key, all]) =>
    all.map((flag) => ({ key, flag })),
  );
  return { buildKitFlags, secretVariables };
}
