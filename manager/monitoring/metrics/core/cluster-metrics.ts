/**
 * The state of the cluster as metrics: nodes, tasks, services and their updates. Only the leader
 * reports it, so that sums over all hosts are right.
 */
import {
  gauge,
  type Metric,
  oneSample,
  type Sample,
} from "../../../../shared/metrics/core/metric.js";
import { NODE_STATES } from "../../../../shared/model/node.js";
import { keepsRunning, type Service, serviceName } from "../../../../shared/model/service.js";
import { OBSERVED_STATES } from "../../../../shared/model/task-state.js";
import type { FeatureMemory } from "../../../leader/core/feature-memory.js";
import { countTasks } from "../../../orchestration/orchestrator/core/count-tasks.js";
import { isLostWithNode } from "../../../orchestration/orchestrator/core/node-eligibility.js";
import type { WaitingReason } from "../../../scheduling/core/count-waiting.js";
import type { StoreView } from "../../../store/core/view.js";

export interface LeaderFigures {
  readonly view: StoreView;
  /** Number of nodes with a session. */
  readonly sessions: number;
  /** Tasks that wait for a node. */
  readonly waiting: ReadonlyMap<WaitingReason, number>;
  readonly memory: FeatureMemory;
}

/** @param figures undefined unless this manager leads: the metrics then have no samples */
export function clusterMetrics(figures: LeaderFigures | undefined): readonly Metric[] {
  const view = figures?.view;
  const services = view?.services() ?? [];
  const longRunning = services.filter(keepsRunning);
  const counts = view && longRunning.map((service) => ({ service, ...countTasks(view, service) }));
  return [
    gauge("skep_nodes", "Nodes by state.", view ? nodeSamples(view) : []),
    gauge("skep_sessions", "Nodes that are connected to the leader.", oneSample(figures?.sessions)),
    gauge(
      "skep_tasks",
      "Tasks by state, ended ones included; lost: their node is down.",
      view ? taskSamples(view) : [],
    ),
    gauge(
      "skep_scheduler_pending_tasks",
      "Tasks that wait for a node, by the filter that rejects most nodes; ready: they are down, paused or drained.",
      [...(figures?.waiting ?? [])].map(([reason, value]) => ({ value, labels: { reason } })),
    ),
    gauge(
      "skep_service_tasks_desired",
      "Tasks that a service should have; without jobs.",
      (counts ?? []).map(({ service, DesiredTasks }) => serviceSample(service, DesiredTasks)),
    ),
    gauge(
      "skep_service_tasks_running",
      "Tasks of a service that run and are ready; without jobs.",
      (counts ?? []).map(({ service, RunningTasks }) => serviceSample(service, RunningTasks)),
    ),
    gauge(
      "skep_service_tasks_not_ready",
      "Tasks of a service that fail their readiness check, by reason.",
      view ? longRunning.flatMap((service) => notReadySamples(view, service)) : [],
    ),
    gauge(
      "skep_service_update_state",
      "1 for the state of the service's last update or rollback.",
      services.map(updateSample).filter((sample) => sample !== undefined),
    ),
  ];
}

function updateSample(service: Service): Sample | undefined {
  return service.update && serviceSample(service, 1, { state: service.update.state });
}

function nodeSamples(view: StoreView): readonly Sample[] {
  const states = view.nodes().map(({ status }) => status.state);
  return NODE_STATES.map((state) => ({
    value: states.filter((nodeState) => nodeState === state).length,
    labels: { state },
  }));
}

function taskSamples(view: StoreView): readonly Sample[] {
  const lost = view
    .nodes()
    .filter(({ status }) => status.state === "down")
    .flatMap(({ id }) => view.tasksOfNode(id))
    .filter((task) => isLostWithNode(view, task));
  const samples = OBSERVED_STATES.map((state) => ({
    value:
      view.countTasksInState(state) - lost.filter(({ status }) => status.state === state).length,
    labels: { state },
  }));
  return [...samples, { value: lost.length, labels: { state: "lost" } }];
}

function notReadySamples(view: StoreView, service: Service): readonly Sample[] {
  if (view.countTasksOfService(service.id).notReady === 0) return [];
  const counts = new Map<string, number>();
  for (const task of view.tasksOfService(service.id)) {
    const reason = task.status.notReady?.reason;
    if (reason !== undefined && !isLostWithNode(view, task))
      counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return [...counts].map(([reason, count]) => serviceSample(service, count, { reason }));
}

function serviceSample(
  { frame }: Service,
  value: number,
  labels: Readonly<Record<string, string>> = {},
): Sample {
  return { value, labels: { service: serviceName(frame), ...labels } };
}
