/** Services declare a policy in their labels. The record keeps it for as long as any service uses the volume. */
import { backupPolicyOf, backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { StoreView } from "../../../../store/core/view.js";
import { mountedName, sourcesOfName, userOfSlot } from "./mounts.js";
import { currentNode, hasBackups } from "./volume-state.js";

type Policy = NonNullable<Volume["policy"]>;

/** Parsing a schedule is slow, and thousands of volumes can have the same. */
const validity = new WeakMap<Policy["settings"], boolean>();

/** @param source the name as the service mounts it */
export function declaredPolicy(service: Service, source: string): Policy | undefined {
  const { frame, id } = service;
  const settings = backupSettingsOf(frame.Labels).get(source);
  if (settings === undefined || replicatedKey(service, source) !== undefined) return undefined;
  if (!validity.has(settings))
    validity.set(settings, backupPolicyOf(frame.Labels, source) !== undefined);
  return validity.get(settings) === true ? { settings, serviceId: id } : undefined;
}

/** A mount of the volume, with the name as the service declares it. */
interface VolumeMount {
  readonly service: Service;
  readonly source: string;
}

/**
 * Gives the record its policy, or marks it as a member of replicated data, which has the policy instead.
 * @param services the services that mount a volume of this name, without placeholders
 */
export function withPolicy(
  view: StoreView,
  { memberOf: _, policy: former, ...volume }: Volume,
  services: readonly Service[],
): Volume {
  const mounts = mountsOfSlots(view, volume);
  const possibleMounts =
    mounts.length > 0 ? mounts : services.map((service) => ({ service, source: volume.name }));
  const memberOf = possibleMounts
    .map(({ service, source }) => replicatedKey(service, source))
    .find((key) => key !== undefined);
  if (memberOf !== undefined) return { ...volume, memberOf };

  const declared = declaredPolicies(volume, mounts, services);
  const chosen = declared.find(({ serviceId }) => serviceId === former?.serviceId) ?? declared[0];
  if (chosen !== undefined) return { ...volume, policy: chosen };

  // The policy of a removed service stays while another service uses the volume.
  if (former === undefined || former.distributed !== undefined) return volume;
  const isOfRemovedService = view.service(former.serviceId) === undefined;
  return isOfRemovedService && possibleMounts.length > 0 ? { ...volume, policy: former } : volume;
}

function mountsOfSlots(view: StoreView, volume: Volume): VolumeMount[] {
  const node = currentNode(view, volume);
  const users = volume.slots
    .map((slot) => userOfSlot(view, slot))
    .filter((user) => user !== undefined);
  const mounts: VolumeMount[] = [];
  for (const user of users) {
    for (const source of sourcesOfName(view, volume.name, user.service)) {
      const name = mountedName(source, user, node);
      // Without a node, a name that depends on the node may still be this one.
      const isMounted = name === undefined ? node === undefined : name === volume.name;
      if (isMounted) mounts.push({ service: user.service, source });
    }
  }
  return mounts;
}

/** The policies of the volume's own slots, or else those that other services declare for its name. */
function declaredPolicies(
  volume: Volume,
  mounts: readonly VolumeMount[],
  services: readonly Service[],
): Policy[] {
  const own = mounts
    .map(({ service, source }) => declaredPolicy(service, source))
    .filter((policy) => policy !== undefined);
  if (own.length > 0) return own;
  const ofName = services
    .map((service) => declaredPolicy(service, volume.name))
    .filter((policy) => policy !== undefined);
  if (hasBackups(volume)) return ofName;
  if (mounts.length === 0) return volume.key === volume.name ? ofName : [];
  // A dump runs in a task of the service that declares it, so it cannot cover the copies of other services.
  return ofName.filter(({ settings }) => (settings["dump"] ?? "") === "");
}
