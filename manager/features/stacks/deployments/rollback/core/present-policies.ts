/**
 * Gives the specs of a release the present backup policies of their volumes. An earlier policy could end
 * the backups of a volume, or delete those that the present one keeps.
 */
import type { Release } from "../../../../../../shared/docker-api/release.js";
import type {
  ServiceFrame,
  ServiceSpec,
} from "../../../../../../shared/docker-api/service-spec.js";
import {
  backupLabel,
  type BackupSettings,
  backupSettingsOf,
} from "../../../../../../shared/model/backup-policy.js";
import { hasFailed } from "../../../../../../shared/model/release.js";
import { isJob, serviceName } from "../../../../../../shared/model/service.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import { sharedVolumes } from "../../../../../../shared/model/volumes/shared-volumes.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { releasesOf } from "../../../../../store/records/core/read-releases.js";
import { withoutRoutesOfKept } from "./kept-services.js";
import { withPresentStandbys } from "./present-standbys.js";
import { rollbackOrder } from "./rollback-order.js";

const COMMANDS = ["preset", "dump", "load", "check", "archive"];

/** The specs of a stack at one time. */
interface StackState {
  /** All services of the state were deployed, so a volume without a policy really had none. */
  readonly isWhole: boolean;
  readonly specs: readonly ServiceSpec[];
}

interface PolicyContext {
  /** The specs of the services that the rollback restores. */
  readonly restored: readonly ServiceSpec[];
  /** The present specs of the services that the rollback leaves alone. */
  readonly untouched: readonly ServiceFrame[];
  /** The releases after the target, and then the present state. */
  readonly laterStates: readonly StackState[];
}

/**
 * Returns the specs of the services that a rollback restores.
 * @param keeps the names of the services that are neither restored nor removed
 */
export function specsToRestore(
  view: StoreView,
  target: Release,
  specsOf: (view: StoreView, release: Release) => readonly ServiceSpec[],
  keeps: readonly string[] = [],
): ServiceSpec[] {
  const released = specsOf(view, target);
  const order = rollbackOrder(view, target, released, keeps);
  const returning = released.filter((spec) => order.restored.has(serviceName(spec)));
  const restored = withoutRoutesOfKept(view, returning, keeps);
  const present = servicesOf(view, target.Stack).map(({ frame }) => frame);
  const untouchedNames = [...order.jobs, ...keeps];
  const untouched = present.filter((frame) => untouchedNames.includes(serviceName(frame)));
  const laterReleases = releasesOf(view, target.Stack)
    .filter((release) => release.Number > target.Number && release.IsTooLarge !== true)
    .map((release) => ({ isWhole: !hasFailed(release), specs: specsOf(view, release) }));
  // This rollback, or one that was interrupted, may already have removed the service that had a policy.
  const laterStates = [...laterReleases, { isWhole: false, specs: present }];
  const context = { restored, untouched, laterStates };
  return restored.map((spec) =>
    volumesOf(spec).reduce(
      (changed, volume) => withPresentPolicy(changed, volume, context),
      withPresentStandbys(spec, present),
    ),
  );
}

/** Gives a spec the newest policy of one of its volumes, or takes the policy away if another service declares it. */
function withPresentPolicy(
  spec: ServiceSpec,
  volume: string,
  { laterStates, restored, untouched }: PolicyContext,
): ServiceSpec {
  // A volume whose name has the service's name as a placeholder is another volume for each service.
  const meansSameVolume = (other: ServiceFrame): boolean =>
    other.Name === spec.Name || !volume.includes(".Service.Name");
  const declaresPolicy = (other: ServiceFrame): boolean =>
    meansSameVolume(other) && backupSettingsOf(other.Labels).has(volume);
  const mountsVolume = (other: ServiceSpec): boolean =>
    meansSameVolume(other) && volumesOf(other).includes(volume);

  const newest = laterStates.findLast(({ isWhole, specs }) =>
    specs.some(isWhole ? mountsVolume : declaresPolicy),
  );
  const policyByService = new Map(
    newest?.specs
      .filter(declaresPolicy)
      .map(({ Labels, Name }) => [Name, backupSettingsOf(Labels).get(volume)]),
  );
  if (policyByService.size === 0) return spec;

  const users = restored.filter(mountsVolume);
  const ownerRemains = [...users, ...untouched].some(({ Name }) => policyByService.has(Name));
  if (ownerRemains) return withPolicy(spec, volume, policyByService.get(spec.Name));

  // The rollback removes the service that declares the policy, so one of the restored services takes it over.
  const nextOwner = users.find(declaresPolicy) ?? users.find((user) => !isJob(user)) ?? users[0];
  const [policy] = policyByService.values();
  return withPolicy(spec, volume, nextOwner?.Name === spec.Name ? policy : {});
}

/**
 * Warns of backup commands that differ from those of the release. The warning shows no command, because it may hold a password.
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
