/** The engine mounts an existing volume as it is, whatever driver, options and labels the mount asks for. */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import type { Service } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { volumesNamed } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { mountedName } from "../../../../scheduling/volumes/core/model/mounts.js";
import { currentNode } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";

type VolumeOptions = NonNullable<Mount["VolumeOptions"]>;

/** @param before the service before its update; undefined for a new service */
export function volumeOptionWarnings(
  view: StoreView,
  service: Service,
  before: Service | undefined,
): string[] {
  const former = definedVolumes(before && view.revision(before.id, before.revision)?.template);
  const warnings: string[] = [];
  const template = view.revision(service.id, service.revision)?.template;
  for (const [source, wanted] of definedVolumes(template)) {
    const name = mountedName(source, { service, slot: 1 }, undefined) ?? source;
    const existing = reportedOptions(view, name);
    // Hosts report no shares and no volumes of plugins. The former tasks have created those.
    const formerOptions = former.get(source);
    if (existing.length === 0 && formerOptions !== undefined) existing.push(formerOptions);
    const changed = new Set(existing.flatMap((options) => changedParts(options, wanted)));
    if (changed.size > 0)
      warnings.push(
        `volume "${name}" exists already, and keeps its former ${[...changed].join(" and ")}. To apply the change, use a volume with another name, and copy the content.`,
      );
  }
  return warnings;
}

/** The mounts that say how to create their volume, by source. An external volume is only named. */
function definedVolumes({ ContainerSpec }: TaskSpec = {}): Map<string, VolumeOptions> {
  const defined = new Map<string, VolumeOptions>();
  for (const { Source = "", Type, VolumeOptions: options = {} } of ContainerSpec?.Mounts ?? []) {
    const isDefined = options.DriverConfig !== undefined || options.Labels !== undefined;
    if (Type === "volume" && Source !== "" && isDefined) defined.set(Source, options);
  }
  return defined;
}

/** Hosts of earlier releases report no options. */
function reportedOptions(view: StoreView, name: string): VolumeOptions[] {
  return volumesNamed(view, name)
    .filter((volume) => currentNode(view, volume)?.description?.VolumeDetails !== undefined)
    .map(({ options }) => ({ DriverConfig: { Options: options.driver }, Labels: options.labels }));
}

function changedParts(existing: VolumeOptions, wanted: VolumeOptions): string[] {
  const { DriverConfig, Labels = {} } = wanted;
  const changed: string[] = [];
  // A stack file defines the whole volume, so options that it lacks were removed.
  const definesDriver = DriverConfig !== undefined || Labels[STACK_LABEL] !== undefined;
  if (definesDriver && driverOf(wanted) !== driverOf(existing)) changed.push("driver");
  if (definesDriver && driverOptionsOf(wanted) !== driverOptionsOf(existing))
    changed.push("driver options");
  const hasOtherLabels = Object.entries(Labels).some(
    ([key, value]) =>
      key !== STACK_LABEL && !value.includes("{{") && existing.Labels?.[key] !== value,
  );
  if (hasOtherLabels) changed.push("labels");
  return changed;
}

function driverOf({ DriverConfig }: VolumeOptions): string {
  return DriverConfig?.Name || "local";
}

function driverOptionsOf({ DriverConfig }: VolumeOptions): string {
  return canonicalText(DriverConfig?.Options ?? {});
}
