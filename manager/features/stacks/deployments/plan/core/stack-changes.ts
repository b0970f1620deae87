/** What a deployment changes in a service, beyond what its file says. */
import { comparableSpec } from "../../../../../../shared/model/comparable-spec.js";
import type { NetworkId } from "../../../../../../shared/model/ids.js";
import { networkName } from "../../../../../../shared/model/network.js";
import type { Service } from "../../../../../../shared/model/service.js";
import { isTerminal } from "../../../../../../shared/model/task-state.js";
import { CONFIG, SECRET } from "../../../../../api/lookup/core/file-kind.js";
import { groupBySlot } from "../../../../../orchestration/orchestrator/core/slot.js";
import type { StoreView } from "../../../../../store/core/view.js";

/**
 * Whether nothing of a service runs or will run, although not all of its tasks have completed.
 * A deployment runs such a service again.
 */
export function hasFailedForGood(view: StoreView, { id, schedule }: Service): boolean {
  if (schedule !== undefined) return false;
  const slots = groupBySlot(view.tasksOfService(id));
  const isUnfinished = slots.some(({ active }) =>
    active.some(({ status }) => status.state !== "complete"),
  );
  if (isUnfinished) return false;
  return slots.some(({ active, key, past }) => {
    const state = active.length === 0 ? past.at(-1)?.status.state : undefined;
    if (state === undefined || state === "complete") return false;
    // The task of a global service is also stopped if its node is not meant to have one.
    return typeof key === "number" ? isTerminal(state) : ["failed", "rejected"].includes(state);
  });
}

/** Returns the spec with names in place of ids, for a comparison that people read. */
export function namedSpec(view: StoreView, { frame, id, revision }: Service): unknown {
  const { ContainerSpec: container = {}, ...template } =
    view.revision(id, revision)?.template ?? {};
  const Networks = template.Networks?.map((attachment) => {
    const network = view.network(attachment.Target as NetworkId);
    return network === undefined
      ? attachment
      : { ...attachment, Target: networkName(network.spec) };
  });
  const ContainerSpec = [SECRET, CONFIG].reduce((mapped, kind) => {
    const names = new Map<string, string | undefined>(
      kind.all(view).map((file) => [file.id, file.spec.Name]),
    );
    return kind.mapReferences(mapped, (reference) => ({
      id: "",
      name: names.get(reference.id) ?? reference.name,
    }));
  }, container);
  return comparableSpec({ ...frame, TaskTemplate: { ...template, ContainerSpec, Networks } });
}
