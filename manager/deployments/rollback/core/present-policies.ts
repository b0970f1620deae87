/**
 * Gives the specs of a release the present backup policies of their volumes. An earlier policy could end
 * the backups of a volume, or delete those that the present one keeps.
 */
import type { Release } from "../../../../shared/docker-api/release.js";
import type { ServiceFrame, ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import {
  backupLabel,
  type BackupSettings,
  backupSettingsOf,
} from "../../../../shared/model/backup-policy.js";
import { hasFailed } from "../../../../shared/model/release.js";
import { isJob, serviceName } from "../../../../shared/model/service.js";
import { localVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import { sharedVolumes } from "../../../../shared/model/volumes/shared-volumes.js";
import { releasesOf } from "../../../releases/core/read-releases.js";
import { servicesOf } from "../../../releases/core/stack-content.js";
import type { StoreView } from "../../../store/core/view.js";
import { withoutRoutesOfKept } from "./kept-services.js";
import { rollbackOrder } from "./rollback-order.js";

const COMMANDS = ["preset", "dump", "load", "check", "archive"];

/** The specs of the services that a rollback restores. @param keeps see `rollbackOrder` */
export function specsToRestore(
  view: StoreView,
  target: Release,
  specsOf: (view: StoreView, release: Release) => readonly ServiceSpec[],
  keeps: readonly string[] = [],
): ServiceSpec[] {
  const released = specsOf(view, target);
  const { jobs, restored } = rollbackOrder(view, target, released, keeps);
  const returning = released.filter((spec) => restored.has(serviceName(spec)));
  const specs = withoutRoutesOfKept(view, returning, keeps);
  const present = servicesOf(view, target.Stack).map(({ frame }) => frame);
  const left = present.filter((frame) => [...jobs, ...keeps].includes(serviceName(frame)));
  const later = releasesOf(view, target.Stack)
    .filter(({ IsTooLarge, Number }) => Number > target.Number && IsTooLarge !== true)
    .map((release) => ({ isWhole: !hasFailed(release), specs: specsOf(view, release) }));
  // This rollback, or one that was interrupted, may already have removed the service that had a policy.
  const states = [...later, { isWhole: false, specs: present }];
  const withPresentPolicy = (spec: ServiceSpec, volume: string): ServiceSpec => {
    const shares = ({ Name }: ServiceFrame): boolean =>
      Name === spec.Name || !volume.includes(".Service.Name");
    const declares = (one: ServiceFrame): boolean =>
      shares(one) && backupSettingsOf(one.Labels).has(volume);
    const mounts = (one: ServiceSpec): boolean => shares(one) && volumesOf(one).includes(volume);
    const newest = states.findLast((one) => one.specs.some(one.isWhole ? mounts : declares));
    const owners = new Map(
      newest?.specs
        .filter(declares)
        .map(({ Labels, Name }) => [Name, backupSettingsOf(Labels).get(volume)]),
    );
    if (owners.size === 0) return spec;
    const users = specs.filter(mounts);
    if ([...users, ...left].some(({ Name }) => owners.has(Name)))
      return withPolicy(spec, volume, owners.get(spec.Name));
    const next = users.find(declares) ?? users.find((one) => !isJob(one)) ?? users[0];
    return withPolicy(spec, volume, next?.Name === spec.Name ? [...owners.values()][0] : {});
  };
  return specs.map((spec) => volumesOf(spec).reduce(withPresentPolicy, spec));
}

/**
 * A command that stays may hold a password that the rollback takes from its service, so none is shown.
 * @param restored the result of `specsToRestore`
 */
export function keptCommandWarnings(
  released: readonly ServiceSpec[],
  restored: readonly ServiceSpec[],
): string[] {
  const warnings = new Set<string>();
  for (const { Labels, Name } of restored) {
    // The policy may have moved from another service since the release.
    const owners = [...released.filter((spec) => spec.Name === Name), ...released];
    for (const [volume, present] of backupSettingsOf(Labels)) {
      const owner = owners.find((spec) => backupSettingsOf(spec.Labels).has(volume));
      const former = backupSettingsOf(owner?.Labels).get(volume) ?? {};
      const changed = COMMANDS.filter((name) => present[name] && present[name] !== former[name]);
      if (changed.length > 0)
        warnings.add(
          `volume "${volume}" keeps its present backup commands (${changed.join(", ")}), which differ from the release's. If they depend on something that is rolled back, such as a password, they fail until you deploy matching commands.`,
        );
    }
  }
  return [...warnings];
}

function volumesOf({ TaskTemplate = {} }: ServiceSpec): readonly string[] {
  return [...localVolumes(TaskTemplate), ...sharedVolumes(TaskTemplate)];
}

function withPolicy(spec: ServiceSpec, volume: string, settings: BackupSettings = {}): ServiceSpec {
  const labels = new Map(Object.entries(spec.Labels ?? {}));
  for (const name of Object.keys(backupSettingsOf(spec.Labels).get(volume) ?? {}))
    labels.delete(backupLabel(volume, name));
  for (const [name, value] of Object.entries(settings))
    labels.set(backupLabel(volume, name), value);
  return { ...spec, Labels: Object.fromEntries(labels) };
}
