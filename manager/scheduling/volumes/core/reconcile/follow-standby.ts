/** Rules 5c to 5e of `reconcileVolumes`: whether a volume should have a standby. The leader's planner chooses its node. */
import { replicatedKey } from "../../../../../shared/model/replicated-volumes.js";
import { isGlobal } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { STANDBY_FORMAT } from "../../../../../shared/model/standby/replication.js";
import { standbyPolicyOf } from "../../../../../shared/model/standby/standby-policy.js";
import type { Standby, Volume } from "../../../../../shared/records/volume.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  mountedName,
  slotName,
  sourcesOf,
  sourcesOfName,
  userOfSlot,
  type VolumeUser,
} from "../model/mounts.js";
import { currentCopy, currentNode, isReplica } from "../model/volume-state.js";
import type { Draft } from "./draft.js";

type Policy = Pick<Standby, "maxAgeMs" | "stack">;

export function withStandby(draft: Draft, record: Volume): Volume {
  const { view } = draft;
  const { standby: former, ...volume } = record;
  const policy = wantedPolicy(draft, volume);
  if (former === undefined)
    return policy && isReadableByManagers(view, STANDBY_FORMAT)
      ? { ...volume, standby: policy }
      : record;

  const { isEnding: _isEnding, ...kept } = ofCurrentCopy(former, volume);
  if (policy !== undefined) return { ...volume, standby: { ...kept, ...policy } };

  // Rule 5e. A node that the state calls ready may be silent, so only the planner gives up a standby.
  const isLost =
    currentCopy(volume) !== undefined && currentNode(view, volume)?.status.state !== "ready";
  const isNeeded = (kept.node ?? kept.nextNodeId) !== undefined || isLost || draft.isBusy(volume);
  return isNeeded ? { ...volume, standby: { ...kept, isEnding: true } } : volume;
}

/** Rule 5d. A volume without a current copy keeps its standby, which may be all that is left. */
function ofCurrentCopy(standby: Standby, volume: Volume): Standby {
  const current = currentCopy(volume);
  if (current === undefined) return standby;
  const { nextNodeId, node, ...policy } = standby;
  const isValid = node?.copyId === current.id && node.id !== current.nodeId;
  if (!isValid) return policy;
  return nextNodeId === current.nodeId ? { ...policy, node } : standby;
}

/** Rule 5c. A volume without a setting of its own gets the strictest limit of its group. */
function wantedPolicy(draft: Draft, volume: Volume): Policy | undefined {
  const { input, view } = draft;
  if (input.volumesOfSlot === undefined || !canHaveStandby(view, volume)) return undefined;
  const users = ownUsers(draft, volume);
  const own = users.flatMap((user) => limitsOf(user, sourcesFor(view, user, volume)));
  const limitsMs =
    own.length > 0
      ? own
      : usersOfGroup(draft, users).flatMap((user) => limitsOf(user, sourcesOf(view, user.service)));
  if (limitsMs.length === 0) return undefined;
  const stacks = users.map(({ service }) => service.frame.Labels?.[STACK_LABEL]);
  const stack = stacks.find((name) => name !== undefined) ?? "";
  return { maxAgeMs: Math.min(...limitsMs), stack };
}

function canHaveStandby(view: StoreView, volume: Volume): boolean {
  const hasDriverOptions = Object.keys(volume.options.driver).length > 0;
  return !hasDriverOptions && volume.policy?.distributed === undefined && !isReplica(view, volume);
}

/** A service that takes the place of a removed one has no slot in the record until its task is placed. */
function ownUsers({ input, view }: Draft, volume: Volume): readonly VolumeUser[] {
  if (volume.slots.some((slot) => userOfSlot(view, slot) !== undefined))
    return replicasOf(view, volume);
  if (volume.key !== volume.name || volume.slots.length === 0) return [];
  return input.services
    .filter((service) => !isGlobal(service))
    .map((service) => ({ service, slot: 1 }));
}

/** The numbered slots that still mount the volume. The slot of a global service cannot change its node. */
function replicasOf(view: StoreView, volume: Volume): VolumeUser[] {
  return volume.slots
    .map((slot) => userOfSlot(view, slot))
    .filter((user) => user !== undefined)
    .filter(({ service, slot }) => typeof slot === "number" && !isGlobal(service))
    .filter((user) => sourcesFor(view, user, volume).length > 0);
}

/** It reads the stored records of other names, because their reconciled ones depend on this one. */
function usersOfGroup({ input, view }: Draft, own: readonly VolumeUser[]): VolumeUser[] {
  const users = new Map(own.map((user) => [slotName(user), user]));
  for (const [slot, user] of users) {
    for (const other of input.volumesOfSlot?.(slot) ?? []) {
      if (other.name === input.name || sourcesFor(view, user, other).length === 0) continue;
      for (const linked of replicasOf(view, other)) users.set(slotName(linked), linked);
    }
  }
  return [...users.values()];
}

function sourcesFor(view: StoreView, user: VolumeUser, volume: Volume): readonly string[] {
  const node = currentNode(view, volume);
  return sourcesOfName(view, volume.name, user.service).filter((source) => {
    const name = mountedName(source, user, node);
    // Without a node, a name that depends on the node may still be this one.
    return name === undefined ? node === undefined : name === volume.name;
  });
}

function limitsOf({ service }: VolumeUser, sources: readonly string[]): number[] {
  return sources
    .filter((source) => replicatedKey(service, source) === undefined)
    .map((source) => standbyPolicyOf(service.frame.Labels, source)?.maxAgeMs)
    .filter((maxAgeMs) => maxAgeMs !== undefined);
}
