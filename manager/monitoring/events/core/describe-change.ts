/** Translates the changes of the store into events, by type of object. */
import { isRemoved, type Network } from "../../../../shared/model/network.js";
import type { ObjectType, StoreEvent } from "../../../store/core/change.js";
import { recordChange } from "../../../store/records/core/read-records.js";
import type { ClusterEvent, EventContext, EventFeature } from "./cluster-event.js";
import { jobEvents } from "./job-events.js";
import { nodeEvents, serviceEvents, specEvents } from "./object-events.js";
import { problemEvents } from "./problem-events.js";
import { taskEvents } from "./task-events.js";

type Describe<Type extends ObjectType> = (
  change: Extract<StoreEvent, { readonly type: Type }>,
  context: EventContext,
) => readonly ClusterEvent[];

const NONE = (): readonly ClusterEvent[] => [];

const DESCRIBE: { readonly [Type in ObjectType]: Describe<Type> } = {
  node: nodeEvents,
  service: (change, context) => [...serviceEvents(change, context), ...jobEvents(change)],
  network: ({ before, after }, context) =>
    specEvents("network", { before: visible(before), after: visible(after) }, context),
  task: taskEvents,
  cluster: NONE,
  revision: NONE,
  attachment: NONE,
  secret: (change, context) => specEvents("secret", change, context),
  config: (change, context) => specEvents("config", change, context),
  registryCredential: NONE,
  image: NONE,
  backup: NONE,
  record: NONE,
};

export function describeChange(
  change: StoreEvent,
  context: EventContext,
  features: readonly EventFeature[],
): ClusterEvent[] {
  const described = [...coreEvents(change, context)];
  for (const { events = [] } of features)
    for (const describe of events) described.push(...describe(change, context));
  return described;
}

function coreEvents(change: StoreEvent, context: EventContext): readonly ClusterEvent[] {
  const changedRecord = recordChange(change);
  if (changedRecord !== undefined) return problemEvents(changedRecord);
  // TypeScript does not relate the type of the change to that of the function.
  const describe = DESCRIBE[change.type] as Describe<ObjectType>;
  return describe(change, context);
}

/** Users see a network as removed before its last task has ended. */
function visible(network: Network | undefined): Network | undefined {
  return network === undefined || isRemoved(network) ? undefined : network;
}
