/** A database that has lost a host must not keep its application from being deployed or rolled back. */
import { minAvailable } from "../../model/availability.js";
import type { Observation } from "./count-tasks.js";

/** @returns the service as if it lacked the slots that wait for a node, if there are some and its minimum spares them */
export function withoutSpareTasks(observation: Observation): Observation | undefined {
  const { service, tasks } = observation;
  const waiting = tasks.filter(
    ({ DesiredState, Status }) =>
      ["ready", "running"].includes(DesiredState) &&
      (Status.NodeDown === true || (Status.State === "pending" && Status.Err !== undefined)),
  );
  const slots = new Set(waiting.map(({ Slot }) => Slot));
  const Replicas = (service.Spec.Mode?.Replicated?.Replicas ?? 0) - slots.size;
  const minimum = minAvailable(service.Spec);
  if (slots.size === 0 || minimum === 0 || Replicas < minimum) return undefined;
  return {
    ...observation,
    service: { ...service, Spec: { ...service.Spec, Mode: { Replicated: { Replicas } } } },
    tasks: tasks.filter(({ Slot }) => !slots.has(Slot)),
  };
}
