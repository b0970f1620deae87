/** Mounts as the volumes of a service, and the definitions of named volumes that they need. */
import type { Mount } from "../../../shared/docker-api/mount.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import type { ObjectKeys, StackKeys } from "./object-keys.js";

/** A part of a stack file. */
export type ComposeSection = Readonly<Record<string, unknown>>;

export function composeVolume(mount: Mount, volumes: ObjectKeys): ComposeSection {
  const { Type: type = "volume", Source: source = "", VolumeOptions, TmpfsOptions } = mount;
  const { Propagation: propagation } = mount.BindOptions ?? {};
  const isNamed = (type === "volume" || type === "cluster") && source !== "";
  const sourceKey = isNamed ? volumes.keyOf(source) : source;
  return omitUndefined({
    type,
    source: source === "" ? undefined : sourceKey,
    target: mount.Target,
    read_only: mount.ReadOnly === true ? true : undefined,
    consistency: mount.Consistency === "default" ? undefined : mount.Consistency,
    bind: undefinedIfEmpty({ propagation }),
    volume: undefinedIfEmpty({
      nocopy: VolumeOptions?.NoCopy === true ? true : undefined,
      subpath: VolumeOptions?.Subpath === "" ? undefined : VolumeOptions?.Subpath,
    }),
    tmpfs: undefinedIfEmpty({
      size: TmpfsOptions?.SizeBytes === 0 ? undefined : TmpfsOptions?.SizeBytes,
    }),
  });
}

/**
 * Returns the definitions by key. If a volume has several mounts, the first that is not external
 * counts.
 */
export function composeVolumes(
  mounts: readonly Mount[],
  { volumes }: StackKeys,
): Record<string, ComposeSection> {
  const definitions = new Map<string, ComposeSection>();
  for (const { Type: type = "volume", Source: name = "", VolumeOptions: options = {} } of mounts) {
    if (!["volume", "cluster"].includes(type) || name === "") continue;
    const key = volumes.keyOf(name);
    const definition = volumeDefinition(name, options, volumes);
    const before = definitions.get(key);
    if (before === undefined || before["external"] === true) definitions.set(key, definition);
  }
  return Object.fromEntries(definitions);
}

/** A volume that no stack created is external, unless its driver has to be named. */
function volumeDefinition(
  name: string,
  options: NonNullable<Mount["VolumeOptions"]>,
  volumes: ObjectKeys,
): ComposeSection {
  const { [STACK_LABEL]: stack, ...labels } = options.Labels ?? {};
  const { Name: driver = "", Options: driverOptions = {} } = options.DriverConfig ?? {};
  const settings = omitUndefined({
    driver: driver === "" ? undefined : driver,
    driver_opts: undefinedIfEmpty(driverOptions),
    labels: undefinedIfEmpty(labels),
  });
  return stack === undefined && Object.keys(settings).length === 0
    ? { name, external: true }
    : { ...volumes.nameFor(name), ...settings };
}
