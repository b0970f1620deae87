/**
 * Turns builds into steps: one for each platform, after the steps of the base images. A step refers
 * to its base images by Skep's own tags, because the name in the Dockerfile could resolve to an
 * earlier build, another platform or a registry's copy.
 */
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import {
  copiedDespiteIgnoreFile,
  copiedEnvFiles,
  readBuildFiles,
} from "../../images/build-context.js";
import { type BuildRequest, isRemoteContext } from "../../images/build-request.js";
import { type ImageUse, inputsOf, withImages } from "../../images/core/dockerfile.js";
import { ComposeFileError } from "../core/problems.js";
import type { PlannedBuild } from "./plan-builds.js";

/** A rule such as `*.log` can match hundreds of files. */
const PATHS_SHOWN = 20;

export interface BuildStep {
  readonly build: PlannedBuild;
  /** The image's `repository:tag`. The platform is appended unless the build has only this one. */
  readonly name: string;
  readonly request: BuildRequest;
  /** An image is not pushed if it is only the base of other builds. */
  readonly isPushed: boolean;
  readonly warnings: readonly string[];
}

export interface Platforms {
  readonly ofNodes: readonly string[];
  readonly ofBuilder: string;
}

/** Adds the step of a base image. @returns its tag */
type ProvideBase = (base: PlannedBuild, platform: string) => string;

/** @throws ClusterError */
export function buildSteps(
  builds: readonly PlannedBuild[],
  { ofBuilder, ofNodes }: Platforms,
): BuildStep[] {
  const steps = new Map<string, BuildStep>();
  const platformsOf = ({ platforms }: PlannedBuild): readonly string[] =>
    platforms.length > 0 ? platforms : ofNodes;
  const add = (build: PlannedBuild, platform: string, users: readonly PlannedBuild[]): string => {
    const chain = [...users, build];
    if (users.includes(build)) {
      const cycle = chain.slice(users.indexOf(build)).map(({ service }) => service);
      throw new ComposeFileError(
        `these services are built from each other's images: ${cycle.join(" -> ")}`,
      );
    }
    const buildPlatforms = platformsOf(build);
    const name =
      buildPlatforms.join() === platform
        ? build.name
        : `${build.name}-${platform.replaceAll("/", "-")}`;
    const provide: ProvideBase = (base, wanted) =>
      add(base, base.platforms.includes(wanted) ? wanted : (base.platforms[0] ?? wanted), chain);
    if (!steps.has(name)) {
      const step = isRemoteContext(build.request.context)
        ? remoteStep(build, platform, provide)
        : localStep(build, { platform, ofBuilder }, provide);
      const isPushed = builds.includes(build) && buildPlatforms.includes(platform);
      steps.set(name, withoutPullOfBases({ ...step, build, name, isPushed }));
    }
    return `${STORE_HOST}/${name}`;
  };
  for (const build of builds) for (const platform of platformsOf(build)) add(build, platform, []);
  return [...steps.values()];
}

/** Returns whether two steps build the same image, apart from its names. */
export function isSameBuild(step: BuildStep, other: BuildStep): boolean {
  const textOf = ({ request }: BuildStep): string => JSON.stringify({ ...request, tags: [] });
  return textOf(step) === textOf(other);
}

function localStep(
  build: PlannedBuild,
  { ofBuilder, platform }: { readonly platform: string; readonly ofBuilder: string },
  provide: ProvideBase,
): Pick<BuildStep, "request" | "warnings"> {
  const { request, service } = build;
  const contexts = Object.keys(build.contexts);
  const read = readBuildFiles(request);
  const args = {
    ...platformArgs("BUILD", ofBuilder),
    ...platformArgs("TARGET", platform),
    ...request.args,
  };
  const { images, sources } = inputsOf(read.dockerfile, { args, contexts, target: request.target });
  const bases = new Map<ImageUse, string>();
  for (const use of images) {
    const base = build.baseNamed(use.text);
    if (base !== undefined) bases.set(use, provide(base, use.platform || platform));
  }
  const hasBases = bases.size > 0;
  const dockerfile = withImages(read.dockerfile, bases);
  const files = { ...read, dockerfile, isAsOnDisk: read.isAsOnDisk && !hasBases };
  const warnings = copiedEnvFiles(request.context, files, sources).map(
    (path) =>
      `the build of ${service} copies ${path}: if it has secrets, add it to ${files.ignoreFile}`,
  );
  const exposed = copiedDespiteIgnoreFile(request.context, files, sources);
  const more = exposed.length > PATHS_SHOWN ? ` and ${exposed.length - PATHS_SHOWN} more` : "";
  if (exposed.length > 0)
    warnings.push(
      `the build of ${service} copies what .dockerignore excludes (${exposed.slice(0, PATHS_SHOWN).join(", ")}${more}): only ${files.ignoreFile} applies, so add the rules there`,
    );
  return { request: { ...request, platform, files, hasBases }, warnings };
}

/**
 * Plans a build whose context is a URL. Skep cannot read its Dockerfile, so only
 * `additional_contexts` can refer to other builds.
 */
function remoteStep(
  build: PlannedBuild,
  platform: string,
  provide: ProvideBase,
): Pick<BuildStep, "request" | "warnings"> {
  const flags: { key: string; flag: string }[] = [];
  for (const name of Object.keys(build.contexts)) {
    const base = build.baseNamed(name);
    if (base === undefined) continue;
    const flag = `--build-context=${name}=docker-image://${provide(base, platform)}`;
    flags.push({ key: "additional_contexts", flag });
  }
  const buildKitFlags = [...build.request.buildKitFlags, ...flags];
  const hasBases = flags.length > 0;
  return { request: { ...build.request, platform, buildKitFlags, hasBases }, warnings: [] };
}

/**
 * Turns `pull` off for a step with a locally built base: a builder pulls all base images or none.
 */
function withoutPullOfBases(step: BuildStep): BuildStep {
  const { build, request, warnings } = step;
  if (!request.pull || !request.hasBases) return step;
  const warning = `services.${build.service}.build.pull is ignored: the build uses the image of another service`;
  return { ...step, request: { ...request, pull: false }, warnings: [...warnings, warning] };
}

/** Returns the build arguments that BuildKit predefines, such as `TARGETARCH`. */
function platformArgs(prefix: "BUILD" | "TARGET", platform: string): Record<string, string> {
  const [OS = "", ARCH = "", VARIANT = ""] = platform.split("/");
  const values = Object.entries({ PLATFORM: platform, OS, ARCH, VARIANT });
  return Object.fromEntries(values.map(([name, value]) => [prefix + name, value]));
}
