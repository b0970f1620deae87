/** The volumes of a service as mounts of its tasks. */
import type { Mount } from "../../../shared/docker-api/mount.js";
import { SHARED } from "../../../shared/model/settings/table/volumes.js";
import { omitUndefined } from "../../omit-undefined.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeVolume } from "../schema/compose-file.js";
import type { ServiceVolume } from "../schema/volumes.js";
import { scopedName, stackLabels } from "./stack-names.js";

export interface VolumeDefinitions {
  readonly stack: string;
  readonly volumes: ReadonlyMap<string, ComposeVolume> | undefined;
}

/** @throws ComposeFileError if the volume is not defined, or options do not belong to its type */
export function mountOf(volume: ServiceVolume, definitions: VolumeDefinitions): Mount {
  const { type = "volume", source, target, read_only, consistency } = volume;
  checkOptions(volume);
  const mount = omitUndefined({
    Type: type,
    Source: source,
    Target: target,
    ReadOnly: read_only,
    Consistency: consistency,
  });
  switch (type) {
    case "volume":
      return source === undefined
        ? mount
        : { ...mount, ...namedVolume(volume, source, definitions) };
    case "bind":
    case "npipe":
      return volume.bind === undefined
        ? mount
        : { ...mount, BindOptions: bindOptions(volume.bind) };
    case "tmpfs": {
      const { size, mode } = volume.tmpfs ?? {};
      return { ...mount, TmpfsOptions: omitUndefined({ SizeBytes: size, Mode: mode }) };
    }
    case "image":
      return { ...mount, ImageOptions: omitUndefined({ Subpath: volume.image?.subpath }) };
    case "cluster":
      return mount;
  }
}

function refusal(message: string): ComposeFileError {
  return new ComposeFileError(message, "volumes");
}

function checkOptions(volume: ServiceVolume): void {
  const { type = "volume", source } = volume;
  for (const group of ["bind", "volume", "tmpfs", "image"] as const) {
    if (volume[group] === undefined || type === group) continue;
    if (type === "npipe" && group === "bind") continue;
    throw refusal(`${group} options do not fit a volume of type ${type}`);
  }
  if (source === undefined && !["volume", "tmpfs"].includes(type)) {
    throw refusal(`a volume of type ${type} needs a source`);
  }
  if (source !== undefined && type === "tmpfs") {
    throw refusal("a volume of type tmpfs has no source");
  }
}

function namedVolume(
  { volume }: ServiceVolume,
  source: string,
  { stack, volumes }: VolumeDefinitions,
): Mount {
  const definition = volumes?.get(source);
  if (definition === undefined) throw refusal(`${source} is not defined under volumes`);
  const { name, driver, driver_opts: options, external, "x-shared": isShared } = definition;
  if (isShared === true && (external === true || (driver ?? options) === undefined))
    throw refusal(
      `${source} has x-shared, so it needs the driver or the driver_opts with which each node mounts it, and cannot be external`,
    );
  const shared = isShared === undefined ? [] : [[SHARED.labels.shared, String(isShared)] as const];
  const own = omitUndefined({ NoCopy: volume?.nocopy, Subpath: volume?.subpath });
  if (external === true) return { Source: name ?? source, VolumeOptions: own };
  return {
    Source: name ?? scopedName(stack, source),
    VolumeOptions: {
      ...own,
      Labels: stackLabels(
        stack,
        new Map([...(definition.labels ?? []), ...(volume?.labels ?? []), ...shared]),
      ),
      ...(driver === undefined && options === undefined
        ? {}
        : {
            DriverConfig: omitUndefined({
              Name: driver,
              Options: options && Object.fromEntries(options),
            }),
          }),
    },
  };
}

function bindOptions(bind: NonNullable<ServiceVolume["bind"]>): NonNullable<Mount["BindOptions"]> {
  const { propagation, create_host_path: isCreated, recursive } = bind;
  return omitUndefined({
    Propagation: propagation,
    CreateMountpoint: isCreated,
    NonRecursive: recursive === "disabled" ? true : undefined,
    ReadOnlyNonRecursive: recursive === "writable" ? true : undefined,
    ReadOnlyForceRecursive: recursive === "readonly" ? true : undefined,
  });
}
