/** Finds what `skep deploy` builds, and gives those services the names of their images in the cluster. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";

import { parseImageReference } from "../../../shared/model/image-reference.js";
import { STORE_HOST, storeNameOf } from "../../../shared/model/stored-image.js";
import { type BuildRequest, isRemoteContext } from "../../images/build-request.js";
import { ComposeFileError, Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeBuild } from "../schema/build.js";
import type { ComposeService } from "../schema/service.js";

export interface PlannedBuild {
  /** The first service that has it. */
  readonly service: string;
  /** `repository:tag` in the cluster. */
  readonly name: string;
  /** Empty for those of the cluster's nodes. */
  readonly platforms: readonly string[];
  readonly request: Omit<BuildRequest, "platform">;
}

/** @returns the project without what only builds need @throws ComposeFileError */
export function planBuilds(project: Project): { project: Project; builds: PlannedBuild[] } {
  const { model, root } = project;
  const services = [...(model.services ?? [])];
  const problems = new Problems();
  const builds = new Map<string, PlannedBuild>();
  for (const [key, service] of services) {
    try {
      const planned = service.build && planBuild(project, key, service);
      const other = planned && builds.get(planned.name);
      if (other !== undefined && JSON.stringify(other.request) !== JSON.stringify(planned?.request))
        throw new ComposeFileError(`${other.service} builds another image with the same name`);
      if (planned !== undefined && other === undefined) builds.set(planned.name, planned);
    } catch (error) {
      if (!(error instanceof ComposeFileError)) throw error;
      const path = ["services", key, "build"];
      problems.error(positionOf(root, path), `${path.join(".")}: ${error.message}`);
    }
  }
  problems.throwErrors();
  if (builds.size === 0) return { project, builds: [] };
  // A service may also run the image that another one builds.
  const byComposeName = new Map(
    services
      .filter(([, { image }]) => image === undefined)
      .map(([key, one]) => [storeNameOf(`${project.name}-${key}`), imageName(project, key, one)]),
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
  const forBuilds = services.flatMap(([, { build }]) =>
    secretsOf(build ?? {}).map(({ source }) => source),
  );
  const secrets = [...(model.secrets ?? [])].filter(
    ([key]) => forTasks.includes(key) || !forBuilds.includes(key),
  );
  return {
    project: {
      ...project,
      model: { ...model, services: new Map(named), secrets: new Map(secrets) },
    },
    builds: [...builds.values()],
  };
}

function imageName({ name }: Project, key: string, { image }: ComposeService): string {
  const plain = (word: string): string =>
    word.replaceAll(/[^a-z0-9]+/gi, "-").replace(/^-|-$/g, "");
  return storeNameOf(image ?? `${plain(name)}/${plain(key)}`);
}

function planBuild(project: Project, key: string, service: ComposeService): PlannedBuild {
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
  const args = [...(build.args ?? [])].flatMap(([name, given]) => {
    const value = given ?? project.variables.get(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    service: key,
    name: imageName(project, key, service),
    platforms: typeof platform === "string" ? [platform] : (build.platforms ?? []),
    request: {
      ...{ context, dockerfile, inline, target: build.target, network: build.network },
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
  return secrets.map((one) => {
    const { source = "", target = source } = typeof one === "string" ? { source: one } : one;
    return { source, target };
  });
}

function buildKitOptions(
  { folder, model, variables }: Project,
  build: ComposeBuild,
): Pick<BuildRequest, "buildKitFlags" | "secretVariables"> {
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
  const contexts = [...(build.additional_contexts ?? [])].map(([name, place]) => {
    if (place.startsWith("service:"))
      throw new ComposeFileError(
        `give that service an image, and name it here as docker-image://IMAGE instead of ${place}`,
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
