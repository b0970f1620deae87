/** Finds out how many more tasks of a service could run, by letting the real planners try on a copy of the state. */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { replicaCount, type ScalingLimit } from "../../../../shared/model/scaling.js";
import type { Service } from "../../../../shared/model/service.js";
import { isPlaced } from "../../../../shared/model/task.js";
import { SimulatedState } from "../../../orchestration/explain/core/simulated-state.js";
import { actionChanges } from "../../../orchestration/orchestrator/core/action-changes.js";
import type { OrchestrationFeature } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import type { PlanTime } from "../../../orchestration/orchestrator/core/service-context.js";
import type { State } from "../../../store/core/state.js";

export interface RoomQuery {
  /** Returns a fresh copy of the committed state. */
  readonly copyState: () => State;
  readonly time: PlanTime;
  readonly features: readonly OrchestrationFeature[];
  readonly service: Service;
  readonly wanted: number;
  /** These hosts have no CPU time to spare, so their room does not count. */
  readonly fullHosts: readonly NodeId[];
}

export interface Room {
  /** The highest number of replicas that can run, up to the wanted number. */
  readonly replicas: number;
  /** Set if that is fewer than wanted. */
  readonly limit?: ScalingLimit;
}

const HOSTS_NAMED_MAX = 5;

export function findRoom(query: RoomQuery): Room {
  const { fullHosts, service } = query;
  const usable = tryPlacement(query, fullHosts);
  const replicas = replicaCount(service.frame) + usable.placed;
  if (usable.refusal === undefined) return { replicas };
  const anywhere = fullHosts.length === 0 ? usable : tryPlacement(query, []);
  if (anywhere.placed > usable.placed)
    return { replicas, limit: { cause: "cpu", detail: describeFullHosts(query) } };
  return { replicas, limit: { cause: "room", detail: anywhere.refusal ?? usable.refusal } };
}

interface Trial {
  readonly placed: number;
  /** Why a further task gets no node or no address. */
  readonly refusal: string | undefined;
}

function tryPlacement(query: RoomQuery, excluded: readonly NodeId[]): Trial {
  const { copyState, features, service, time, wanted } = query;
  const serviceId = service.id;
  const simulation = new SimulatedState(copyState(), time, features);
  // The orchestrator may not have created the tasks of another service's increase yet.
  for (const other of simulation.view.services().filter(({ scaling }) => scaling !== undefined))
    if (simulation.view.countTasksOfService(other.id).desired < replicaCount(other.frame))
      startMissingTasks(simulation, other.id);
  const before = new Set(simulation.view.tasksOfService(serviceId).map(({ id }) => id));
  simulation.update(({ apply, view }) => {
    apply({ kind: "scale-service", serviceId, replicas: wanted, scaling: { changes: [] } });
    for (const nodeId of excluded) {
      const node = view.node(nodeId);
      if (node !== undefined)
        apply({ kind: "update-node", nodeId, spec: { ...node.spec, Availability: "pause" } });
    }
  });
  startMissingTasks(simulation, serviceId);
  const created = simulation.view.tasksOfService(serviceId).filter(({ id }) => !before.has(id));
  const waiting = created.filter((task) => !isPlaced(task));
  const { error, message } = waiting[0]?.status ?? {};
  const placed = Math.max(0, wanted - replicaCount(service.frame) - waiting.length);
  return { placed, refusal: error ?? message };
}

function startMissingTasks(simulation: SimulatedState, serviceId: ServiceId): void {
  const { time } = simulation;
  const context = { serviceId, atMs: time.atMs, newTaskId: () => simulation.newTaskId() };
  simulation.update(({ apply, view }) => {
    const { actions } = simulation.plan(serviceId);
    for (const action of actions.filter(({ kind }) => kind === "create-task"))
      actionChanges(view, action, context).forEach(apply);
  });
  simulation.allocate();
  simulation.schedule();
}

function describeFullHosts({ copyState, fullHosts }: RoomQuery): string {
  const view = copyState();
  const names = fullHosts
    .map((nodeId) => view.node(nodeId))
    .filter((node) => node !== undefined)
    .map(nodeHostname)
    .sort();
  const hosts = names.length > HOSTS_NAMED_MAX ? `${names.length} hosts` : names.join(", ");
  return `the CPUs of ${hosts} are full`;
}
