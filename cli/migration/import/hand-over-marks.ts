/**
 * States of a service that moves from a Docker Swarm to Skep: until the hand-over it has no tasks in
 * Skep, and afterwards none in the Docker Swarm. Labels mark both, so that every run of `skep import`
 * finds the same state.
 */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { CRONJOB_LABELS } from "../../../shared/model/schedule.js";

/** This label is on a service in Skep until the hand-over. */
const WAITING_LABEL = "skep.import.waiting";
/** After the hand-over, this label on the Docker Swarm's service has its replicas, or `global`. */
const HANDED_OVER_LABEL = "skep.import.handed-over";

/** A schedule would start tasks, so the label that enables it has this name in the meantime. */
const PARKED_SCHEDULE_LABEL = "skep.import.cronjob";

/** A global service has no tasks if no node meets its constraints. */
const NO_NODE_YET = "node.id==waits-for-its-hand-over";
const NO_NODE_ANY_MORE = "node.id==runs-in-skep-now";

export function isWaiting({ Labels: labels = {} }: ServiceSpec): boolean {
  return labels[WAITING_LABEL] !== undefined;
}

export function isHandedOver({ Labels: labels = {} }: ServiceSpec): boolean {
  return labels[HANDED_OVER_LABEL] !== undefined;
}

/** Whether the service has tasks in its swarm, or would have if nodes accepted them. */
export function isRunning(spec: ServiceSpec): boolean {
  return !isWaiting(spec) && (spec.Mode?.Replicated === undefined || replicasOf(spec) > 0);
}

/** The service as it is created in Skep, without tasks. */
export function waiting(spec: ServiceSpec): ServiceSpec {
  const marked = { ...spec, Labels: { ...withoutSchedule(spec), [WAITING_LABEL]: "true" } };
  return withoutTasks(marked, NO_NODE_YET);
}

/** The service in the Docker Swarm, without tasks. The second time changes nothing. */
export function handedOver(spec: ServiceSpec): ServiceSpec {
  if (isHandedOver(spec)) return spec;
  const replicas = spec.Mode?.Global === undefined ? String(replicasOf(spec)) : "global";
  const marked = { ...spec, Labels: { ...withoutSchedule(spec), [HANDED_OVER_LABEL]: replicas } };
  return withoutTasks(marked, NO_NODE_ANY_MORE);
}

/** The service as it was before its hand-over. */
export function beforeHandOver(spec: ServiceSpec): ServiceSpec {
  const {
    [HANDED_OVER_LABEL]: replicas,
    [PARKED_SCHEDULE_LABEL]: enable,
    ...labels
  } = spec.Labels ?? {};
  if (replicas === undefined) return spec;
  const unmarked = {
    ...spec,
    Labels: { ...labels, ...(enable && { [CRONJOB_LABELS.enable]: enable }) },
  };
  if (spec.Mode?.Global === undefined) {
    return { ...unmarked, Mode: { Replicated: { Replicas: Number(replicas) } } };
  }
  const { TaskTemplate: task = {} } = spec;
  const constraints = (task.Placement?.Constraints ?? []).filter(
    (constraint) => constraint !== NO_NODE_ANY_MORE,
  );
  return {
    ...unmarked,
    TaskTemplate: { ...task, Placement: { ...task.Placement, Constraints: constraints } },
  };
}

function withoutSchedule({ Labels = {} }: ServiceSpec): Record<string, string> {
  const { [CRONJOB_LABELS.enable]: enable, ...labels } = Labels;
  return enable === undefined ? labels : { ...labels, [PARKED_SCHEDULE_LABEL]: enable };
}

function withoutTasks(spec: ServiceSpec, constraint: string): ServiceSpec {
  if (spec.Mode?.Global === undefined) return { ...spec, Mode: { Replicated: { Replicas: 0 } } };
  const { TaskTemplate: task = {} } = spec;
  const constraints = [...(task.Placement?.Constraints ?? []), constraint];
  return {
    ...spec,
    TaskTemplate: { ...task, Placement: { ...task.Placement, Constraints: constraints } },
  };
}

export function replicasOf({ Mode: mode = {} }: ServiceSpec): number {
  return mode.Replicated?.Replicas ?? 1;
}
