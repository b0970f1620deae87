/** Converts the engine's `GET /info` to a node description: a pure function. */
import type { NodeDescription, PluginDescription } from "../../../shared/docker-api/node-spec.js";
import type { GenericResources } from "../../../shared/docker-api/resources.js";
import { GPU, gpusAmong } from "../../../shared/model/cdi-devices.js";
import { NANO_CPUS_PER_CPU } from "../../../shared/model/resources.js";
import type { Owner } from "../memory-files.js";

/** The fields in use of `GET /info`. */
export interface EngineInfo {
  readonly Name: string;
  readonly OSType: string;
  readonly Architecture: string;
  readonly NCPU: number;
  readonly MemTotal: number;
  readonly ServerVersion: string;
  readonly CgroupDriver?: string;
  readonly Labels?: readonly string[] | null;
  /** The resources from the engine's configuration (`node-generic-resources`). */
  readonly GenericResources?: GenericResources | null;
  readonly Plugins?: Readonly<Record<string, readonly string[] | null>> | null;
  readonly SecurityOptions?: readonly string[] | null;
  readonly Runtimes?: Readonly<Record<string, unknown>> | null;
  /** Docker lists the devices since release 28.2. */
  readonly DiscoveredDevices?: readonly { readonly Source: string; readonly ID: string }[] | null;
  readonly DockerRootDir?: string;
  readonly DriverStatus?: readonly (readonly [string, string])[] | null;
}

export const PRIVILEGED_TASKS = ["allow", "deny"] as const;
export type PrivilegedTasks = (typeof PRIVILEGED_TASKS)[number];

export function descriptionOf(
  info: EngineInfo,
  privileged: PrivilegedTasks = "deny",
): NodeDescription {
  const found = (info.DiscoveredDevices ?? []).filter(({ Source }) => Source === "cdi");
  const devices = found.map(({ ID }) => ID).sort();
  const generics = withGpus(info.GenericResources ?? [], devices);
  return {
    Hostname: info.Name,
    Platform: { Architecture: info.Architecture, OS: info.OSType },
    Resources: {
      NanoCPUs: info.NCPU * NANO_CPUS_PER_CPU,
      MemoryBytes: info.MemTotal,
      ...(generics.length > 0 && { GenericResources: generics }),
    },
    Engine: {
      EngineVersion: info.ServerVersion,
      Labels: labelsOf(info.Labels ?? []),
      Plugins: pluginsOf(info.Plugins ?? {}),
    },
    ContainerOptions: {
      Privileged: privileged === "allow",
      Runtimes: Object.keys(info.Runtimes ?? {}).sort(),
      Devices: devices,
    },
  };
}

/** The GPUs among the CDI devices are generic resources, unless the host declares its GPUs itself. */
function withGpus(declared: GenericResources, devices: readonly string[]): GenericResources {
  const kinds = declared.map(
    (resource) => (resource.NamedResourceSpec ?? resource.DiscreteResourceSpec)?.Kind,
  );
  const gpus = kinds.includes(GPU) ? [] : gpusAmong(devices);
  return [...declared, ...gpus.map((name) => ({ NamedResourceSpec: { Kind: GPU, Value: name } }))];
}

/**
 * The host's user that is root in containers. With `userns-remap` the engine names its folder after
 * it: `/var/lib/docker/100000.100000`.
 */
export function containerRoot({ SecurityOptions, DockerRootDir = "" }: EngineInfo): Owner {
  const isRemapped = SecurityOptions?.some((option) => /^name=userns\b/.test(option)) === true;
  const [, uid, gid] = /\/(\d+)\.(\d+)$/.exec(isRemapped ? DockerRootDir : "") ?? [];
  return { uid: Number(uid ?? 0), gid: Number(gid ?? 0) };
}

/** Images of containerd's store are not in the engine's own folder. */
const CONTAINERD_STORE = "io.containerd.snapshotter.v1";
const CONTAINERD_FOLDER = "/var/lib/containerd";

/** Folders with the engine's images and containers. */
export function dataFolders({ DockerRootDir, DriverStatus }: EngineInfo): readonly string[] {
  const usesContainerd = DriverStatus?.some(([, value]) => value === CONTAINERD_STORE) === true;
  const folders = [DockerRootDir ?? "", usesContainerd ? CONTAINERD_FOLDER : ""];
  return folders.filter((folder) => folder !== "");
}

function labelsOf(entries: readonly string[]): Record<string, string> {
  const labels = entries.map((entry) => {
    const [key = "", ...value] = entry.split("=");
    return [key, value.join("=")];
  });
  return Object.fromEntries(labels) as Record<string, string>;
}

/** The plugins are sorted, so that an unchanged host always has the same description. */
function pluginsOf(
  byType: Readonly<Record<string, readonly string[] | null>>,
): PluginDescription[] {
  const plugins = Object.entries(byType).flatMap(([type, names]) =>
    (names ?? []).map((name) => ({ Type: type, Name: name })),
  );
  const key = ({ Type, Name }: { Type: string; Name: string }): string => `${Type}/${Name}`;
  return plugins.sort((a, b) => (key(a) < key(b) ? -1 : 1));
}
