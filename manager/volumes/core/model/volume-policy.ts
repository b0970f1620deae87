/** Services declare a policy in their labels. The record keeps it for as long as any service uses the volume. */
import { backupPolicyOf, backupSettingsOf } from "../../../../shared/model/backup-policy.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Volume } from "../../../../shared/records/volume.js";
import type { StoreView } from "../../../store/core/view.js";
import { replicatedKey } from "./distributed.js";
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

/** @param services those that mount a volume of this name, without placeholders */
export function withPolicy(
  view: StoreView,
  { memberOf: _, policy: former, ...volume }: Volume,
  services: readonly Service[],
): Volume {
  const node = currentNode(view, volume);
  const uses = volume.slots
    .flatMap((slot) => userOfSlot(view, slot) ?? [])
    .flatMap((user) =>
      sourcesOfName(view, volume.name, user.service)
        .filter(
          (source) =>
            (mountedName(source, user, node) ?? (node ? "" : volume.name)) === volume.name,
        )
        .map((source) => ({ service: user.service, source })),
    );
  const [memberOf] = (
    uses.length > 0 ? uses : services.map((service) => ({ service, source: volume.name }))
  ).flatMap(({ service, source }) => replicatedKey(service, source) ?? []);
  if (memberOf !== undefined) return { ...volume, memberOf };
  const mounts = uses.map(({ service, source }) => declaredPolicy(service, source));
  const isMain = volume.key === volume.name || hasBackups(volume);
  // A dump runs in a task of the service that declares it, so it cannot cover the copies of other services.
  const ofName = services
    .flatMap((service) => declaredPolicy(service, volume.name) ?? [])
    .filter(({ settings }) =>
      mounts.length === 0 ? isMain : hasBackups(volume) || (settings["dump"] ?? "") === "",
    );
  const own = mounts.filter((one) => one !== undefined);
  const declared = own.length > 0 ? own : ofName;
  const survives =
    former !== undefined &&
    former.distributed === undefined &&
    view.service(former.serviceId) === undefined &&
    mounts.length + services.length > 0;
  const policy =
    declared.find(({ serviceId }) => serviceId === former?.serviceId) ??
    declared[0] ??
    (survives ? former : undefined);
  return { ...volume, ...(policy && { policy }) };
}
