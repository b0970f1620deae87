/**
 * Updates the scheduler's state from the store: a full load at startup, then the events of each
 * command.
 */
import { FULL_HOSTS_KEY } from "../../../shared/model/scaling.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord } from "../../store/records/core/read-records.js";
import type { ClusterState } from "./cluster-state.js";

export function observeAll(state: ClusterState, view: StoreView, tasks = view.tasks()): void {
  const cluster = view.cluster();
  if (cluster !== undefined) state.observe({ type: "cluster", after: cluster });
  state.avoided.fullHosts = findRecord(view, "full-hosts", FULL_HOSTS_KEY);
  // This order breaks ties. It is that of the events, so that every leader and every dry run agree.
  const nodes = view.nodes().toSorted((a, b) => a.createdAtMs - b.createdAtMs);
  for (const after of nodes) state.observe({ type: "node", after });
  for (const after of view.networks()) state.observe({ type: "network", after });
  for (const after of view.services()) state.observe({ type: "service", after });
  for (const id of view.servicesWithTasks()) {
    for (const after of view.revisions(id)) state.observe({ type: "revision", after });
  }
  state.observeTasks(tasks);
}

/** Between two steps the manager answers requests and heartbeats. */
const TASKS_PER_STEP = 5_000;

/**
 * Does what `observeAll` does, in steps. The first step takes all that it needs from the view,
 * which may change afterwards.
 */
export function* observeInSteps(state: ClusterState, view: StoreView): Generator<undefined, void> {
  // Only the order of waiting tasks decides anything.
  const others = view.unorderedTasks().filter(({ status }) => status.state !== "pending");
  const tasks = others.concat(view.tasksInState("pending"));
  observeAll(state, view, tasks.slice(0, TASKS_PER_STEP));
  for (let at = TASKS_PER_STEP; at < tasks.length; at += TASKS_PER_STEP) {
    yield;
    state.observeTasks(tasks.slice(at, at + TASKS_PER_STEP));
  }
}

/** @param events the events of one command */
export function observeCommand(state: ClusterState, events: readonly StoreEvent[]): void {
  // A revision is deleted with its last task: tasks are processed first, because releasing their
  // resources needs the revision.
  for (const event of events) if (event.type === "revision" && event.after) state.observe(event);
  for (const event of events) {
    if (event.type === "network" || event.type === "service") state.observe(event);
    if (event.type === "record" && event.after?.kind === "full-hosts")
      state.avoided.fullHosts = event.after;
  }
  for (const event of events) {
    if (event.type === "node" || event.type === "task" || event.type === "cluster") {
      state.observe(event);
    }
  }
  for (const event of events) if (event.type === "revision" && !event.after) state.observe(event);
}
