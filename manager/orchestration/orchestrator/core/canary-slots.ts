/**
 * While an update holds, a replicated service has two groups of slots. The stable ones are kept as
 * if the service still had its stable revision. The canaries are additional, and only they are updated.
 */
import { canaryCount, isCanary } from "../../../../shared/model/canary.js";
import { planReplicatedSlots } from "./replicated.js";
import type { ServiceContext } from "./service-context.js";
import { isOccupied, latestTask, type Slot } from "./slot.js";
import { type SlotGroup, vacantNumbers } from "./slot-plan.js";

export function planCanarySlots(
  slots: readonly Slot[],
  context: ServiceContext,
  stableContext: ServiceContext,
): { readonly stable: SlotGroup; readonly canaries: SlotGroup } {
  const { service } = context;
  const hasCanary = (slot: Slot): boolean => isCanary(service, latestTask(slot) ?? { revision: 0 });
  const replicas = service.frame.Mode?.Replicated?.Replicas ?? 1;
  const others = slots.filter((slot) => !hasCanary(slot));
  const stable = planReplicatedSlots(replicas, others, stableContext);
  const canaries = planReplicatedSlots(
    canaryCount(service.frame),
    slots.filter(hasCanary),
    context,
  );
  const missing = stable.vacant.length;
  const vacant = vacantNumbers(slots.filter(isOccupied), missing + canaries.vacant.length);
  return {
    stable: { plan: { ...stable, vacant: vacant.slice(0, missing) }, context: stableContext },
    canaries: { plan: { ...canaries, slots, vacant: vacant.slice(missing) }, context },
  };
}
