/** Services may share a name on a network, but not one that must lead only to a primary. */
import type { ServiceFrame } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { NetworkId, ServiceId } from "../../../shared/model/ids.js";
import { networkName, overlayTargets } from "../../../shared/model/network.js";
import { hasPrimaryCheck } from "../../../shared/model/primary.js";
import { ownNames, primaryAlias } from "../../../shared/model/primary-alias.js";
import { serviceName } from "../../../shared/model/service.js";
import { serviceSubset } from "./service-subset.js";
import type { StoreView } from "./view.js";

export interface NamedSpec {
  readonly frame: ServiceFrame;
  /** The template names its networks by their ids. */
  readonly template: TaskSpec;
}

const servicesWithCheck = serviceSubset(({ id, revision }, view) =>
  hasPrimaryCheck(view.revision(id, revision)?.template),
);

/** @returns why the service cannot have this spec; undefined if it can */
export function aliasConflict(view: StoreView, id: ServiceId, spec: NamedSpec): string | undefined {
  const networkIds = overlayTargets(spec.template);
  if (networkIds.length === 0) return undefined;
  const others = hasPrimaryCheck(spec.template) ? view.services() : servicesWithCheck(view);
  for (const { frame, id: otherId, revision } of others) {
    const template = view.revision(otherId, revision)?.template ?? {};
    if (otherId === id) continue;
    for (const networkId of overlayTargets(template).filter((target) =>
      networkIds.includes(target),
    )) {
      const conflict =
        conflictOn(view, networkId, spec, { frame, template }) ??
        conflictOn(view, networkId, { frame, template }, spec);
      if (conflict !== undefined) return conflict;
    }
  }
  return undefined;
}

function conflictOn(
  view: StoreView,
  networkId: NetworkId,
  owner: NamedSpec,
  other: NamedSpec,
): string | undefined {
  const alias = primaryAlias(owner.frame, owner.template);
  if (alias === undefined) return undefined;
  const reserved = alias.kind === "own" ? namesOn(networkId, owner) : [alias.name];
  const name = namesOn(networkId, other).find((candidate) => reserved.includes(candidate));
  if (name === undefined) return undefined;
  const network = networkName(view.network(networkId)?.spec ?? {});
  return `on the network ${network}, the name ${name} would lead to the primary of ${serviceName(owner.frame)} and also to ${serviceName(other.frame)}`;
}

/** The names of a service on one of its networks, in lower case. */
export function namesOn(networkId: NetworkId, { frame, template }: NamedSpec): string[] {
  const own = ownNames(
    frame,
    template.Networks?.filter(({ Target }) => Target === networkId),
  );
  const alias = primaryAlias(frame, template);
  return alias === undefined ? own : [...own, alias.name];
}
