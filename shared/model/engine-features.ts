/**
 * Options of containers that older Docker engines ignore without an error. The API accepts the
 * options of its own version, whatever the engines support, so it must reject these itself.
 */
import type { HealthConfig } from "../docker-api/container-spec.js";
import type { Mount } from "../docker-api/mount.js";
import { isFileMount } from "./volumes/file-volumes.js";

export interface EngineFeature {
  readonly what: string;
  /** First minor version of the API (major version 1) with the option. */
  readonly apiMinor: number;
}

export interface ContainerFeature extends EngineFeature {
  /** The path of the option in a `ContainerSpec`. */
  readonly field: string;
}

/** The first Docker Engine release with each minor version of the API. */
const ENGINE_OF_API: Readonly<Record<number, string>> = {
  43: "24.0",
  44: "25.0",
  45: "26.0",
  46: "27.0",
  48: "28.0",
};
/** Earlier release numbers are those of other engines, which count differently. */
const DOCKER_MAJOR_MIN = 17;

export const SUBPATH_API_MINOR = 45;

interface MountFeature extends EngineFeature {
  /** A task must not run without the option: it would get another directory, or a writable one. */
  readonly isEssential: boolean;
  readonly isUsed: (mount: Mount) => boolean;
}

const MOUNT_FEATURES: readonly MountFeature[] = [
  {
    what: "a recursively read-only mount",
    apiMinor: 44,
    isEssential: true,
    isUsed: ({ BindOptions: bind }) => bind?.ReadOnlyForceRecursive === true,
  },
  {
    what: "a volume subpath",
    apiMinor: SUBPATH_API_MINOR,
    isEssential: true,
    // Agents mount the file of a file volume themselves.
    isUsed: (mount) => (mount.VolumeOptions?.Subpath ?? "") !== "" && !isFileMount(mount),
  },
  {
    what: "a tmpfs mount with options",
    apiMinor: 46,
    isEssential: false,
    isUsed: ({ TmpfsOptions: tmpfs }) => (tmpfs?.Options ?? []).length > 0,
  },
  {
    what: "an image mount",
    apiMinor: 48,
    isEssential: true,
    isUsed: ({ Type: type }) => type === "image",
  },
];

const START_INTERVAL: ContainerFeature = {
  what: "a health check start interval",
  field: "Healthcheck.StartInterval",
  apiMinor: 44,
};

/** The options in use that some engines ignore, for services and single containers. */
export function containerFeatures(
  mounts: readonly Mount[],
  health: HealthConfig | undefined,
): readonly ContainerFeature[] {
  const ofMounts = MOUNT_FEATURES.filter(({ isUsed }) => mounts.some(isUsed));
  const hasStartInterval = (health?.StartInterval ?? 0) !== 0;
  return [
    ...ofMounts.map(({ what, apiMinor }) => ({ what, field: "Mounts", apiMinor })),
    ...(hasStartInterval ? [START_INTERVAL] : []),
  ];
}

/** The options in use without which a task must not start. */
export function essentialFeatures(mounts: readonly Mount[]): readonly EngineFeature[] {
  return MOUNT_FEATURES.filter(({ isEssential, isUsed }) => isEssential && mounts.some(isUsed));
}

/** "an image mount needs Docker Engine 28.0 (API 1.48)" */
export function describeRequirement({ what, apiMinor }: EngineFeature): string {
  return `${what} needs Docker Engine ${ENGINE_OF_API[apiMinor] ?? ""} (API 1.${apiMinor})`;
}

/**
 * @param engineVersion a release such as `20.10.24`, as nodes report it. Engines other than Docker's
 * count as supporting everything: their own answer decides.
 */
export function supportsFeature(engineVersion: string, { apiMinor }: EngineFeature): boolean {
  const release = numbersOf(engineVersion);
  const needed = numbersOf(ENGINE_OF_API[apiMinor] ?? "");
  if (release === undefined || needed === undefined || release[0] < DOCKER_MAJOR_MIN) return true;
  return release[0] > needed[0] || (release[0] === needed[0] && release[1] >= needed[1]);
}

function numbersOf(release: string): readonly [number, number] | undefined {
  const { major, minor } = /^(?<major>\d+)\.(?<minor>\d+)/.exec(release)?.groups ?? {};
  return major === undefined ? undefined : [Number(major), Number(minor)];
}
